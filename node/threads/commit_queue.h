// CommitQueue: group commit. Answers wait here until the record they speak of is durable, and the
// threads of this queue make it so: while one flush is on its way to the disk, the engine's next
// frame fills, so that one sync carries whatever came meanwhile. If as much has come as is on its
// way, which the slower the device the sooner is the case, a second flush does not wait for the
// first.
#ifndef SLIPSTREAM_NODE_THREADS_COMMIT_QUEUE_H_
#define SLIPSTREAM_NODE_THREADS_COMMIT_QUEUE_H_

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "base/duration_histogram.h"
#include "node/store/disk_watch.h"
#include "node/threads/steady_condition.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/options.h"

namespace slipstream::node {

struct CommitOptions {
  storage::SyncPolicy sync = storage::SyncPolicy::kAlways;
  // kInterval: how often to sync. kNone: how often to hand what was written to the system.
  absl::Duration interval = absl::Seconds(1);
  // Under these two, bytes appended that are written out without waiting for the interval, well
  // before the engine would make its writers wait.
  size_t write_bytes_target = 1 << 20;
  // So few answers are not worth the way to another thread.
  size_t inline_answers_max = 4;
  DiskWatch* disk = nullptr;  // If set, it is told of each flush, and must outlive the queue.
};

// Thread-safe.
class CommitQueue {
 public:
  using Answer = absl::AnyInvocable<void(const absl::Status&)>;

  // Starts the threads. `engine` must outlive the queue. `on_failure` is called once, from a thread
  // of the queue, if the engine fails: it must not block, nor destroy the queue.
  CommitQueue(storage::Engine* engine, const CommitOptions& options, Answer on_failure);
  ~CommitQueue() { Stop(); }
  CommitQueue(const CommitQueue&) = delete;
  CommitQueue& operator=(const CommitQueue&) = delete;

  // Whether an answer goes on waiting when the disk is found to hang, or is run with DISK_HANGS.
  enum class OnHang { kWait, kRefuse };

  // Runs `answer` once, with OK when records up to `lsn` are durable, or with the engine's failure,
  // or with RESOURCE_EXHAUSTED if the disk has no space to make them so: they stay, and may yet be.
  // That holds under every policy. It runs at once, on the caller's thread, if they are durable;
  // else on a thread of the queue, where it must be short. Never under a lock. Not after Stop has
  // returned.
  void RunWhenDurable(storage::Lsn lsn, Answer answer, OnHang on_hang = OnHang::kWait)
      ABSL_LOCKS_EXCLUDED(mutex_);

  // The same for a thread that may wait for the disk, and has nothing else to do. Unless a flush is
  // under way, it makes one itself, and may run other answers too.
  void FlushAndRun(storage::Lsn lsn, Answer answer, OnHang on_hang) ABSL_LOCKS_EXCLUDED(mutex_);

  // To be called when CommitOptions::disk has found that the disk hangs.
  void NoteHang() ABSL_LOCKS_EXCLUDED(mutex_);

  // Counts what was appended: see write_bytes_target.
  void NoteAppended(size_t bytes) ABSL_LOCKS_EXCLUDED(mutex_);

  // How long it took each time to write what waited and to sync it.
  const base::DurationHistogram& sync_durations() const { return sync_durations_; }

  // Makes durable what answers wait for, runs them, ends the threads. May be called again; not from
  // an answer.
  void Stop() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Waiting {
    storage::Lsn lsn = 0;
    Answer answer;
    OnHang on_hang = OnHang::kWait;
    // Not OK: why a flush that goes on otherwise did not make it durable.
    absl::Status refusal = {};
  };

  // Who sees to the flush: a thread of the queue, at once or when LateWakes says so; or the caller.
  enum class Flusher { kQueue, kLater, kCaller };
  // Runs the answer, or lets it wait. Returns whether the caller has to do its part.
  bool Enqueue(Waiting waiting, Flusher flusher) ABSL_LOCKS_EXCLUDED(mutex_);

  // A flush, in two steps: takes all that waits; makes it durable and sends off its answers.
  void TakeFlush() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void FlushTaken() ABSL_LOCKS_EXCLUDED(mutex_);
  // Engine::Flush, whose time counts if it syncs.
  absl::StatusOr<storage::Lsn> Flush(storage::Engine::FlushMode mode);

  // The flushing threads: those for answers that wait, and the one of a weak policy.
  void RunOnDemand() ABSL_LOCKS_EXCLUDED(mutex_);
  void RunPeriodic() ABSL_LOCKS_EXCLUDED(mutex_);
  // The answering thread, so that the next flush need not wait for many answers to be sent.
  void RunAnswers() ABSL_LOCKS_EXCLUDED(mutex_);

  // Sends off the answers that wait for no more than `durable`, all if the engine has failed or
  // there is a refusal: here if they are few and no other waits to be flushed, else on the
  // answering thread.
  void Deliver(storage::Lsn durable, const absl::Status& refusal) ABSL_LOCKS_EXCLUDED(mutex_);
  void Run(std::vector<Waiting> ready) ABSL_LOCKS_EXCLUDED(mutex_);
  void Fail(const absl::Status& status) ABSL_LOCKS_EXCLUDED(mutex_);

  bool IsFlushWanted() const ABSL_SHARED_LOCKS_REQUIRED(mutex_) {
    if (stopping_) return true;
    // As many flushes as there are records would keep every core busy with little ones.
    const storage::Lsn in_flight =
        taken_lsn_ - std::min(taken_lsn_, engine_->durable_lsn());  // Records, about.
    const bool is_worth_it = under_way_count_ == 0 || wanted_lsn_ - taken_lsn_ >= in_flight;
    return wanted_lsn_ > taken_lsn_ && is_worth_it;
  }
  bool HasReady() const ABSL_SHARED_LOCKS_REQUIRED(mutex_) {
    return flushing_ended_ || !ready_.empty();
  }
  bool IsPeriodicWorkWanted() const ABSL_SHARED_LOCKS_REQUIRED(mutex_) {
    return stopping_ || write_wanted_;
  }

  storage::Engine* const engine_;
  const CommitOptions options_;
  std::atomic<size_t> appended_bytes_ = 0;  // Since the last flush, about.
  base::DurationHistogram sync_durations_;

  absl::Mutex mutex_;
  Answer on_failure_ ABSL_GUARDED_BY(mutex_);
  std::vector<Waiting> waiting_ ABSL_GUARDED_BY(mutex_);  // For a flush.
  storage::Lsn wanted_lsn_ ABSL_GUARDED_BY(mutex_) = 0;   // The greatest that was waited for.
  storage::Lsn taken_lsn_ ABSL_GUARDED_BY(mutex_) = 0;    // Up to it, some thread flushes or has.
  size_t under_way_count_ ABSL_GUARDED_BY(mutex_) = 0;    // Flushes.
  std::vector<Waiting> ready_ ABSL_GUARDED_BY(mutex_);    // For the answering thread.
  absl::Status failure_ ABSL_GUARDED_BY(mutex_);          // Of the engine.
  bool write_wanted_ ABSL_GUARDED_BY(mutex_) = false;
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  SteadyCondition periodic_work_;  // For IsPeriodicWorkWanted.
  bool flushing_ended_ ABSL_GUARDED_BY(mutex_) = false;
  std::vector<std::thread> flushers_;  // Made by the constructor, joined by Stop.
  std::thread answerer_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_THREADS_COMMIT_QUEUE_H_
