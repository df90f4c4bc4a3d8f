// EventLoop: libevent's loop, to which other threads can hand tasks.
#ifndef SLIPSTREAM_NODE_REDIS_PORT_EVENT_LOOP_H_
#define SLIPSTREAM_NODE_REDIS_PORT_EVENT_LOOP_H_

#include <event2/event.h>

#include <functional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"

namespace slipstream::node::redis {

// One thing that a loop waits for, again and again while it is on. Not thread-safe.
class Event {
 public:
  // `what` is EV_READ or EV_WRITE of `fd`. `run` must not destroy this object.
  Event(event_base* base, int fd, short what, std::function<void()> run);
  // Starts a periodic timer.
  Event(event_base* base, absl::Duration period, std::function<void()> run);
  Event(const Event&) = delete;
  Event& operator=(const Event&) = delete;
  ~Event() { event_free(event_); }

  void set_on(bool is_on);

 private:
  const std::function<void()> run_;
  event* const event_;
  bool is_on_ = false;
};

// Only Post is thread-safe.
class EventLoop {
 public:
  EventLoop();
  ~EventLoop();

  // Returns after End.
  void Run();
  void End() { event_base_loopbreak(base_); }

  // Tasks run in order. One that a task posts runs after the sockets have had their turn.
  void Post(absl::AnyInvocable<void()> task) ABSL_LOCKS_EXCLUDED(mutex_);

  event_base* base() const { return base_; }

 private:
  void RunPosted() ABSL_LOCKS_EXCLUDED(mutex_);

  event_base* const base_;
  const int wake_fd_;
  absl::optional<Event> woken_;
  absl::Mutex mutex_;
  std::vector<absl::AnyInvocable<void()>> posted_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_PORT_EVENT_LOOP_H_
