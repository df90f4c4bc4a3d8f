// KeyRoom: how much of a disk that fills the index of keys may take.
//
// A key that is gone takes space a second time, until all runs are merged. The index must neither
// take that space from the work that frees the log, nor keep it for want of room to merge. The
// rules: docs/internals/key_index.md, "On a full disk".
#ifndef SLIPSTREAM_STORAGE_KEY_INDEX_KEY_ROOM_H_
#define SLIPSTREAM_STORAGE_KEY_INDEX_KEY_ROOM_H_

#include <cstdint>
#include <string>
#include <utility>

#include "absl/types/optional.h"
#include "storage/io/file_system.h"

namespace slipstream::storage {

// Not thread-safe; owned by a KeyIndex.
class KeyRoom {
 public:
  // `fs` must outlive this.
  KeyRoom(FileSystem* fs, std::string directory) : fs_(fs), directory_(std::move(directory)) {}

  // So much of the free space is for others.
  void set_kept_bytes(uint64_t bytes) { kept_bytes_ = bytes; }

  bool MaySpill(uint64_t recent_bytes) const { return recent_bytes <= Bytes(); }

  // Whether runs of `run_bytes` may be merged to save reads.
  bool MayMerge(uint64_t run_bytes) const;
  // Whether a merge of all runs, which take `file_bytes`, may be tried. It leaves out the keys that
  // are gone, so it may fit where its runs would not.
  bool MayMergeAll(uint64_t file_bytes) const;
  // Whether a merge that has written so much may go on.
  bool MayMergeOn(uint64_t written_bytes) const { return written_bytes <= Bytes(); }

  void OnSpilled();
  // A merge has found no room, and its file is removed. All runs take `file_bytes`.
  void OnMergeAbandoned(uint64_t file_bytes);

 private:
  uint64_t Bytes() const;

  FileSystem* const fs_;
  const std::string directory_;
  uint64_t kept_bytes_ = 0;

  // How things stood after the last merge that was abandoned.
  struct Abandoned {
    uint64_t file_bytes = 0;
    uint64_t room_bytes = 0;
    int spill_count = 0;  // Since then.
  };
  absl::optional<Abandoned> abandoned_;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_KEY_INDEX_KEY_ROOM_H_
