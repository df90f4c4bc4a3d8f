#include "node/service/caught_up.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>
#include <variant>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "gossip/marks/level.h"

namespace slipstream::node {
namespace {

// A client should soon try another node, and slipctl bears two seconds of silence.
constexpr absl::Duration kDebtWaitMax = absl::Seconds(1);

// Ends with the first voters whose marks this node covers. So one whose writes it cannot get, as
// they are dated in the future, holds nothing up. Shared by its calls, which may outlast its end.
// Thread-safe.
class MarksPoll {
 public:
  MarksPoll(Consistency* consistency, size_t needed_count, const Voters& voters, Then then)
      : consistency_(*consistency),
        then_(std::move(then)),
        marks_(consistency->given()),
        needed_count_(needed_count),
        spare_count_(voters.peers.size() - needed_count) {}

  // Takes the marks of one voter once they are covered, or why it does not count.
  void Take(const absl::StatusOr<gossip::Token>& marks) ABSL_LOCKS_EXCLUDED(mutex_) {
    {
      absl::MutexLock lock(&mutex_);
      if (is_over_) return;
      if (marks.ok()) marks_.Add(*marks);
      is_over_ = marks.ok() ? --needed_count_ == 0 : spare_count_-- == 0;
      if (!is_over_) return;
      consistency_.SetToken(marks_);
    }
    Then then = std::move(then_);
    marks.ok() ? consistency_.WhenMet(std::move(then)) : then(marks.status());
  }

  bool is_over() ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::MutexLock lock(&mutex_);
    return is_over_;
  }

 private:
  Consistency& consistency_;
  Then then_;
  absl::Mutex mutex_;
  gossip::Token marks_ ABSL_GUARDED_BY(mutex_);
  size_t needed_count_ ABSL_GUARDED_BY(mutex_);
  size_t spare_count_ ABSL_GUARDED_BY(mutex_);
  bool is_over_ ABSL_GUARDED_BY(mutex_) = false;
};

absl::Status TooFewVotersError() {
  return base::WithReason(absl::UnavailableError("too few voters have told their marks"),
                          gossip::kReasonLevelUnreachable);
}

void PollMarks(Consistency& consistency, Then then) {
  const Service service = consistency.service();  // The call may end before the last peer is asked.
  const std::shared_ptr<const ClusterView> view = service.replica->view();
  if (const absl::Status& refusal = view->Check(consistency.level()); !refusal.ok()) {
    return then(refusal);
  }
  const Voters& voters = view->voters;
  const size_t needed_count =
      gossip::MembersNeeded(consistency.level(), voters.member_count) - (voters.has_self ? 1 : 0);
  if (needed_count == 0) return then(absl::OkStatus());
  const absl::Duration timeout =
      gossip::TimeoutOver(view->round_trip_max, service.replica->options().call_timeout);
  const absl::Duration patience = consistency.Patience();
  const absl::Time began_at = service.host->Now();
  const auto poll =
      std::make_shared<MarksPoll>(&consistency, needed_count, voters, std::move(then));
  for (const auto& [endpoint, actor] : voters.peers) {
    const auto take = [=, actor = actor,
                       epoch = voters.scope.epoch](const absl::StatusOr<PeerResponse>& response) {
      if (!response.ok()) return poll->Take(TooFewVotersError());
      const gossip::Heartbeat& told = std::get<AskStandingResponse>(*response).heartbeat;
      const bool counts = told.votes && told.actor == actor && told.progress.epoch == epoch;
      if (!counts) return poll->Take(TooFewVotersError());
      if (poll->is_over()) return;
      if (service.replica->Admits(told.heads, gossip::Level::kOne)) return poll->Take(told.heads);
      const absl::Duration spent = service.host->Now() - began_at;
      service.Await({.token = told.heads,
                     .timeout = patience - std::clamp(spent, absl::ZeroDuration(), patience),
                     .done = [poll, marks = told.heads](const absl::Status& covered, auto) {
                       covered.ok() ? poll->Take(marks) : poll->Take(covered);
                     }});
    };
    service.host->CallPeer({.endpoint = endpoint,
                            .request = AskStandingRequest(),
                            .timeout = timeout,
                            .scope = voters.scope},
                           take);
  }
}

// Runs `then` with OK, whether or not the debt is paid by then.
void AwaitDebt(const Consistency& consistency, Then then) {
  const Service& service = consistency.service();
  const gossip::DebtKind debt = service.replica->DebtAt(service.host->Now());
  if (!IsBehind(debt) || consistency.behind() == Behind::kAllowed) return then(absl::OkStatus());
  gossip::Wait payment{.timeout = std::min(consistency.Patience() / 2, kDebtWaitMax),
                       .debt_max = gossip::DebtKind::kSoft,
                       .done = [then = std::move(then)](const absl::Status&, auto) mutable {
                         then(absl::OkStatus());
                       }};
  if (debt != gossip::DebtKind::kUnknown) return service.Await(std::move(payment));
  // A node that finds nobody serves, so the call must not end before that is known.
  auto go_on = [&consistency, payment = std::move(payment)](const absl::Status&, auto) mutable {
    payment.timeout = std::min(payment.timeout, consistency.Patience() / 2);
    consistency.service().Await(std::move(payment));
  };
  service.Await(
      {.timeout = consistency.Patience(), .needs_known_debt = true, .done = std::move(go_on)});
}

}  // namespace

void WhenCaughtUp(Consistency& consistency, Then then) {
  Then await_debt = [&consistency, then = std::move(then)](const absl::Status& status) mutable {
    status.ok() ? AwaitDebt(consistency, std::move(then)) : then(status);
  };
  if (consistency.level() == gossip::Level::kOne) return consistency.WhenMet(std::move(await_debt));
  consistency.WhenMet(
      [&consistency, then = std::move(await_debt)](const absl::Status& met) mutable {
        met.ok() ? PollMarks(consistency, std::move(then)) : then(met);
      });
}

}  // namespace slipstream::node
