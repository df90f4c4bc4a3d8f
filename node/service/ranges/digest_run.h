// DigestRun: the call that hashes ranges of keys, in bounded steps. A digest covers content and no
// versions, so that two clusters can be compared. Bytes: docs/internals/mirrors.md.
#ifndef SLIPSTREAM_NODE_SERVICE_RANGES_DIGEST_RUN_H_
#define SLIPSTREAM_NODE_SERVICE_RANGES_DIGEST_RUN_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/digest.h"
#include "base/sha256_stream.h"
#include "node/service/consistency.h"
#include "node/store/replica_list.h"
#include "storage/key_list.h"

namespace slipstream::node {

inline constexpr size_t kDigestsMax = 256;
inline constexpr absl::string_view kReasonKeyIndexMissing = "KEY_INDEX_MISSING";

// UNAVAILABLE (KEY_INDEX_MISSING) if a list of `range` would have to search through all keys.
absl::Status CheckKeyIndex(const Service& service, const storage::ListRange& range);

struct RangeDigest {
  uint64_t count = 0;
  base::Digest digest;
  uint64_t bytes = 0;         // That the records take in the log.
  uint64_t first_end_ms = 0;  // When the first of the keys expires; 0: none does.

  friend bool operator==(const RangeDigest& a, const RangeDigest& b) {
    return a.count == b.count && a.digest == b.digest;
  }
};

// The answer of one node.
struct RangeDigests {
  std::vector<RangeDigest> digests;
  absl::Time clock;
  uint64_t cluster_id = 0;  // The node's own id if it is in no epoch.
  bool has_damage = false;  // A key that may be of the ranges is in quarantine, and left out.
};

// Thread-compatible.
class RangeHasher {
 public:
  // Keys must come in rising order.
  void Add(absl::string_view key, uint64_t expires_at_ms, const base::ValueDigest& value_digest,
           uint64_t record_bytes = 0);
  // Returns the digest of all that was added, and begins anew.
  RangeDigest Finish();

 private:
  base::Sha256Stream hash_;
  RangeDigest sums_;
};

// Lets runs with equal ranges share a pass over the keys, as writes share a flush. A run takes only
// a pass that has begun after it, so no digest is older than its call. Thread-safe.
class DigestPasses {
 public:
  class OfRanges;

  std::shared_ptr<OfRanges> Find(const std::vector<storage::ListRange>& ranges)
      ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  absl::Mutex mutex_;
  std::vector<std::weak_ptr<OfRanges>> known_ ABSL_GUARDED_BY(mutex_);
};

// Not thread-safe.
class DigestRun {
 public:
  // `consistency` and `shared` must outlive the run. INVALID_ARGUMENT (MESSAGE_INVALID) for more
  // than kDigestsMax ranges; other errors as Grants::CheckRange.
  static absl::StatusOr<DigestRun> Open(const Consistency* consistency,
                                        std::vector<storage::ListRange> ranges,
                                        DigestPasses* shared = nullptr);

  // Looks at some `visited_max` entries at most, and may wait for the disk. Call it after
  // WhenCaughtUp. UNAVAILABLE (KEY_INDEX_MISSING, NODE_STALE); other errors as ReplicaList::Next.
  absl::StatusOr<CallStep> Next(size_t visited_max);

  // Complete after the last step.
  RangeDigests Result() const;

 private:
  DigestRun(const Service* service, std::vector<storage::ListRange> ranges, DigestPasses* shared)
      : service_(*service), ranges_(std::move(ranges)), shared_(shared) {}

  absl::Status LookForDamage();

  const Service& service_;
  std::vector<storage::ListRange> ranges_;
  DigestPasses* shared_;                            // May be null.
  std::shared_ptr<DigestPasses::OfRanges> passes_;  // From the first step on.
  uint64_t pass_number_ = 0;                        // Of the first pass that it can take.
  std::vector<RangeDigest> digests_;
  bool has_damage_ = false;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_RANGES_DIGEST_RUN_H_
