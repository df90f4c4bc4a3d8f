#include "node/threads/round/late_wakes.h"

#include <algorithm>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"
#include "base/check.h"

namespace slipstream::node {
namespace {

thread_local LateWakes* round_of_thread = nullptr;

}  // namespace

LateWakes::LateWakes(absl::Duration (*now)()) : now_(now) {
  SLIP_CHECK(std::exchange(round_of_thread, this) == nullptr);
}

LateWakes::~LateWakes() {
  round_of_thread = nullptr;
  RunAll();
}

bool LateWakes::IsOn() { return round_of_thread != nullptr; }

void LateWakes::Run(const void* sleeper, absl::AnyInvocable<void()> wake) {
  if (!IsOn()) return wake();
  LateWakes& round = *round_of_thread;
  const absl::Duration now = round.now_();
  if (round.wakes_.empty()) round.due_at_ = now + kDelayMax;
  const auto is_its = [sleeper](const auto& each) { return each.first == sleeper; };
  if (std::ranges::none_of(round.wakes_, is_its))
    round.wakes_.emplace_back(sleeper, std::move(wake));
  if (now >= round.due_at_) round.RunAll();
}

void LateWakes::RunAll() {
  for (auto& [sleeper, wake] : std::exchange(wakes_, {})) wake();
}

}  // namespace slipstream::node
