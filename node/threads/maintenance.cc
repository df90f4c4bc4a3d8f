#include "node/threads/maintenance.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/status/statusor.h"
#include "base/status_macros.h"
#include "merkle/tree.h"
#include "node/store/root_keeper.h"
#include "node/threads/real_clock.h"
#include "storage/engine.h"
#include "storage/recovery_report.h"

namespace slipstream::node {
namespace {

// A node to which nothing happens looks for work so much less often.
constexpr int kIdlePeriods = 5;
// On a full disk, jobs that will fail take turns with those that free space.
constexpr int kPausePerStepOnFullDisk = 3;

constexpr absl::Duration kTroublesPeriod = absl::Seconds(1);

}  // namespace

Maintenance::Maintenance(Replica* replica, const MaintenanceOptions& options,
                         FailureHandler on_failure)
    : replica_(replica),
      options_(options),
      scrub_options_(options.scrub),
      scrub_schedule_(options.scrub, SteadyNow()) {
  const storage::RecoveryReport& report = replica->engine().recovery_report();
  if (!report.clean || !report.damaged.empty()) scrub_schedule_.SuspectDamage();
  thread_ = std::thread(
      [this, on_failure = std::move(on_failure)]() mutable { Run(std::move(on_failure)); });
}

void Maintenance::Stop() {
  {
    absl::MutexLock lock(&mutex_);
    stopping_ = true;
    stopped_.Notify();
  }
  if (thread_.joinable()) thread_.join();
}

void Maintenance::SetScrubOptions(const ScrubOptions& options) {
  absl::MutexLock lock(&mutex_);
  scrub_options_ = options;
}

void Maintenance::Run(FailureHandler on_failure) {
  absl::Duration pause = options_.period;
  size_t idle_count = 0;  // Of steps in a row.
  uint64_t change_count = 0;
  while (true) {
    {
      absl::MutexLock lock(&mutex_);
      if (stopped_.Await(&mutex_, absl::Condition(&stopping_), pause)) return;
      scrub_schedule_.SetOptions(scrub_options_);
    }
    const absl::Duration started = SteadyNow();
    const absl::StatusOr<bool> more = Step();
    if (!more.ok()) {
      on_failure(more.status());
      return;
    }
    pause = SettleSome();
    if (*more) pause = absl::ZeroDuration();
    if (*more && lacks_space_) {
      pause = std::min(options_.period, kPausePerStepOnFullDisk * (SteadyNow() - started));
    }
    const uint64_t count_before = std::exchange(change_count, replica_->tree().mark_count());
    const bool has_work = *more || !replica_->store().roots().published().is_current ||
                          periods_to_skip_ > 0 || change_count != count_before;
    idle_count = has_work ? 0 : idle_count + 1;
    if (idle_count > storage::Engine::kRestCalls && !scrub_schedule_.is_scrubbing())
      pause = kIdlePeriods * options_.period;
  }
}

absl::StatusOr<bool> Maintenance::Step() {
  const bool more_engine = MaintainEngine();
  if (!more_engine) ScrubSome();
  // Under a steady load the engine always has more. The count has rests of its own.
  SLIP_ASSIGN_OR_RETURN(const bool more_counting, replica_->engine().CountExpired(WallNow()));
  TellFoundDamage();
  TellTroubles();
  SLIP_RETURN_IF_ERROR(replica_->engine().status());
  // Its surveys get as much time as the engine: the floor and a new leader wait for them.
  const absl::Duration burst_end = SteadyNow() + options_.period / 2;
  bool more_marks = false;
  do {
    SLIP_ASSIGN_OR_RETURN(more_marks, replica_->KeepMarks(SteadyNow(), WallNow()));
  } while (more_marks && SteadyNow() < burst_end);
  return more_engine || more_counting || more_marks;
}

absl::Duration Maintenance::SettleSome() {
  RootKeeper& roots = replica_->store().roots();
  const absl::Duration now = SteadyNow();
  if (now < rooted_at_ + options_.period) return options_.period;
  settle_schedule_.NoteChanges(replica_->tree().mark_count(), now);
  if (roots.published().is_current) return options_.period;
  if (now >= settle_schedule_.next_step_at()) {
    const RootKeeper::Work before = roots.work();
    if (roots.Settle(RootKeeper::kLittle).has_value()) rooted_at_ = now;
    const RootKeeper::Work after = roots.work();
    settle_schedule_.NoteStep({.began_at = now,
                               .took = SteadyNow() - now,
                               .entry_count = after.entry_count - before.entry_count,
                               .has_read_disk = after.read_count != before.read_count});
  }
  // Tries on a full disk are counted by pauses.
  if (rooted_at_ == now || periods_to_skip_ > 0) return options_.period;
  return std::clamp(settle_schedule_.next_step_at() - SteadyNow(), absl::ZeroDuration(),
                    options_.period);
}

// Returns whether there is more to do now.
bool Maintenance::MaintainEngine() {
  if (skipped_period_count_ < periods_to_skip_) {
    ++skipped_period_count_;
    return false;
  }
  skipped_period_count_ = 0;
  bool has_more = true;
  const absl::Duration burst_end = SteadyNow() + options_.period / 2;
  do {
    const absl::StatusOr<bool> more = replica_->engine().Maintain();
    if (!more.ok()) {
      lacks_space_ = absl::IsResourceExhausted(more.status());
      failed_at_ = SteadyNow();
      SetSpaceError(lacks_space_ ? more.status() : absl::OkStatus());
      engine_error_ = lacks_space_ ? absl::OkStatus() : more.status();
      const size_t skipped_max =
          static_cast<size_t>(absl::FDivDuration(options_.retry_period_max, options_.period));
      periods_to_skip_ = std::min(2 * periods_to_skip_ + 1, skipped_max);
      return false;
    }
    has_more = *more;
  } while (has_more && !lacks_space_ && SteadyNow() < burst_end);
  // That a job goes on does not mean that there is room: it may be one that frees some.
  if (!has_more || SteadyNow() - failed_at_ > 2 * options_.retry_period_max) lacks_space_ = false;
  periods_to_skip_ = 0;
  if (!lacks_space_) SetSpaceError(absl::OkStatus());
  engine_error_ = absl::OkStatus();
  return has_more;
}

absl::Status Maintenance::space_error() const {
  absl::MutexLock lock(&mutex_);
  return space_error_;
}

void Maintenance::SetSpaceError(const absl::Status& status) {
  absl::MutexLock lock(&mutex_);
  space_error_ = status;
}

void Maintenance::ScrubSome() {
  for (size_t step = 0; step < options_.steps_max && scrub_schedule_.BeginStep(SteadyNow());
       ++step) {
    const absl::StatusOr<ScrubStep> scrubbed = replica_->Scrub();
    scrub_schedule_.EndStep(scrubbed.ok() ? scrubbed->store.bytes : 0);
    if (absl::IsUnavailable(scrubbed.status()) || absl::IsPermissionDenied(scrubbed.status())) {
      scrub_error_ = scrubbed.status();
      has_scrub_failed_ = true;
    }
    // What the device does not give now is tried again by the next pass.
    if (!scrubbed.ok()) return scrub_schedule_.SuspectDamage();
    if (scrubbed->store.ended_pass) {
      scrub_schedule_.EndPass();
      if (!std::exchange(has_scrub_failed_, false)) scrub_error_ = absl::OkStatus();
    }
    const bool found = scrubbed->store.finding.has_value() || scrubbed->tree_difference_count != 0;
    if (found && options_.on_damage) options_.on_damage(*scrubbed);
  }
}

void Maintenance::TellTroubles() {
  const absl::Duration now = SteadyNow();
  if (now < next_troubles_at_) return;
  next_troubles_at_ = now + kTroublesPeriod;
  replica_->store().disk().set_reserved_bytes(replica_->engine().stats().reserved_bytes);
  replica_->store().disk().NoteTroubles(
      options_.find_troubles ? options_.find_troubles() : gossip::Troubles(),
      engine_error_.ok() ? scrub_error_ : engine_error_);
}

// Tells of damage that reads, compaction and snapshots came across.
void Maintenance::TellFoundDamage() {
  if (!options_.on_damage) return;
  for (storage::ScrubFinding& finding : replica_->engine().TakeFoundDamage()) {
    ScrubStep step{.has_peers = replica_->has_peers()};
    step.store.finding = std::move(finding);
    scrub_schedule_.SuspectDamage();
    options_.on_damage(step);
  }
}

}  // namespace slipstream::node
