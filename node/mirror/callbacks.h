// Callbacks: brings replies and timers to the one thread of the mirrors, and drops those that come
// after their owner has failed or is gone. So the mirror's classes need no lock.
#ifndef SLIPSTREAM_NODE_MIRROR_CALLBACKS_H_
#define SLIPSTREAM_NODE_MIRROR_CALLBACKS_H_

#include <functional>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace slipstream::node {

// Runs tasks one at a time. Thread-safe. Shared, as a reply may come when all else is gone.
class Executor {
 public:
  using Task = std::function<void()>;

  virtual ~Executor() = default;

  // Tasks without a delay run in the order of the calls, and never within them.
  virtual void RunAfter(absl::Duration delay, Task task) = 0;
};

// Not thread-safe; owned by one object on the executor. What it returns may be called anywhere.
class Callbacks {
 public:
  using OnEnd = std::function<void(const absl::Status&)>;

  // `on_end` must not destroy this object.
  explicit Callbacks(std::shared_ptr<Executor> executor, OnEnd on_end = nullptr)
      : executor_(std::move(executor)), on_end_(std::move(on_end)) {}
  Callbacks(const Callbacks&) = delete;
  Callbacks& operator=(const Callbacks&) = delete;

  // Returns a reply that hands its absl::StatusOr to `take`.
  template <typename Take>
  auto OnOutcome(Take take) const {
    return [executor = executor_, life = std::weak_ptr(life_), take](auto outcome) -> void {
      executor->RunAfter(absl::ZeroDuration(),
                         [life, take, outcome = std::move(outcome)]() mutable {
                           if (!life.expired()) take(std::move(outcome));
                         });
    };
  }

  // Returns a reply that hands its result to `take`, or its error to End.
  template <typename Take>
  auto OnSuccess(Take take) {
    return OnOutcome([this, take](auto outcome) {
      outcome.ok() ? take(*std::move(outcome)) : this->End(outcome.status());
    });
  }

  void After(absl::Duration delay, Executor::Task task) const {
    executor_->RunAfter(delay, [life = std::weak_ptr(life_), task = std::move(task)] {
      if (!life.expired()) task();
    });
  }

  // Drops all that is yet to come, and tells `on_end`, once.
  void End(const absl::Status& status) {
    if (std::exchange(life_, nullptr) != nullptr) on_end_(status);
  }

 private:
  const std::shared_ptr<Executor> executor_;
  const OnEnd on_end_;
  std::shared_ptr<const bool> life_ = std::make_shared<const bool>();
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_CALLBACKS_H_
