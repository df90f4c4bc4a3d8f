#include "node/edge/hub_dialer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "node/edge/hub_certificate.h"
#include "node/mirror/pauses.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {

HubDialer::HubDialer(const EdgeOptions* options, base::Random rng)
    : options_(*options), rng_(rng), index_(rng_.Next()) {
  for (const std::string& endpoint : options_.hub) names_.emplace_back(endpoint).turn = rng_.Next();
}

absl::StatusOr<std::shared_ptr<HubConnection>> HubDialer::Connect() {
  if (connection_ != nullptr && !connection_->is_spent() && !connection_->IsOutdated())
    return connection_;
  HangUp();
  TransportSecurity* security = nullptr;
  if (options_.certificate != nullptr) {
    const absl::StatusOr<TransportSecurity*> opened = options_.certificate->Open(WallNow());
    if (!opened.ok()) return opened.status();
    security = *opened;
    const std::shared_ptr<const Credentials> present = security->credentials();
    if (std::exchange(credentials_, present) != present)
      pause_ = next_attempt_at_ = absl::ZeroDuration();
  }
  if (SteadyNow() < next_attempt_at_) return refusal_;
  return connection_ = std::make_shared<HubConnection>(NextRoute(), security);
}

const std::shared_ptr<HubConnection>& HubDialer::Present() {
  if (connection_ != nullptr && connection_->is_spent() && !connection_->has_answered()) HangUp();
  return connection_;
}

void HubDialer::HangUp() {
  const std::shared_ptr<HubConnection> last = std::exchange(connection_, nullptr);
  if (last == nullptr) return;
  if (last->has_answered()) pause_ = absl::ZeroDuration();
  if (last->has_answered() || last->refusal().ok()) return;
  refusal_ = absl::UnavailableError(last->refusal().message());
  pause_ = PauseAfterRefusal(pause_, MirrorOptions());
  next_attempt_at_ = SteadyNow() + pause_ * (0.5 + rng_.Fraction() / 2);
}

HubRoute HubDialer::NextRoute() {
  index_ = (index_ + 1) % names_.size();
  HubRoute route{.endpoint = options_.hub[index_], .proxy = options_.proxy};
  if (!route.proxy.empty()) return route;  // The proxy looks the name up.
  Name& name = names_[index_];
  const std::vector<std::string>& addresses = name.lookup.Addresses();
  if (addresses.size() > 1) route.address = addresses[name.turn++ % addresses.size()];
  return route;
}

}  // namespace slipstream::node
