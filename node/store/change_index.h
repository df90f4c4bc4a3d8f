// ChangeIndex: finds the entries that some marks do not cover, without a look at all others.
//
// The key_ids are divided into buckets, and time into numbered stretches, the stamps. Each bucket
// has the stamp of its last change. Some times a second the index ends the stamp and takes a
// census: which versions the store holds at most. A node that covers those versions needs no
// bucket of that stamp or an earlier one.
#ifndef SLIPSTREAM_NODE_STORE_CHANGE_INDEX_H_
#define SLIPSTREAM_NODE_STORE_CHANGE_INDEX_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/key_id.h"
#include "base/version.h"
#include "gossip/marks/token.h"
#include "merkle/reconcile_message.h"
#include "storage/engine.h"
#include "storage/entry.h"

namespace slipstream::node {

// Counts up in one life of a node.
using Stamp = uint32_t;

// Says that the caller has descended the trees since `stamp` began, and so has every entry that was
// live then. It still needs tombstones, which digests do not cover, and what was written since.
struct Descent {
  Stamp stamp = 0;
  gossip::Token noted;  // The store covered this before the descent.
};

// A page takes up to so many times the least effort, which is some milliseconds.
inline constexpr uint32_t kEffortMax = 256;
inline constexpr uint64_t kReadsPerEffort = 16;  // Of the disk.

struct ChangeQuery {
  gossip::Token known = {};  // The caller covers this.
  base::KeyId from = {};     // Zero for the first page.
  size_t entries_max = SIZE_MAX;
  uint32_t effort = 1;
  absl::optional<Descent> descent = {};
};

struct ChangePage {
  std::vector<merkle::EntrySummary> entries;  // In key_id order, tombstones too.
  absl::optional<base::KeyId> next;           // Where to go on; none: that was all.
};

// Returns which share of all key_ids lies before `key_id`.
double ShareBefore(const base::KeyId& key_id);

// Thread-safe.
class ChangeIndex {
 public:
  // The entry of `key_id` changed. Called under the lock of its shard.
  void Note(const base::KeyId& key_id);
  // `records` of other nodes are about to be applied. Until they are, no repair may begin.
  void NoteArriving(absl::Span<const storage::Record> records) ABSL_LOCKS_EXCLUDED(mutex_);
  // Ends the stamp. `held` then returns versions that, with their bases, cover all that is visible.
  void TakeCensus(absl::FunctionRef<gossip::Token()> held) ABSL_LOCKS_EXCLUDED(mutex_);

  // Ends the stamp without a census, and returns the next one, which is not 0.
  Stamp BeginStamp();

  // Lists the entries of `engine` that `query` asks for, whose `known` is expanded. The effort is
  // bounded, so a page may be empty before the end. Errors as Engine::VisitEntries.
  absl::StatusOr<ChangePage> List(storage::Engine& engine, const ChangeQuery& query,
                                  size_t visited_max = SIZE_MAX) const ABSL_LOCKS_EXCLUDED(mutex_);

  static constexpr size_t kCensusesMax = 128;

 private:
  struct Census {
    Stamp stamp = 0;
    gossip::Token held;
  };
  static constexpr size_t kBucketCount = 1 << 16;
  static constexpr size_t kBucketsPerShard = kBucketCount / base::kShardCount;

  bool IsAskedFor(const ChangeQuery& query, base::ActorId own, const storage::Entry& entry) const
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns the least stamp of a bucket that may hold what `known` does not cover.
  Stamp FirstUnknown(const gossip::Token& known) const ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns the next buckets in a row, from `from` on, that have the stamp `first` or a later one.
  absl::optional<base::KeyRange> NextChanged(const base::KeyId& from, Stamp first) const;

  std::atomic<Stamp> stamp_ = 0;
  std::array<std::atomic<Stamp>, base::kShardCount> shards_ = {};  // The latest of their buckets.
  std::array<std::atomic<Stamp>, kBucketCount> buckets_ = {};
  absl::Mutex census_mutex_;  // One census at a time.
  mutable absl::Mutex mutex_;
  std::vector<Census> censuses_ ABSL_GUARDED_BY(mutex_);  // The older, the further apart.
  std::map<base::ActorId, Stamp> arrivals_ ABSL_GUARDED_BY(mutex_);  // Of each one's last record.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_CHANGE_INDEX_H_
