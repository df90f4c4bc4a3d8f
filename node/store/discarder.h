// Discarder: keeps a copy of what a stale node takes out of its store, in files that `slipctl
// import` reads.
//
// A key that the cluster has deleted and forgotten cannot be told from one that never got out. The
// node's own writes that no voter had confirmed are likely to be wanted, and so have a file apart.
#ifndef SLIPSTREAM_NODE_STORE_DISCARDER_H_
#define SLIPSTREAM_NODE_STORE_DISCARDER_H_

#include <atomic>
#include <cstdint>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/span.h"
#include "storage/entry.h"
#include "storage/io/file_system.h"

namespace slipstream::node {

inline constexpr absl::string_view kUnconfirmedFileName = "unconfirmed.jsonl";
inline constexpr absl::string_view kDiscardedFileName = "discarded.jsonl";  // In `set-aside`.

// Thread-safe.
class Discarder {
 public:
  // `fs` must outlive this object. Asks the disk.
  Discarder(storage::FileSystem* fs, absl::string_view directory);

  // These append `records` to their file, and sync it. Errors as the file system.
  absl::Status KeepUnconfirmed(absl::Span<const storage::Record> records);
  absl::Status KeepDiscarded(absl::Span<const storage::Record> records);

  void NoteDiscarded(uint64_t count) { discarded_count_ += count; }
  uint64_t discarded_count() const { return discarded_count_.load(); }

  // Returns the path of the file of unconfirmed writes; empty unless has_unconfirmed().
  std::string unconfirmed_file() const;
  // Notices that the operator has removed what was set aside. Asks the disk while there is any.
  void Refresh() ABSL_LOCKS_EXCLUDED(mutex_);
  bool has_unconfirmed() const { return has_unconfirmed_.load(); }
  // Whether the folder `set-aside` has anything in it.
  bool has_folder() const { return has_folder_.load(); }
  const std::string& folder() const { return folder_; }

 private:
  absl::Status Append(const std::string& directory, absl::string_view name,
                      absl::Span<const storage::Record> records)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  storage::FileSystem* const fs_;
  const std::string directory_;
  const std::string folder_;
  std::atomic<uint64_t> discarded_count_ = 0;
  std::atomic<bool> has_unconfirmed_ = true;
  std::atomic<bool> has_folder_ = true;
  absl::Mutex mutex_;  // Held while the disk works, so that two appends do not cross.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_DISCARDER_H_
