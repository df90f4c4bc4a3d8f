#include "node/redis/port/event_loop.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <utility>

#include "base/check.h"
#include "node/threads/real_clock.h"
#include "node/threads/round/late_wakes.h"

namespace slipstream::node::redis {

Event::Event(event_base* base, int fd, short what, std::function<void()> run)
    : run_(std::move(run)),
      event_(event_new(
          base, fd, what | EV_PERSIST,
          [](int, short, void* self) { static_cast<Event*>(self)->run_(); }, this)) {
  SLIP_CHECK(event_ != nullptr);
}

Event::Event(event_base* base, absl::Duration period, std::function<void()> run)
    : Event(base, -1, 0, std::move(run)) {
  const timeval time = absl::ToTimeval(period);
  SLIP_CHECK(event_add(event_, &time) == 0);
}

void Event::set_on(bool is_on) {
  if (std::exchange(is_on_, is_on) == is_on) return;
  SLIP_CHECK((is_on ? event_add(event_, nullptr) : event_del(event_)) == 0);
}

EventLoop::EventLoop() : base_(event_base_new()), wake_fd_(eventfd(0, EFD_CLOEXEC)) {
  SLIP_CHECK(base_ != nullptr && wake_fd_ >= 0);
  woken_.emplace(base_, wake_fd_, EV_READ, [this] { RunPosted(); }).set_on(true);
}

EventLoop::~EventLoop() {
  woken_.reset();
  close(wake_fd_);
  event_base_free(base_);
}

void EventLoop::Run() {
  do {
    const LateWakes round(SteadyNow);
    SLIP_CHECK(event_base_loop(base_, EVLOOP_ONCE) >= 0);
  } while (event_base_got_break(base_) == 0 && event_base_got_exit(base_) == 0);
}

void EventLoop::Post(absl::AnyInvocable<void()> task) {
  bool is_first = false;
  {
    absl::MutexLock lock(&mutex_);
    is_first = posted_.empty();
    posted_.push_back(std::move(task));
  }
  if (is_first) SLIP_CHECK(eventfd_write(wake_fd_, 1) == 0);
}

void EventLoop::RunPosted() {
  eventfd_t count = 0;
  SLIP_CHECK(eventfd_read(wake_fd_, &count) == 0);
  std::vector<absl::AnyInvocable<void()>> tasks;
  {
    absl::MutexLock lock(&mutex_);
    tasks.swap(posted_);
  }
  for (absl::AnyInvocable<void()>& task : tasks) task();
}

}  // namespace slipstream::node::redis
