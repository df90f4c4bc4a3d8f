// Turn: the lock by which applies take turns. A thread renews it, as one call over a thin link may
// take longer than the lock lives.
#ifndef SLIPSTREAM_CLI_FOLDER_TURN_H_
#define SLIPSTREAM_CLI_FOLDER_TURN_H_

#include <atomic>
#include <memory>
#include <string>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "cli/lock/lock.h"
#include "cli/terminal/interrupt.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

// While one exists, SIGINT and SIGTERM wait for its end. Thread-safe.
class Turn {
 public:
  // `serial` has that level. `session` must outlive this object.
  Turn(std::string key, std::unique_ptr<Client> serial, Session* session);
  // Releases the lock.
  ~Turn();

  // Makes one attempt, also after the lock was lost. ABORTED if another apply has it.
  absl::Status Take() ABSL_LOCKS_EXCLUDED(mutex_);

  // A write on this condition fails once the lock is lost.
  const v1::Precondition& is_own() const { return is_own_; }
  bool is_interrupted() const { return interrupt_.is_noted(); }

 private:
  void KeepRenewing() ABSL_LOCKS_EXCLUDED(mutex_);

  Session& session_;
  const Interrupt interrupt_;
  absl::Mutex mutex_;  // Held during the calls of the lock, which take turns.
  Lock lock_ ABSL_GUARDED_BY(mutex_);
  bool is_held_ ABSL_GUARDED_BY(mutex_) = false;
  const v1::Precondition is_own_;
  std::atomic<bool> ends_ = false;
  std::thread renewer_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_TURN_H_
