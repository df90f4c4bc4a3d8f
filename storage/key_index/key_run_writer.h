// KeyRunWriter: makes a key run out of keys that come in rising order.
//
// Blocks go to the disk as they fill; the fences stay in memory until Finish. A run means nothing
// before the catalog names it, so it is written under its own name: docs/internals/key_index.md.
#ifndef SLIPSTREAM_STORAGE_KEY_INDEX_KEY_RUN_WRITER_H_
#define SLIPSTREAM_STORAGE_KEY_INDEX_KEY_RUN_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/format/key_block.h"
#include "storage/format/key_run_format.h"
#include "storage/io/aligned_buffer.h"
#include "storage/io/file_system.h"
#include "storage/key_index/key_run.h"
#include "storage/key_state.h"

namespace slipstream::storage {

// After an error it can only be abandoned. Not thread-safe.
class KeyRunWriter {
 public:
  // Creates the run's file in `directory`. `fs` must outlive the writer.
  static absl::StatusOr<std::unique_ptr<KeyRunWriter>> Create(FileSystem* fs,
                                                              absl::string_view directory,
                                                              const KeyRunIdentity& identity);

  // Takes one more key, above the one before it.
  absl::Status Add(absl::string_view key, KeyState state);

  // Makes the file whole and durable; there must be a key. No Add may follow.
  absl::Status Finish();

  // Removes the file, if it can: the next start does otherwise.
  void Abandon();

  uint64_t key_count() const { return key_count_; }
  // Of the blocks that are complete.
  uint64_t bytes() const { return fences_.end_offset(); }
  uint64_t memory_bytes() const {
    return sizeof(*this) + buffer_.capacity() + fences_.memory_bytes();
  }

 private:
  KeyRunWriter(FileSystem* fs, std::string directory, const KeyRunIdentity& identity);

  void CountBound(KeyState bound);
  KeyState QuarterBound() const;
  absl::Status EndBlock();
  absl::Status Append(absl::string_view bytes);
  absl::Status WriteBuffer(size_t count);

  FileSystem* const fs_;
  const std::string directory_;
  const KeyRunIdentity identity_;
  const std::string path_;
  std::unique_ptr<File> file_;
  KeyBlockBuilder block_;
  std::string separator_;  // Of the block that is being made.
  KeyFences fences_;
  uint64_t key_count_ = 0;
  uint64_t unbounded_count_ = 0;
  std::map<KeyState, uint64_t> counts_by_bound_;  // Bounds may be rounded up.
  AlignedBuffer buffer_;                          // The first buffered_bytes_ are to be written,
  size_t buffered_bytes_ = 0;
  uint64_t offset_;  // here.
  uint64_t unsynced_bytes_ = 0;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_KEY_INDEX_KEY_RUN_WRITER_H_
