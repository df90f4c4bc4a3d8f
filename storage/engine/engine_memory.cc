// The background work of EngineImpl on memory: checkpoints, merges, eviction, warm-up.
//
// Each step is bounded and taken under maintain_mutex_, by the owner's thread in Maintain, and by
// writers themselves where they have filled memory faster than that thread could empty it.
// What else is done in the background: engine_maintain.cc.

#include <algorithm>
#include <utility>
#include <vector>

#include "base/status_macros.h"
#include "storage/engine/engine_impl.h"
#include "storage/format/record.h"
#include "storage/format/run_format.h"
#include "storage/io/nonblocking.h"
#include "storage/memory/memory_budget.h"
#include "storage/sorted_log/merge_policy.h"
#include "storage/sorted_log/run_writer.h"

namespace slipstream::storage {
namespace {

// What a step of a checkpoint or a merge reads or writes.
constexpr size_t kBytesPerStep = 256 << 10;
// Checkpoints between two tries to merge on a full disk.
constexpr uint64_t kCheckpointsPerMergeTry = 4;
// A clean end is worth a checkpoint if this part of checkpoint_bytes would be read again.
constexpr uint64_t kCloseDivisor = 16;
// As Rest::call_count. A shorter pause of the writers may be a stall.
constexpr size_t kRestCallsAfterGrowth = 8;

// What an entry adds to a run with its filter, and to the file `index` with its part of the tree.
constexpr uint64_t kDerivedBytesPerEntry = kRunEntryBytes + 8;
// For the rest of those files, and for the small ones of the engine and of its owner.
constexpr uint64_t kSmallFilesBytes = 256 << 10;

// Returns how much a checkpoint or a merge of `entry_count` entries writes, about.
uint64_t MergeBytes(uint64_t entry_count, const Options& options) {
  // A store of tiny segments has a tiny disk.
  return entry_count * kDerivedBytesPerEntry +
         std::min<uint64_t>(kSmallFilesBytes, options.segment_bytes / 4);
}

// Returns how many keys have an entry, at most.
uint64_t KeyCount(const KeyDirStats& hot, const SortedLog& cold) {
  return hot.complete ? hot.live_count + hot.tombstone_count + hot.damaged_count
                      : hot.dirty_count + cold.view().runs->entry_count();
}

// Returns how much a checkpoint and then a merge of all runs write, about. Deletes and compaction
// may change any key, until so much is written that the checkpoint is due.
uint64_t CollectionBytes(uint64_t key_count, const Options& options) {
  const uint64_t changed_count = std::min(key_count, options.checkpoint_bytes / kRecordHeaderBytes);
  return MergeBytes(changed_count + key_count, options);
}

constexpr size_t kSmallWriteRecordsMax = 16;

// It fits into the part of the limit that no budget has.
int64_t LeewayBytes(uint64_t limit_bytes) {
  constexpr uint64_t kBytesMax = 4 << 20;
  return static_cast<int64_t>(limit_bytes == 0 ? kBytesMax : std::min(kBytesMax, limit_bytes / 32));
}

// About what `batch` adds to the KeyDir and to the index of keys.
int64_t IndexBytesOf(const RecordBatch& batch) {
  constexpr int64_t kBytesBesideKey = 128;
  int64_t bytes = 0;
  for (const PendingRecord& record : batch.records)
    bytes += kBytesBesideKey + std::ssize(record.key);
  return bytes;
}

}  // namespace

// Takes one step of what concerns memory, if there is one to take; returns whether there is more to
// do.
absl::StatusOr<bool> EngineImpl::MaintainMemory() {
  UpdateHotBudget();
  // First, and beside a checkpoint or a merge too: what is clean leaves at once.
  const KeyDirStats stats = keydir_.stats();
  const bool may_evict_more = hot_.Evict(stats, &keydir_);
  if (!checkpointer_->idle()) return StepCheckpointer();
  std::vector<uint64_t> run_bytes;
  for (const auto& run : sorted_log_.runs()) run_bytes.push_back(run->file_bytes());
  // A merge saves reads and memory, but keeps compaction off for all its time.
  const bool can_wait = compaction_is_late_ && run_bytes.size() < kRunsTooMany;
  // On a full disk no further checkpoint may ever come.
  const bool may_merge =
      !can_wait &&
      (checkpointer_->checkpoint_count() >= sweeps_.next_merge_checkpoint ||
       fs_->FreeBytes(directory_) >= MergeBytes(KeyCount(stats, sorted_log_), options_));
  const auto merge = [this](size_t run_count)
                         ABSL_EXCLUSIVE_LOCKS_REQUIRED(maintain_mutex_) -> absl::StatusOr<bool> {
    const SortedLog::View view = sorted_log_.view();
    SLIP_RETURN_IF_ERROR(JudgeDerived(checkpointer_->StartMerge(run_count)));
    if (run_count == view.runs->runs().size()) {
      const uint64_t oldest_count = view.runs->runs().back()->entry_count();
      sweeps_.last_full_merge = {.oldest_count = oldest_count,
                                 .newer_count = view.runs->entry_count() - oldest_count};
    }
    return true;
  };
  const bool collects = collector_.WantsMerge(sorted_log_.view().runs->file_bytes(), slack_);
  // A merge of some runs keeps the collected keys, for which the headroom has no space.
  const size_t tier_count = collects && IsShortOfSpace() ? 0 : RunsToMerge(run_bytes);
  // Each checkpoint takes of the headroom, and only a merge gives that back.
  const bool needs_room =
      options_.reserve_segments != 0 && run_bytes.size() > 1 && CheckpointIsDue(stats) &&
      fs_->FreeBytes(directory_) < CollectionBytes(KeyCount(stats, sorted_log_), options_);
  if (may_merge && needs_room) return merge(run_bytes.size());
  if (may_merge && tier_count != 0) return merge(tier_count);
  if (may_merge && collects) return merge(run_bytes.size());
  if (CheckpointIsDue(stats) && run_bytes.size() < kRunsMax) {
    checkpointer_->StartCheckpoint();
    return true;
  }
  if (may_evict_more) return true;
  if (!stats.complete) {
    SLIP_ASSIGN_OR_RETURN(const bool more, WarmUp());
    if (more) return true;
  }
  // Nothing else to do: settle what blind writes to cold keys left dead.
  const size_t run_count = RunsToMergeWhenIdle(run_bytes);
  if (run_count == 0 || !may_merge) return false;
  const bool grows = IsGrowing(sweeps_.last_full_merge, sorted_log_.runs().back()->entry_count());
  return grows && rest_.call_count < kRestCallsAfterGrowth ? false : merge(run_count);
}

absl::StatusOr<bool> EngineImpl::StepCheckpointer() {
  const bool merges = checkpointer_->is_merging();
  const absl::StatusOr<bool> more =
      checkpointer_->Step(kBytesPerStep, {.actor = identity_.actor,
                                          .last_hlc = clock_.last(),
                                          .last_tx_id = counts_.last_tx_id.load()});
  // A merge needs as much space as its runs take: on a full disk checkpoints come first.
  if (merges && absl::IsResourceExhausted(more.status())) {
    sweeps_.next_merge_checkpoint = checkpointer_->checkpoint_count() + kCheckpointsPerMergeTry;
  }
  SLIP_RETURN_IF_ERROR(JudgeDerived(more.status()));
  return true;
}

// Returns `status` if it can be tried again; stops the engine over any other error.
absl::Status EngineImpl::JudgeDerived(const absl::Status& status) {
  if (status.ok() || absl::IsResourceExhausted(status)) return status;
  return StopOver(status);
}

// Returns how much must stay free beside the log. Collected records become dead only by a
// checkpoint and a merge of all runs, which write before they free anything. A store that has
// nothing to collect needs it too, for the deletes by which its operator makes room.
uint64_t EngineImpl::HeadroomBytes() const {
  const uint64_t key_count = KeyCount(keydir_.stats(), sorted_log_);
  // The next segment, and what is left of the present one, will bring their share.
  const uint64_t coming_count = 2 * key_count / std::max<uint64_t>(log_->stats().segment_count, 2);
  return CollectionBytes(key_count + coming_count, options_);
}

// Works out what the KeyDir may take of the one limit.
void EngineImpl::UpdateHotBudget() {
  if (options_.memory_limit_bytes == 0) return;
  // What a checkpoint takes when it starts stays free until then.
  const uint64_t checkpoint_bytes =
      std::max<uint64_t>(checkpointer_->memory_bytes(), kRunWriterBytesMin);
  const uint64_t others =
      sizeof(KeyDir) + options_.value_cache_bytes + 2 * options_.unflushed_bytes_max +
      sorted_log_.view().runs->memory_bytes() + checkpoint_bytes + mortal_finder_.memory_bytes() +
      key_indexer_.memory_bytes() + (observer_ == nullptr ? 0 : observer_->memory_bytes());
  hot_.SetBudget(HotBudgetBytes(options_.memory_limit_bytes, others));
}

// Takes a step of what keeps the index of keys up with the log.
absl::StatusOr<bool> EngineImpl::StepKeyIndexer() {
  const auto settle = [this](absl::string_view key) { return SettleKey(key); };
  const auto settle_entry = [this](const base::KeyId& key_id) {
    const absl::StatusOr<Record> record = GetRecord(key_id, nullptr);
    if (record.ok()) return SettleKey(record->key);
    // The index hears of a key when it leaves quarantine, and needs none that was collected.
    const bool is_settled = absl::IsDataLoss(record.status()) || absl::IsNotFound(record.status());
    return is_settled ? log_->status() : record.status();
  };
  const auto visit_from = [this](const base::KeyId& first,
                                 absl::FunctionRef<bool(const LocatedEntry&)> visit) {
    return VisitFrom(first, visit);
  };
  const auto describe = [this]() -> KeyIndexer::Store {
    const CompactionStats compaction = compactor_->stats();
    const LogRoom room = log_->room();
    const uint64_t log_bytes = log_->stats().log_bytes;
    const uint64_t unneeded_bytes = room.prepared_bytes + room.rest_bytes + compaction.dead_bytes;
    return {.entry_count = KeyCount(keydir_.stats(), sorted_log_),
            .record_bytes = log_bytes - std::min(log_bytes, unneeded_bytes),
            .log_state = compaction.compacted_segment_count};
  };
  const bool at_rest = rest_.call_count != 0 || IsShortOfSpace();
  // During a checkpoint, the entries that it has taken may be counted nowhere.
  if (checkpointer_->idle()) {
    if (options_.reserve_segments != 0)
      key_indexer_.set_kept_bytes(
          CollectionBytes(KeyCount(keydir_.stats(), sorted_log_), options_));
    if (at_rest && HasFloor()) key_indexer_.RenewIfOutOfRoom(describe);
  }
  const absl::StatusOr<bool> more =
      key_indexer_.Step(kBytesPerStep, at_rest, floor(),
                        {.settle = settle, .settle_entry = settle_entry, .visit_from = visit_from});
  SLIP_RETURN_IF_ERROR(JudgeDerived(more.status()));
  return more;
}

uint64_t EngineImpl::ReplayBytes() const {
  const Location from = checkpointer_->replay_position();
  const Location to = log_->append_position();
  if (to <= from) return 0;
  const LogStats log = log_->stats();
  return (to.segment_number - from.segment_number) *
             (log.log_bytes / std::max<uint64_t>(log.segment_count, 1)) +
         to.offset - from.offset;
}

uint64_t EngineImpl::CheckpointDebtBytes() const {
  const uint64_t bytes_max = 2 * options_.checkpoint_bytes;
  return std::max(ReplayBytes(), bytes_max) - bytes_max;
}

bool EngineImpl::CheckpointIsDue(const KeyDirStats& stats) const {
  if (ReplayBytes() >= options_.checkpoint_bytes) return true;
  // What is collectable, or fills memory, can be evicted only after one.
  const uint64_t budget = hot_.budget();
  const uint64_t entry_count = stats.live_count + stats.tombstone_count + stats.damaged_count;
  if (collector_.WantsCheckpoint(entry_count)) return true;
  return stats.dirty_count != 0 && hot_.bytes() > budget / 4 * 3 &&
         2 * stats.dirty_count >= entry_count;
}

// Brings all of one shard into memory if there is room; returns whether there may be more to do.
absl::StatusOr<bool> EngineImpl::WarmUp() {
  const SortedLog::View view = sorted_log_.view();
  // Twice the mean and a few: what comes in must not have to leave at once.
  const uint64_t entry_count = 2 * view.runs->entry_count() / base::kShardCount + 16;
  if (!hot_.HasRoomFor(entry_count)) return false;
  for (int turn = 0; turn < base::kShardCount; ++turn) {
    const uint8_t index = sweeps_.next_warmed_shard;
    const bool complete = [&] {
      KeyDir::Exclusive locked(&keydir_, StripeOf(index));
      return locked.shard(index).complete;
    }();
    if (!complete) return WarmUpShard(index, view);
    ++sweeps_.next_warmed_shard;
  }
  return false;
}

absl::StatusOr<bool> EngineImpl::WarmUpShard(uint8_t index, const SortedLog::View& view) {
  std::vector<LocatedEntry> cold;
  const absl::StatusOr<bool> visited =
      view.runs->VisitRange(RangeOfShard(index), [&cold](const RunEntry& entry) {
        cold.push_back(entry.located);
        return true;
      });
  if (!visited.ok()) return StopOver(visited.status());
  KeyDir::Exclusive locked(&keydir_, StripeOf(index));
  KeyDir::Shard& shard = locked.shard(index);
  for (const LocatedEntry& located : cold) {
    if (!shard.table.Find(located.entry.key_id).has_value()) {
      if (collector_.Collects(located.entry)) collector_.PassOver(located);
      SLIP_RETURN_IF_ERROR(InsertClean(located, shard));
    } else if (shard.table.CountShadow(located)) {
      AddDead(located.location, located.entry.record_bytes, shard);
    }
  }
  shard.complete = true;
  return true;
}

// Holds a writer back while the KeyDir is far beyond its budget, or too many keys are new. That can
// take seconds, which a login should not pay for an import. `batch` is null for a stream.
absl::Status EngineImpl::MakeMemory(const RecordBatch* batch) {
  const bool is_small = batch != nullptr && batch->records.size() <= kSmallWriteRecordsMax;
  while (key_indexer_.is_full() || hot_.IsFarBeyondBudget()) {
    if (is_small && (help_.leeway_bytes -= IndexBytesOf(*batch)) >= 0) return absl::OkStatus();
    if (Nonblocking::IsOn()) return WouldBlockError();
    absl::MutexLock lock(&maintain_mutex_);
    const absl::StatusOr<bool> more = key_indexer_.is_full() ? StepKeyIndexer() : MaintainMemory();
    // Whether a full disk takes this write is for the log to say.
    if (absl::IsResourceExhausted(more.status())) break;
    SLIP_RETURN_IF_ERROR(more.status());
    if (!*more) break;
  }
  if (!is_small) help_.leeway_bytes = LeewayBytes(options_.memory_limit_bytes);
  return absl::OkStatus();
}

// Before a clean end: leaves little for the next start to read.
absl::Status EngineImpl::CheckpointAtEnd() {
  absl::MutexLock lock(&maintain_mutex_);
  absl::Status status = log_->status();
  // It may have far to go, and nothing is lost with it.
  if (checkpointer_->is_merging()) checkpointer_->Abandon();
  while (status.ok() && !checkpointer_->idle()) status = StepCheckpointer().status();
  if (status.ok() && ReplayBytes() > options_.checkpoint_bytes / kCloseDivisor &&
      sorted_log_.runs().size() < kRunsMax) {
    checkpointer_->StartCheckpoint();
    while (status.ok() && !checkpointer_->idle()) status = StepCheckpointer().status();
  }
  // A full disk costs the next start time, and nothing else.
  return absl::IsResourceExhausted(status) ? absl::OkStatus() : status;
}

}  // namespace slipstream::storage
