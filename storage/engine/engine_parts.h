// What the parts of EngineImpl tell each other. Nothing but engine*.cc includes this.
#ifndef SLIPSTREAM_STORAGE_ENGINE_ENGINE_PARTS_H_
#define SLIPSTREAM_STORAGE_ENGINE_ENGINE_PARTS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/digest.h"
#include "base/key_id.h"
#include "base/version.h"
#include "storage/background/collection_pace.h"
#include "storage/background/compactor.h"
#include "storage/background/put_limit.h"
#include "storage/background/slack.h"
#include "storage/engine_results.h"
#include "storage/engine_stats.h"
#include "storage/entry.h"
#include "storage/floor.h"
#include "storage/format/record.h"
#include "storage/location.h"
#include "storage/log/log_bytes.h"
#include "storage/log/log_read.h"
#include "storage/memory/keydir.h"
#include "storage/memory/value_cache.h"
#include "storage/options.h"
#include "storage/precondition.h"
#include "storage/recovery_report.h"
#include "storage/sorted_log/merge_policy.h"

namespace slipstream::storage {

// The entry of a record that is current.
struct Held {
  absl::optional<LocatedEntry> located;  // nullopt: there is none, the record is not current.
  bool is_hot = false;                   // It is, or would be, in memory.
  uint64_t generation = 0;               // Of the runs in which it was looked for, if not.
  bool is_collected = false;             // Those have an entry of it, which is collectable.
};

// Preconditions, with what can be worked out before any lock is taken.
struct Guard {
  absl::Span<const Precondition> preconditions;
  std::vector<base::KeyId> key_ids;              // One each.
  std::vector<base::ValueDigest> value_digests;  // One each; zeros but for kValue.
  StripeMask stripes = 0;
  bool is_transaction = false;  // What it guards may be larger than a batch.
  HlcRange within = {};         // Of what it guards.
};

// Which call hands records over.
enum class Intake : uint8_t { kApply, kFill };

inline Precedence PrecedenceOf(const RecordHeader& header) {
  return Overrides(header) ? Precedence::kOverride : Precedence::kVersion;
}

// Returns whether `offered`, which is at or below `floor`, is stored where its key has `held`.
bool TakesBelowFloor(const Entry& offered, const absl::optional<LocatedEntry>& held,
                     const Floor& floor, Intake intake);

// How writers take steps of background work that is late, and leave it room.
struct WritersHelp {
  std::atomic<uint64_t> bytes_per_step{0};  // That they put for each step; 0: none is late.
  std::atomic<uint64_t> unhelped_bytes{0};  // Put since the last such step.
  // What small writes may still take while large ones are held back for memory.
  std::atomic<int64_t> leeway_bytes{0};
  CollectionPace collection;
  PutLimit put_limit;
};

// How long nobody has written, in calls of Maintain that found nothing to do.
struct Rest {
  size_t call_count = 0;
  uint64_t appended_bytes = 0;  // By the last call.
};

// Where background work goes on that goes around.
struct Sweeps {
  // No merge is tried before as many checkpoints: the disk was too full for one.
  uint64_t next_merge_checkpoint = 0;
  FullMerge last_full_merge;
  uint8_t next_warmed_shard = 0;
  bool is_first_warm_up = true;  // That after the start goes before other work.
};

// Returns whether `record`, of the entry's key, has its version: of a streamed one, which has none
// of its own, whether it has the value.
inline bool HasVersionOf(const Entry& entry, const RecordView& record) {
  if (!IsStreamed(record.header)) return record.version() == entry.version;
  return base::ActorId{record.header.actor} == entry.version.actor &&
         record.header.value_digest == entry.value_digest;
}

// Returns whether `record` is the one that `entry` tells of, going by type, version, key and
// whether it has its value.
inline bool IsRecordOf(const Entry& entry, const RecordView& record) {
  const RecordType type = entry.tombstone ? RecordType::kDelete : RecordType::kPut;
  return record.header.type == type && HasDroppedValue(record.header) == entry.value_dropped &&
         HasVersionOf(entry, record) && base::KeyIdOf(record.key) == entry.key_id;
}

// How much of a record is checked: what its checksum vouches for, or its value's digest as well.
enum class Check : uint8_t { kChecksum, kDigest };

// The current record of a key, read and checked.
struct CurrentRecord {
  absl::optional<Entry> entry;  // nullopt: there is none.
  // What `record` points into; nullopt if it was not read, or together with others.
  absl::optional<LogBytes> bytes;
  RecordView record;
  Location location;
  std::string raw;  // The value, if it is stored compressed.
  Lsn lsn = 0;

  absl::string_view value() const {
    return record.header.codec == Codec::kNone ? record.value : absl::string_view(raw);
  }
};

// What an engine has counted up to.
struct EngineCounts {
  uint64_t NextTxId() { return last_tx_id.fetch_add(1, std::memory_order_relaxed) + 1; }

  std::atomic<uint64_t> last_tx_id{0};
  std::atomic<uint64_t> applies{0};    // Under the stripe locks of what is applied.
  std::atomic<uint64_t> run_reads{0};  // As Engine::run_read_count().
  // Of the values put in this life, before compression and after.
  std::atomic<uint64_t> raw_value_bytes{0};
  std::atomic<uint64_t> stored_value_bytes{0};
  // By how much logouts have made the current records grow since the disk is full.
  std::atomic<uint64_t> logout_bytes{0};
};

// What only the holder of the maintenance lock can count.
struct BackgroundStats {
  CompactionStats compaction;
  uint64_t checkpoint_count = 0;
  uint64_t checkpoint_memory_bytes = 0;
  uint64_t checkpoint_debt_bytes = 0;
  uint64_t replay_bytes = 0;
  uint64_t key_index_memory_bytes = 0;
  Floor swept_floor;
  LostValueStats lost_values;
};

// The last count, for those who ask while a step holds that lock.
struct LastBackgroundStats {
  absl::Mutex mutex;
  BackgroundStats stats ABSL_GUARDED_BY(mutex);
};

// How far a visit came.
struct Visited {
  absl::optional<base::KeyId> next;  // All before it was visited; nullopt: all was.
  bool stopped = false;              // By what it called.
};

// Decodes `bytes` into current.record, compares it with what the KeyDir says, and
// decompresses its value.
absl::Status DecodeCurrent(const Entry& entry, absl::string_view bytes, Check check,
                           CurrentRecord& current);

// Returns what a peer is told of `current`, which has an entry and was read.
Record RecordOf(const CurrentRecord& current);

struct BatchSize {
  uint64_t operations = 0;
  uint64_t bytes = 0;  // Of keys and values.
};

// INVALID_ARGUMENT if one of `mutations`, or all together, are beyond `limits` and `max`.
absl::Status CheckMutations(absl::Span<const Mutation> mutations, Atomicity atomicity,
                            const Limits& limits, const BatchSize& max);

// FAILED_PRECONDITION if `last` leaves too few HLCs to give any.
absl::Status CheckClock(base::Hlc last);

// FAILED_PRECONDITION if `shard` cannot give `count` dots after `last_sequence`.
absl::Status CheckDots(uint8_t shard, uint64_t last_sequence, uint64_t count);

// Names damage by what it cost, which every Open finds alike; 0: it cost nothing.
uint64_t DamageId(const std::vector<DamagedRange>& ranges);

// What FindEntries found: one for each key.
using FoundEntries = std::vector<absl::optional<LocatedEntry>>;

// What MakeKnown learned of some keys.
struct Known {
  uint64_t generation = 0;   // Of the runs, before the look at them.
  std::vector<bool> absent;  // One each: neither in memory nor in the runs.
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_ENGINE_ENGINE_PARTS_H_
