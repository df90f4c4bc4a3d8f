// Discarder: takes out of a stale node the keys that its cluster has deleted and forgotten.
//
// Such a key cannot be told from one that this node wrote and never got out. So own writes that no
// peer had confirmed are put into a file first, which `slipctl import` reads.

#ifndef SLIPSTREAM_NODE_STORE_DISCARDER_H_
#define SLIPSTREAM_NODE_STORE_DISCARDER_H_

#include <atomic>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "storage/entry.h"
#include "storage/io/file_system.h"

namespace slipstream::node {

inline constexpr absl::string_view kUnconfirmedFileName = "unconfirmed.jsonl";

// Thread-safe.
class Discarder {
 public:
  // `fs` must outlive this object.
  Discarder(storage::FileSystem* fs, absl::string_view directory)
      : fs_(fs), directory_(directory) {}

  // Appends `records` to the file, and syncs it. Errors as the file system.
  absl::Status SetAside(absl::Span<const storage::Record> records) const;
  void NoteDiscarded(uint64_t count) { discarded_count_ += count; }

  uint64_t discarded_count() const { return discarded_count_.load(); }
  // Returns the path of the file; empty if there is none. Asks the disk.
  std::string FindFile() const;

 private:
  storage::FileSystem* const fs_;
  const std::string directory_;
  std::atomic<uint64_t> discarded_count_ = 0;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_DISCARDER_H_
