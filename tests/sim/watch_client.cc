#include "tests/sim/watch_client.h"

#include <utility>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "gossip/marks/level.h"
#include "node/store/replica_store.h"
#include "node/store/watcher.h"
#include "tests/sim/checkers/checker.h"

namespace slipstream::sim {
namespace {

constexpr absl::Duration kReviewPauseMax = absl::Milliseconds(400);
constexpr absl::Duration kTurnDelayMax = absl::Milliseconds(30);
constexpr absl::Duration kPatience = absl::Milliseconds(200);
// After so many it takes the writes of its token for lost, and lets the watch start over.
constexpr int kRefusalsMax = 6;
// One review in so many begins a time away.
constexpr uint64_t kAwayPeriod = 6;

}  // namespace

WatchClient::WatchClient(Endpoint endpoint, std::vector<NodeHost*> hosts, World* world,
                         base::Random rng)
    : endpoint_(endpoint),
      hosts_(std::move(hosts)),
      world_(world),
      rng_(rng),
      prefix_(rng_.OneIn(3) ? "key1" : "key") {}

void WatchClient::Review() {
  if (!stays_ && away_max_ != absl::ZeroDuration() && rng_.OneIn(kAwayPeriod)) {
    Close();
    return world_->scheduler.After(away_max_ * rng_.Fraction(), [this] { Review(); });
  }
  if (!IsOpen() || (!stays_ && rng_.OneIn(2))) {
    Close();
    if (NodeHost* const host = hosts_[rng_.Below(hosts_.size())]; host->is_up()) Open(host);
  }
  world_->scheduler.After(kReviewPauseMax * rng_.Fraction(), [this] { Review(); });
}

void WatchClient::Open(NodeHost* host) {
  host_ = host;
  life_ = host->life();
  has_turn_ = true;
  node::WatchRequest request{.range = {.prefix = prefix_},
                             .token = token_,
                             .gives_present = !token_.has_value(),
                             .may_start_over = refusal_count_ >= kRefusalsMax};
  absl::StatusOr<node::WatchPlan> plan = PlanWatch(host->replica(), request, {}, host->Now());
  if (!plan.ok()) {  // Its token is too old.
    request.may_start_over = true;
    plan = PlanWatch(host->replica(), request, {}, host->Now());
  }
  SLIP_CHECK_OK(plan.status());
  if (!plan->awaited.has_value()) return OnAdmitted(*plan, absl::OkStatus());
  host->Admit(*plan->awaited, gossip::Level::kOne, kPatience,
              [this, plan = *plan, stream = stream_](const absl::Status& status) {
                if (stream == stream_) OnAdmitted(plan, status);
              });
}

void WatchClient::Close() {
  if (IsOpen()) host_->watchers().erase(endpoint_);
  host_ = nullptr;
  ++stream_;
}

void WatchClient::OnAdmitted(const node::WatchPlan& plan, const absl::Status& status) {
  host_->Record("watch", endpoint_, token_.has_value() ? 1 : 0, status.message());
  if (!status.ok()) {
    ++refusal_count_;
    return Close();
  }
  refusal_count_ = 0;
  if (!token_.has_value()) world_->Tell(&Checker::OnTokenDropped, endpoint_);
  if (!token_.has_value()) world_->Tell(&Checker::OnWatchStartedOver, endpoint_);
  world_->Tell(&Checker::OnWatchOpened, endpoint_, plan.options.range);
  host_->watchers().try_emplace(endpoint_, &host_->replica(), plan, [this] { Wake(); });
  has_turn_ = false;
  Wake();
}

void WatchClient::Wake() {
  is_woken_ = std::exchange(has_turn_, true);
  if (is_woken_) return;
  host_->Later(kTurnDelayMax * rng_.Fraction(), [this, stream = stream_] {
    if (stream == stream_) TakeTurn();
  });
}

void WatchClient::TakeTurn() {
  const absl::StatusOr<node::WatchPage> page =
      host_->watchers().at(endpoint_).Next(host_->replica().store().Read(host_->Now()));
  if (!page.ok()) return Close();
  host_->WhenDurable(page->lsn, [this, stream = stream_, page = *page] {
    if (stream == stream_) OnPage(page);
  });
}

void WatchClient::OnPage(const node::WatchPage& page) {
  if (page.starts_over) world_->Tell(&Checker::OnWatchStartedOver, endpoint_);
  for (const auto& record : page.records) {
    host_->Record("event", endpoint_, record->version.hlc, record->key);
    world_->Tell(&Checker::OnWatched, endpoint_, *record);
  }
  token_ = page.token;
  has_turn_ = false;
  if (is_woken_ || !page.is_current) Wake();
}

}  // namespace slipstream::sim
