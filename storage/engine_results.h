// What the calls of an engine return.
#ifndef SLIPSTREAM_STORAGE_ENGINE_RESULTS_H_
#define SLIPSTREAM_STORAGE_ENGINE_RESULTS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "base/version.h"
#include "storage/entry.h"

namespace slipstream::storage {

// The outcome of a Write, an Apply or a Fill.
struct WriteResult {
  // One for each mutation, in order. (Apply: the versions were given; left empty.)
  absl::InlinedVector<base::Version, 1> versions;
  absl::InlinedVector<uint64_t, 1> sequences;  // Of the dots, likewise.
  // Acknowledge, and let others learn of it, only when `durable_lsn()` has reached this (SyncPolicy
  // kAlways). 0 if nothing was appended.
  Lsn lsn = 0;
  // Records appended; Apply skips those that are not newer than what is stored.
  size_t applied_count = 0;
  uint64_t bytes = 0;  // Of the records that Write or Transact has appended.
  // Those records as the log has them, without a Commit, if StoredRecords::ReturnStored asks for
  // that and they fit one frame.
  std::string stored = {};
};

// The outcome of a Get.
struct ReadResult {
  bool found = false;  // False for an absent, deleted or expired key.
  std::string value;
  base::Version version;  // Of the value or of the tombstone; zero if there is neither.
  // Of the value, if found, or if compaction has dropped it; 0: never.
  uint64_t expires_at_ms = 0;
  // What was read may be lost in a crash until `durable_lsn()` has reached this; 0: it is durable.
  Lsn lsn = 0;
};

// A key whose current record cannot be read.
struct QuarantinedKey {
  base::KeyId key_id;
  base::Version version;
  std::string key;          // Empty if the damage has taken that too.
  uint64_t ends_at_ms = 0;  // When the record expires; 1 for a tombstone, 0 for never.

  friend bool operator==(const QuarantinedKey&, const QuarantinedKey&) = default;
};

// The outcome of one step of Engine::Recheck.
struct RecheckStep {
  std::vector<Record> restored;      // Their keys have left quarantine.
  absl::optional<base::KeyId> next;  // Where to go on; none at the end.
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_ENGINE_RESULTS_H_
