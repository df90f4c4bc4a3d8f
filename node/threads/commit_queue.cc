#include "node/threads/commit_queue.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "gossip/marks/disk_state.h"
#include "node/threads/real_clock.h"
#include "node/threads/round/late_wakes.h"

namespace slipstream::node {
namespace {

// For answers that wait. No more than storage::Options::frames_in_flight_max helps.
constexpr size_t kFlushesMax = 2;

// What calls get that waited when the engine failed: whether their writes are there, nobody knows
// before the log is read again.
absl::Status FailedError(const absl::Status& cause) {
  if (!base::ReasonOf(cause).empty()) return cause;
  return base::WithReason(absl::UnavailableError(cause.message()), base::kReasonEngineFailed);
}

}  // namespace

CommitQueue::CommitQueue(storage::Engine* engine, const CommitOptions& options, Answer on_failure)
    : engine_(engine), options_(options), on_failure_(std::move(on_failure)) {
  for (size_t i = 0; i < kFlushesMax; ++i) flushers_.emplace_back([this] { RunOnDemand(); });
  if (options_.sync != storage::SyncPolicy::kAlways) {
    flushers_.emplace_back([this] { RunPeriodic(); });
  }
  answerer_ = std::thread([this] { RunAnswers(); });
}

void CommitQueue::RunWhenDurable(storage::Lsn lsn, Answer answer, OnHang on_hang) {
  if (!LateWakes::IsOn()) {
    Enqueue({.lsn = lsn, .answer = std::move(answer), .on_hang = on_hang}, Flusher::kQueue);
  } else if (Enqueue({.lsn = lsn, .answer = std::move(answer), .on_hang = on_hang},
                     Flusher::kLater)) {
    LateWakes::Run(this, [this] {
      absl::MutexLock lock(&mutex_);
      for (const Waiting& each : waiting_) wanted_lsn_ = std::max(wanted_lsn_, each.lsn);
    });
  }
}

void CommitQueue::FlushAndRun(storage::Lsn lsn, Answer answer, OnHang on_hang) {
  if (Enqueue({.lsn = lsn, .answer = std::move(answer), .on_hang = on_hang}, Flusher::kCaller))
    FlushTaken();
}

bool CommitQueue::Enqueue(Waiting waiting, Flusher flusher) {
  const storage::Lsn lsn = waiting.lsn;
  absl::Status failure;
  // The answer speaks of what was seen in part.
  if (lsn == storage::kNeverDurable) failure = engine_->status();
  if (lsn > engine_->durable_lsn()) {
    absl::MutexLock lock(&mutex_);
    // Under the lock, so that either this sees the hang, or NoteHang sees the answer.
    if (waiting.on_hang == OnHang::kRefuse && options_.disk != nullptr && options_.disk->hangs())
      failure = gossip::DiskHangsError();
    if (!failure_.ok()) failure = failure_;
    // It may have become durable meanwhile, and its flush delivered already.
    if (failure.ok() && lsn > engine_->durable_lsn()) {
      waiting_.push_back(std::move(waiting));
      if (flusher == Flusher::kLater) return true;
      wanted_lsn_ = std::max(wanted_lsn_, lsn);
      if (flusher == Flusher::kQueue || under_way_count_ > 0) return false;
      TakeFlush();
      return true;
    }
  }
  waiting.answer(failure);
  return false;
}

void CommitQueue::NoteHang() {
  absl::MutexLock lock(&mutex_);
  const auto first_refused =
      std::partition(waiting_.begin(), waiting_.end(),
                     [](const Waiting& waiting) { return waiting.on_hang == OnHang::kWait; });
  for (auto each = first_refused; each != waiting_.end(); ++each) {
    ready_.emplace_back(std::move(*each)).refusal = gossip::DiskHangsError();
  }
  waiting_.erase(first_refused, waiting_.end());
}

void CommitQueue::TakeFlush() {
  taken_lsn_ = engine_->appended_lsn();
  ++under_way_count_;
}

void CommitQueue::FlushTaken() {
  const absl::StatusOr<storage::Lsn> durable = Flush(storage::Engine::FlushMode::kSync);
  const bool goes_on = engine_->status().ok();
  if (!durable.ok() && !goes_on) Fail(durable.status());
  {
    absl::MutexLock lock(&mutex_);
    --under_way_count_;
  }
  // An engine that has failed is told of by Fail.
  Deliver(durable.value_or(0), goes_on ? durable.status() : absl::OkStatus());
}

absl::StatusOr<storage::Lsn> CommitQueue::Flush(storage::Engine::FlushMode mode) {
  absl::optional<DiskWatch::Operation> flushing;
  if (options_.disk != nullptr) flushing.emplace(options_.disk);
  const absl::Duration begin = SteadyNow();
  absl::StatusOr<storage::Lsn> durable = engine_->Flush(mode);
  if (mode == storage::Engine::FlushMode::kSync && durable.ok()) {
    sync_durations_.Add(SteadyNow() - begin);
  }
  return durable;
}

void CommitQueue::NoteAppended(size_t bytes) {
  if (options_.sync == storage::SyncPolicy::kAlways) return;  // Whoever wrote or shows them waits.
  const size_t before = appended_bytes_.fetch_add(bytes, std::memory_order_relaxed);
  // Only the one who crosses the target takes the lock.
  if (before < options_.write_bytes_target && before + bytes >= options_.write_bytes_target) {
    absl::MutexLock lock(&mutex_);
    write_wanted_ = true;
    periodic_work_.Notify();
  }
}

void CommitQueue::Stop() {
  {
    absl::MutexLock lock(&mutex_);
    stopping_ = true;
    periodic_work_.Notify();
  }
  for (std::thread& flusher : flushers_) {
    if (flusher.joinable()) flusher.join();
  }
  {
    absl::MutexLock lock(&mutex_);
    flushing_ended_ = true;
  }
  if (answerer_.joinable()) answerer_.join();
}

void CommitQueue::RunOnDemand() {
  while (true) {
    {
      absl::MutexLock lock(&mutex_);
      mutex_.Await(absl::Condition(this, &CommitQueue::IsFlushWanted));
      if (stopping_ && waiting_.empty()) return;
      TakeFlush();
    }
    FlushTaken();
  }
}

void CommitQueue::RunPeriodic() {
  const auto mode = options_.sync == storage::SyncPolicy::kInterval
                        ? storage::Engine::FlushMode::kSync
                        : storage::Engine::FlushMode::kWrite;
  // Not what is appended by now: that may be a write that came before this thread did.
  storage::Lsn flushed = engine_->durable_lsn();
  absl::Duration next_flush = SteadyNow() + options_.interval;
  while (true) {
    {
      absl::MutexLock lock(&mutex_);
      periodic_work_.Await(&mutex_, absl::Condition(this, &CommitQueue::IsPeriodicWorkWanted),
                           next_flush - SteadyNow());
      if (stopping_) return;
      write_wanted_ = false;
    }
    appended_bytes_.store(0, std::memory_order_relaxed);
    const bool due = SteadyNow() >= next_flush;
    if (due) next_flush = SteadyNow() + options_.interval;
    const storage::Lsn appended = engine_->appended_lsn();
    if (appended == flushed) continue;
    const absl::Status status = Flush(due ? mode : storage::Engine::FlushMode::kWrite).status();
    if (!status.ok() && !engine_->status().ok()) {
      Fail(status);
      return;
    }
    if (due && status.ok()) flushed = appended;
  }
}

void CommitQueue::Deliver(storage::Lsn durable, const absl::Status& refusal) {
  std::vector<Waiting> ready;
  {
    absl::MutexLock lock(&mutex_);
    const bool all_are_ready = !failure_.ok() || !refusal.ok();
    if (!refusal.ok()) {
      // All are told. What was refused is not under way: who speaks of it next flushes again.
      wanted_lsn_ = taken_lsn_ = std::min(taken_lsn_, engine_->durable_lsn());
    }
    const auto first_ready = std::partition(waiting_.begin(), waiting_.end(),
                                            [all_are_ready, durable](const Waiting& waiting) {
                                              return !all_are_ready && waiting.lsn > durable;
                                            });
    for (auto each = first_ready; each != waiting_.end(); ++each) each->refusal = refusal;
    std::move(first_ready, waiting_.end(), std::back_inserter(ready));
    waiting_.erase(first_ready, waiting_.end());
    if (!waiting_.empty() || ready.size() > options_.inline_answers_max || !ready_.empty()) {
      std::move(ready.begin(), ready.end(), std::back_inserter(ready_));
      return;
    }
  }
  Run(std::move(ready));
}

void CommitQueue::RunAnswers() {
  while (true) {
    std::vector<Waiting> ready;
    {
      absl::MutexLock lock(&mutex_);
      mutex_.Await(absl::Condition(this, &CommitQueue::HasReady));
      if (ready_.empty()) return;
      ready.swap(ready_);
    }
    Run(std::move(ready));
  }
}

void CommitQueue::Run(std::vector<Waiting> ready) {
  absl::Status failure;
  {
    absl::MutexLock lock(&mutex_);
    failure = failure_;
  }
  const storage::Lsn durable = engine_->durable_lsn();
  for (Waiting& waiting : ready) {
    const absl::Status& outcome = failure.ok() ? waiting.refusal : failure;
    waiting.answer(waiting.lsn <= durable ? absl::OkStatus() : outcome);
  }
}

void CommitQueue::Fail(const absl::Status& status) {
  Answer on_failure;
  {
    absl::MutexLock lock(&mutex_);
    if (!failure_.ok()) return;
    failure_ = FailedError(status);
    on_failure = std::move(on_failure_);
  }
  on_failure(status);
}

}  // namespace slipstream::node
