// The background work of EngineImpl: which job takes the next step, and who takes it.
//
// The owner's thread does, in Maintain. It may get little of the machine while writers keep all
// cores busy; beyond a bound each of them takes a part of its work upon itself, in proportion to
// what it writes, so that dead records, collectable entries and the log behind the checkpoint do
// not grow without end.

#include <algorithm>
#include <functional>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "base/status_macros.h"
#include "storage/engine/engine_impl.h"
#include "storage/io/disk_full.h"
#include "storage/io/nonblocking.h"

namespace slipstream::storage {
namespace {

// Writers help while more than this part of the log is dead beyond what compaction allows, the more
// the greater that part: from a step, which frees up to four times compaction_step_bytes, for each
// eight times that they write down to one for each.
constexpr double kLateShare = 0.4;
constexpr double kLatestShare = 0.7;
constexpr double kWrittenPerStepMax = 8;
// While a checkpoint is late, a step for each two times.
constexpr double kWrittenPerStepOfCheckpoint = 2;
// Each time that a writer wants the lock, the owner's thread may hold it, and wait for a core.
constexpr uint64_t kCollectionStepsAtOnce = 2;

// Returns how many times compaction_step_bytes a writer puts for each step that it takes, if
// `debt_share` of the log is to be freed; 0: it takes none.
double WrittenPerStep(double debt_share) {
  if (debt_share <= kLateShare) return 0;
  const double lateness = std::min(1.0, (debt_share - kLateShare) / (kLatestShare - kLateShare));
  return kWrittenPerStepMax - lateness * (kWrittenPerStepMax - 1);
}

// Adds `batch` to the writers' debts. If it would have to pay some, a later attempt adds it.
absl::Status ChargeUnlessStepIsOwed(const RecordBatch& batch, WritersHelp& help) {
  if (help.collection.is_late()) return WouldBlockError();
  if (const uint64_t bytes_per_step = help.bytes_per_step; bytes_per_step != 0) {
    if (help.unhelped_bytes + batch.payload_bytes >= bytes_per_step) return WouldBlockError();
    help.unhelped_bytes += batch.payload_bytes;
  }
  help.collection.Charge({batch.records.size(), batch.payload_bytes});
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<bool> EngineImpl::Maintain() {
  absl::StatusOr<bool> more = MaintainSome();
  // A read that the device has failed is this call's error until it succeeds.
  if (!more.value_or(true)) {
    const absl::optional<base::KeyId> unread = found_damage_.TakeUnread();
    const absl::Status read = unread ? ReadCurrent(*unread, absl::nullopt).status() : more.status();
    if (absl::IsUnavailable(read)) more = read;
  }
  // What is open to be read again must not keep the work off that is to be done.
  if (IsShortOfDescriptors(more.status())) log_->GiveUpDescriptors();
  // After an error the owner calls less often.
  if (!more.ok()) log_->HurryWitness();
  return more;
}

absl::StatusOr<bool> EngineImpl::MaintainSome() {
  SLIP_RETURN_IF_ERROR(log_->CheckDirectory());
  {
    absl::MutexLock lock(&maintain_mutex_);
    NoteLoad();
    UpdateLateness();
  }
  // Not under the lock: a segment takes long to prepare, and writers that help would wait for it.
  // On a full disk compaction comes first: each try to prepare a segment writes until it fails.
  absl::StatusOr<bool> prepared = false;
  if (!log_->is_out_of_space()) {
    prepared = log_->Maintain();
    if (!prepared.ok() ? !absl::IsResourceExhausted(prepared.status()) : *prepared) return prepared;
  }
  absl::MutexLock lock(&maintain_mutex_);
  const absl::StatusOr<bool> stepped = TakeStep();
  if (stepped.ok() && !*stepped) {
    ++rest_.call_count;
    slack_.OnIdle();
  }
  if (!stepped.ok() ? !absl::IsResourceExhausted(stepped.status()) : *stepped) return stepped;
  // Nothing went on; if it was for lack of space, say so.
  if (log_->is_out_of_space()) prepared = log_->Maintain();
  SLIP_RETURN_IF_ERROR(prepared.status());
  SLIP_RETURN_IF_ERROR(help_.put_limit.Check());
  return stepped;
}

absl::StatusOr<bool> EngineImpl::CountExpired(absl::Time now) {
  absl::MutexLock lock(&maintain_mutex_);
  return expired_count_.Step(now, {.appended_lsn = appended_lsn(), .floor = floor()},
                             std::bind_front(&EngineImpl::VisitMortals, this));
}

// Takes a step of the sweep, of the index of keys, and of the job whose turn it is; returns whether
// there is more to do.
absl::StatusOr<bool> EngineImpl::TakeStep() {
  help_.collection.OnStep();
  // Every other job, and every client, would read from the runs what this brings into memory.
  const bool is_pressed = help_.bytes_per_step != 0 || log_->is_out_of_space();
  if (sweeps_.is_first_warm_up && checkpointer_->idle() && !compactor_->is_busy() && !is_pressed) {
    SLIP_ASSIGN_OR_RETURN(sweeps_.is_first_warm_up, WarmUp());
    if (sweeps_.is_first_warm_up) return true;
  }
  collector_.set_open_segment(log_->append_position().segment_number);
  // Beside the jobs, which may always have more to do: they wait for what it finds.
  SLIP_ASSIGN_OR_RETURN(const bool sweeps,
                        expiry_sweep_.Step(std::bind_front(&EngineImpl::VisitMortals, this)));
  const absl::StatusOr<bool> indexes = StepKeyIndexer();
  if (!indexes.ok() && !absl::IsResourceExhausted(indexes.status())) return indexes;
  // One job at a time, of those that read the runs in force and change them.
  absl::StatusOr<bool> more = false;
  const bool waits_for_compactor =
      checkpointer_->idle() && compactor_->is_busy() && !compaction_is_paused_;
  if (waits_for_compactor && !hot_.IsFarBeyondBudget()) {
    UpdateHotBudget();
    more = hot_.Evict(keydir_.stats(), &keydir_);
  } else {
    more = MaintainMemory();
  }
  if (!more.ok() && !absl::IsResourceExhausted(more.status())) return more;
  absl::StatusOr<bool> compacted = false;
  const bool may_compact = !has_open_loss_ && (!compaction_is_paused_ || log_->is_out_of_space());
  if (checkpointer_->idle() && may_compact) {
    SLIP_ASSIGN_OR_RETURN(const bool evacuates, StepEvacuator());
    if (evacuates) return true;
    // While puts are refused the owner calls rarely, and a rest would be counted for minutes.
    const bool at_rest = rest_.call_count >= kRestCalls || help_.put_limit.is_reached();
    compacted = compactor_->Step(at_rest ? Compactor::Effort::kAtRest : Compactor::Effort::kBusy);
  }
  if (!compacted.ok() && !absl::IsResourceExhausted(compacted.status())) return compacted;
  const auto has_more = [](const absl::StatusOr<bool>& job) { return job.ok() && *job; };
  if (has_more(more) || has_more(compacted) || has_more(indexes)) return true;
  if (!more.ok()) return more;
  SLIP_RETURN_IF_ERROR(compacted.status());
  SLIP_RETURN_IF_ERROR(indexes.status());
  return sweeps;
}

// Takes a step towards room for deletes on a full disk; returns whether another may help.
absl::StatusOr<bool> EngineImpl::FreeForDeletes() {
  absl::MutexLock lock(&maintain_mutex_);
  // Collection would never get through if each delete ended its checkpoint or merge.
  if (!checkpointer_->idle() && HasFloor()) {
    const absl::StatusOr<bool> stepped = StepCheckpointer();
    if (!absl::IsResourceExhausted(stepped.status())) return stepped;
  }
  // It would keep compaction off, and takes space itself.
  if (!checkpointer_->idle()) checkpointer_->Abandon();
  key_indexer_.AbandonMerge();
  if (has_open_loss_) return false;
  SLIP_ASSIGN_OR_RETURN(const bool compacts, compactor_->Step(Compactor::Effort::kForDeletes));
  if (compacts || keydir_.stats().complete) return compacts;
  // That finds out what else is dead.
  return WarmUp();
}

// Brings the rest and the slack up to date with what was written since the last call.
void EngineImpl::NoteLoad() {
  if (const uint64_t appended = log_->stats().appended_bytes; appended != rest_.appended_bytes) {
    slack_.OnWritten(appended - rest_.appended_bytes);
    rest_ = {.call_count = 0, .appended_bytes = appended};
  }
  const uint64_t headroom_bytes = options_.reserve_segments == 0 ? 0 : HeadroomBytes();
  const uint64_t free_bytes =
      headroom_bytes != 0 || slack_.bytes() != 0 ? fs_->FreeBytes(directory_) : 0;
  const LogRoom room = log_->room();
  log_->set_headroom_bytes(headroom_bytes);
  // Only puts leave room for a spill of the key index. Collection does without that, but not
  // without the records of peers.
  const uint64_t spill_bytes = headroom_bytes == 0 ? 0 : key_indexer_.memory_bytes();
  help_.put_limit.Update({.free_bytes = free_bytes,
                          .unused_bytes = room.rest_bytes + room.prepared_bytes,
                          .segment_bytes = log_->NextSegmentBytes(),
                          .headroom_bytes = headroom_bytes + spill_bytes});
  const bool is_full = IsShortOfSpace();
  collector_.set_is_disk_full(is_full);
  if (rest_.call_count >= kRestCalls || is_full) slack_.OnRest();
  slack_.FitInto(free_bytes);
  if (counts_.logout_bytes != 0 && log_->HasPreparedEnough()) counts_.logout_bytes = 0;
}

BackgroundStats EngineImpl::CountBackground() const {
  return {.compaction = compactor_->stats(),
          .checkpoint_count = checkpointer_->checkpoint_count(),
          .checkpoint_memory_bytes = checkpointer_->memory_bytes(),
          .checkpoint_debt_bytes = CheckpointDebtBytes(),
          .replay_bytes = ReplayBytes(),
          .key_index_memory_bytes = key_indexer_.memory_bytes(),
          .swept_floor = collector_.swept_floor(),
          .lost_values = lost_values_.stats()};
}

BackgroundStats EngineImpl::PublishBackground() {
  const BackgroundStats stats = CountBackground();
  absl::MutexLock lock(&last_background_.mutex);
  last_background_.stats = stats;
  return stats;
}

void EngineImpl::UpdateLateness() {
  const auto debt_bytes = static_cast<double>(PublishBackground().compaction.debt_bytes);
  const auto log_bytes = static_cast<double>(std::max<uint64_t>(log_->stats().log_bytes, 1));
  double times =
      compaction_is_paused_ || has_open_loss_ ? 0 : WrittenPerStep(debt_bytes / log_bytes);
  compaction_is_late_ = times != 0;
  if (times == 0 && CheckpointDebtBytes() != 0) times = kWrittenPerStepOfCheckpoint;
  help_.bytes_per_step.store(static_cast<uint64_t>(times * options_.compaction_step_bytes),
                             std::memory_order_relaxed);

  if (!HasFloor()) return;
  const KeyDirStats hot = keydir_.stats();
  const uint64_t hot_count = hot.live_count + hot.tombstone_count + hot.damaged_count;
  const SortedLog::View view = sorted_log_.view();
  if (!collector_.WantsSweep() && !collector_.WantsCheckpoint(hot_count) &&
      !collector_.WantsMerge(view.runs->file_bytes(), slack_)) {
    return help_.collection.OnRest();
  }
  help_.collection.OnWork({.record_count = std::max(hot_count, view.runs->entry_count()),
                           .bytes = static_cast<uint64_t>(log_bytes)},
                          slack_.bytes());
}

// Makes the writer of `batch` take its part of the background work if that is late.
// Fails only with WouldBlockError.
absl::Status EngineImpl::HelpIfLate(const RecordBatch& batch) {
  if (Nonblocking::IsOn()) return ChargeUnlessStepIsOwed(batch, help_);
  const uint64_t bytes = batch.payload_bytes;
  // Returns whether there is more to do. An error that lasts is the log's as well, which the write
  // finds. After any other Maintain takes the same step again, and reports it; but of a dropped
  // segment's file that could not be removed, which the next start removes.
  const auto take_step = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(maintain_mutex_) {
    const bool has_more = TakeStep().value_or(false);
    UpdateLateness();
    return has_more;
  };
  CollectionPace& pace = help_.collection;
  const uint64_t owed_count = pace.Charge({batch.records.size(), bytes});
  for (uint64_t paid = 0; paid < owed_count && pace.is_late(); paid += kCollectionStepsAtOnce) {
    absl::MutexLock lock(&maintain_mutex_);
    if (!pace.is_late()) break;
    bool has_more = true;
    for (uint64_t i = 0; i < kCollectionStepsAtOnce && has_more; ++i) has_more = take_step();
    // On a full disk, say, more tries would only hold the writers up.
    if (!has_more) pace.OnRest();
  }

  uint64_t bytes_per_help = help_.bytes_per_step.load(std::memory_order_relaxed);
  if (bytes_per_help == 0) return absl::OkStatus();
  uint64_t unhelped = help_.unhelped_bytes.fetch_add(bytes, std::memory_order_relaxed) + bytes;
  while (bytes_per_help != 0 && unhelped >= bytes_per_help) {
    if (!help_.unhelped_bytes.compare_exchange_weak(unhelped, unhelped - bytes_per_help,
                                                    std::memory_order_relaxed)) {
      continue;
    }
    unhelped -= bytes_per_help;
    absl::MutexLock lock(&maintain_mutex_);
    take_step();
    bytes_per_help = help_.bytes_per_step.load(std::memory_order_relaxed);
  }
  return absl::OkStatus();
}

}  // namespace slipstream::storage
