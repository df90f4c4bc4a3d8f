#include "tests/sim/network.h"

#include <utility>

namespace slipstream::sim {

void Network::Send(Endpoint from, Endpoint to, Duplicates duplicates, Delivery deliver) {
  // Drawn in any case, so that one fault more or less does not change all later ones.
  const bool is_lost = rng_.Fraction() < options_.loss;
  const bool is_duplicated = rng_.Fraction() < options_.duplicate;
  if (is_duplicated && duplicates == Duplicates::kPossible) SendOnce(from, to, deliver);
  if (!is_lost) SendOnce(from, to, std::move(deliver));
}

void Network::Clog(Endpoint from, Endpoint to, absl::Duration delay) {
  if (delay == absl::ZeroDuration()) {
    clogs_.erase({from, to});
  } else {
    clogs_[{from, to}] = delay;
  }
}

void Network::MendAll() {
  cuts_.clear();
  clogs_.clear();
}

void Network::SendOnce(Endpoint from, Endpoint to, Delivery deliver, int resent_count) {
  // By then a call to a member that is out of reach has timed out.
  constexpr int kResentCountMax = 10;
  const absl::Duration pause = resent_count == 0 ? absl::ZeroDuration() : kResendPause;
  scheduler_->After(pause + Delay(from, to), [=, this, deliver = std::move(deliver)] {
    if (cuts_.count({from, to}) == 0) return deliver();
    if (options_.resends && resent_count < kResentCountMax)
      SendOnce(from, to, deliver, resent_count + 1);
  });
}

absl::Duration Network::Delay(Endpoint from, Endpoint to) {
  absl::Duration delay =
      options_.delay_min + (options_.delay_max - options_.delay_min) * rng_.Fraction();
  if (rng_.Fraction() < options_.tail) delay += options_.delay_tail_max * rng_.Fraction();
  const auto clog = clogs_.find({from, to});
  return clog == clogs_.end() ? delay : delay + clog->second;
}

}  // namespace slipstream::sim
