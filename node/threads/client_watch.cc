#include "node/threads/client_watch.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {

ClientWatch::ClientWatch(std::string what, const WatchLimits& limits)
    : what_(std::move(what)), limits_(limits) {
  thread_ = std::thread([this] { Run(); });
}

ClientWatch::~ClientWatch() {
  {
    absl::MutexLock lock(&mutex_);
    SLIP_CHECK(calls_.empty());
    stopping_ = true;
    must_look_ = true;
    changed_.Notify();
  }
  thread_.join();
}

void ClientWatch::SetLimits(const WatchLimits& limits) {
  absl::MutexLock lock(&mutex_);
  limits_ = limits;
  must_look_ = true;
  changed_.Notify();
}

absl::Status ClientWatch::Add(WatchedCall* call) {
  absl::MutexLock lock(&mutex_);
  if (calls_.size() >= limits_.open_max) {
    return base::WithReason(absl::ResourceExhaustedError(
                                absl::StrCat(calls_.size(), " ", what_, " are open, of at most ",
                                             limits_.open_max, "; try again later")),
                            base::kReasonTooBusy);
  }
  calls_.insert(call);
  return absl::OkStatus();
}

void ClientWatch::Remove(WatchedCall* call) {
  absl::MutexLock lock(&mutex_);
  calls_.erase(call);
}

size_t ClientWatch::count() const {
  absl::MutexLock lock(&mutex_);
  return calls_.size();
}

void ClientWatch::Run() {
  absl::MutexLock lock(&mutex_);
  while (true) {
    changed_.Await(&mutex_, absl::Condition(&must_look_), limits_.idle_timeout / 4);
    if (stopping_) return;
    must_look_ = false;
    // Under the lock, so that they are there meanwhile.
    for (WatchedCall* call : calls_) call->HandleSilence(SteadyNow(), limits_.idle_timeout);
  }
}

}  // namespace slipstream::node
