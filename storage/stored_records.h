// StoredRecords: how records go from the log of one Engine to that of another as they are, so that
// only their writer encodes, compresses and hashes them.

#ifndef SLIPSTREAM_STORAGE_STORED_RECORDS_H_
#define SLIPSTREAM_STORAGE_STORED_RECORDS_H_

#include <atomic>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "storage/engine_results.h"
#include "storage/entry.h"

namespace slipstream::storage {

struct RecordView;  // Of format/record.h.

// A part of Engine. Thread-safe.
class StoredRecords {
 public:
  // Sets whether Write and Transact fill in WriteResult::stored. They do not at first.
  void ReturnStored(bool returns) { returns_stored_.store(returns, std::memory_order_relaxed); }

  // As Engine::Apply, for changes without flags that DecodeRecord has passed. Their digests are
  // trusted until they are cached, decompressed or scrubbed. DATA_LOSS if one is found to be wrong.
  virtual absl::StatusOr<WriteResult> ApplyStored(absl::Span<const RecordView> /*records*/,
                                                  Atomicity /*atomicity*/) {
    return absl::UnimplementedError("this engine lacks that");
  }

 protected:
  ~StoredRecords() = default;

  bool returns_stored() const { return returns_stored_.load(std::memory_order_relaxed); }

 private:
  std::atomic<bool> returns_stored_ = false;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_STORED_RECORDS_H_
