// ChangeIndex: finds the entries that some marks do not cover, without a look at all others.
//
// Each bucket of key_ids has the stamp of its last change. A sample says which versions the store
// held at most when a stamp ended. Who covers those needs no bucket of that stamp or an earlier
// one.
#ifndef SLIPSTREAM_NODE_STORE_CHANGE_INDEX_H_
#define SLIPSTREAM_NODE_STORE_CHANGE_INDEX_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "gossip/marks/token.h"
#include "merkle/reconcile_message.h"
#include "storage/engine.h"

namespace slipstream::node {

struct ChangePage {
  std::vector<merkle::EntrySummary> entries;  // In key_id order, tombstones too.
  absl::optional<base::KeyId> next;           // Where to go on; none: that was all.
};

// Thread-safe.
class ChangeIndex {
 public:
  // The entry of `key_id` changed. Called under the lock of its shard.
  void Note(const base::KeyId& key_id);
  // Ends the stamp. `held` then returns versions that, with their bases, cover all that is visible.
  void TakeSample(absl::FunctionRef<gossip::Token()> held) ABSL_LOCKS_EXCLUDED(mutex_);

  // Lists, from `from` on, up to `count_max` entries of `engine` that `known` does not cover.
  // `known` is expanded. Takes some milliseconds, so a page may be empty before the end. Errors as
  // Engine::VisitEntries.
  absl::StatusOr<ChangePage> List(storage::Engine& engine, const gossip::Token& known,
                                  const base::KeyId& from, size_t count_max) const
      ABSL_LOCKS_EXCLUDED(mutex_);

  static constexpr size_t kSamplesMax = 128;

 private:
  using Stamp = uint32_t;
  struct Sample {
    Stamp stamp = 0;
    gossip::Token held;
  };
  static constexpr size_t kBucketCount = 1 << 16;
  static constexpr size_t kBucketsPerShard = kBucketCount / base::kShardCount;

  // Returns the least stamp of a bucket that may hold what `known` does not cover.
  Stamp FirstUnknown(const gossip::Token& known) const ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns the next buckets in a row, from `from` on, that have the stamp `first` or a later one.
  absl::optional<base::KeyRange> NextChanged(const base::KeyId& from, Stamp first) const;

  std::atomic<Stamp> stamp_ = 0;
  std::array<std::atomic<Stamp>, base::kShardCount> shards_ = {};  // The latest of their buckets.
  std::array<std::atomic<Stamp>, kBucketCount> buckets_ = {};
  absl::Mutex sampling_mutex_;  // One sample at a time.
  mutable absl::Mutex mutex_;
  std::vector<Sample> samples_ ABSL_GUARDED_BY(mutex_);  // The older, the further apart.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_CHANGE_INDEX_H_
