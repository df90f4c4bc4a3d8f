#include "node/replica/member_changer.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "gossip/marks/waits.h"
#include "gossip/members/change.h"
#include "gossip/members/epoch.h"
#include "gossip/members/order.h"
#include "gossip/members/steward.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"
#include "node/replica/replica_types.h"
#include "storage/engine.h"

namespace slipstream::node {
namespace {

constexpr absl::Duration kPauseMin = absl::Milliseconds(20);
// So long a request waits for what is likely to pass: for a node that has just been started, or for
// the members to get ready in the last epoch.
constexpr absl::Duration kPatience = absl::Seconds(3);
constexpr size_t kApplicationsMax = 64;
// So many intervals an application counts; and so many it waits if a seat has its address, as the
// node may turn out to be the one that answers there.
constexpr int kApplicationIntervals = 3;

// Returns how long a node is left alone with a proposal. Its two phases take a round trip each, and
// so does the news before and after them.
absl::Duration TurnTime(const ProtocolState& state) {
  constexpr int kRoundTrips = 6;
  return state.interval() / 2 + kRoundTrips * state.view.Get()->round_trip_max;
}

absl::Status NotFounded() {
  return absl::FailedPreconditionError(
      "the cluster has no epoch yet, so --peers alone says who its members are; it gets one when "
      "all of them have the same --peers and reach each other");
}

absl::Status WithSomeReason(const absl::Status& error) {
  if (!base::ReasonOf(error).empty()) return error;
  if (absl::IsNotFound(error)) return base::WithReason(error, gossip::kReasonMemberUnknown);
  return base::WithReason(error, absl::IsDeadlineExceeded(error) ? gossip::kReasonChangePending
                                                                 : gossip::kReasonChangeRefused);
}

}  // namespace

void MemberChanger::Request(MemberChange change) {
  absl::MutexLock lock(&mutex_);
  requested_.push_back(std::move(change));
  state_.is_tick_due = true;
}

void MemberChanger::Tick(absl::Time now) {
  absl::MutexLock lock(&mutex_);
  for (MemberChange& change : std::exchange(requested_, {})) {
    pending_.push_back({.change = std::move(change), .since = now});
    state_.has_changed = true;
  }
}

void MemberChanger::OnApplied(gossip::Candidate applicant, absl::Time now) {
  const gossip::NodeId node_id = applicant.summary.node_id;
  if (node_id == 0 ||
      (applications_.size() == kApplicationsMax && !applications_.contains(node_id)))
    return;
  Application& application =
      applications_.try_emplace(node_id, Application{.first_at = now}).first->second;
  application.applicant = std::move(applicant);
  application.last_at = now;
}

gossip::Outlook MemberChanger::MakeOutlook(absl::Time now) const {
  gossip::Outlook outlook = state_.outlook();
  for (const auto& [node_id, application] : applications_) {
    const gossip::Member* const there = state_.members().At(application.applicant.endpoint);
    const bool may_be_seated =
        state_.members().FindReachable(node_id) != nullptr ||
        (there != nullptr && there->seat != 0 &&
         now < application.first_at + kApplicationIntervals * state_.interval());
    // The seat may just have been made for another machine of the same image.
    const gossip::Seat* const inherited = gossip::FindInheritance(application.applicant, outlook);
    const bool is_early =
        inherited != nullptr && contacts_.Absence(inherited->id, now) <
                                    kPatience + kApplicationIntervals * state_.gossiper.cycle();
    if (!may_be_seated && !is_early) outlook.applicants.push_back(application.applicant);
  }
  outlook.wants_epoch = (state_.store.floors().wants_floor() && !state_.newcomers.any()) ||
                        (!pending_.empty() && pending_.front().plan.has_value());
  outlook.wants_to_lead = state_.wants_to_lead;
  return outlook;
}

void MemberChanger::Review(absl::Time now) {
  next_review_ = absl::InfiniteFuture();
  std::erase_if(applications_, [&](const auto& each) {
    return state_.epoch.SeatOf(each.first) != nullptr ||
           now > each.second.last_at + kPatience + kApplicationIntervals * state_.gossiper.cycle();
  });
  if (tried_in_ != state_.epoch.number) {
    tried_in_ = state_.epoch.number;
    due_since_ = accepted_since_ = absl::nullopt;
    not_before_ = absl::InfinitePast();
    pause_ = absl::ZeroDuration();
  }
  if (!pending_.empty()) {
    if (absl::optional<absl::StatusOr<gossip::ChangePlan>> outcome = Serve(pending_.front(), now)) {
      if (!outcome->ok()) *outcome = WithSomeReason(outcome->status());
      answers_.push_back([done = std::move(pending_.front().change.done),
                          outcome = *std::move(outcome)]() mutable { done(std::move(outcome)); });
      pending_.pop_front();
      contacts_.SetProbe("");
      state_.has_changed = true;
    }
    ReviewBy(now + kPauseMin);
  }
  if (epochs_.is_proposing() || state_.has_changed) return;

  const gossip::Outlook outlook = MakeOutlook(now);
  absl::optional<gossip::Epoch> due = FindDue(outlook, now);
  if (!due.has_value()) return due_since_.reset();
  if (!due_since_.has_value()) due_since_ = now;
  const absl::Time turn =
      std::max(not_before_, *due_since_ + gossip::RankOf(outlook) * TurnTime(state_));
  now < turn ? ReviewBy(turn) : Propose(*std::move(due), now);
}

absl::optional<gossip::Epoch> MemberChanger::FindDue(const gossip::Outlook& outlook,
                                                     absl::Time now) {
  if (!TakesPart(state_.phase) || state_.own_endpoint.empty()) return absl::nullopt;
  // Drawn only if it is needed, as this is asked often.
  if (absl::optional<gossip::Epoch> due = gossip::DueEpoch(outlook, /*cluster_id=*/1)) {
    if (due->number == 1) due->cluster_id = DrawId();
    return due;
  }
  // Else it would be chosen with the next change, whenever that comes.
  if (!state_.own.is_ready || !state_.store.members().has_accepted()) return absl::nullopt;
  if (!accepted_since_.has_value()) accepted_since_ = now;
  if (now < *accepted_since_ + 2 * TurnTime(state_)) return absl::nullopt;
  return state_.store.members().saved()->promise.accepted;
}

void MemberChanger::Propose(gossip::Epoch next, absl::Time now) {
  pause_ = std::clamp(2 * pause_, kPauseMin, std::max(kPauseMin, 2 * state_.interval()));
  not_before_ = now + pause_ * (1 + state_.rng.Fraction());
  due_since_.reset();  // Those before this node have their turns again.
  epochs_.Propose(Tagged(std::move(next)), now);
}

gossip::Epoch MemberChanger::Tagged(gossip::Epoch next) {
  return gossip::Tagged(state_.epoch, std::move(next), DrawId(),
                        gossip::SettledOf(state_.outlook()));
}

absl::StatusOr<gossip::ChangePlan> MemberChanger::StartOver(const MemberChange& change) {
  const bool has_others = !state_.members().others().empty() || state_.book.NamesOthers() ||
                          state_.newcomers.any() || !TakesPart(state_.phase);
  if (!has_others) {
    return absl::FailedPreconditionError(
        "this node knows no other that could fill it; give it --join, and restart it first");
  }
  if (!change.is_dry_run && !seating_.Reopen(Reopening::kStartOver)) {
    return absl::UnavailableError(
        "the file `members` cannot be written; `slipctl status` says why");
  }
  return gossip::ChangePlan{
      .before = state_.epoch, .after = state_.epoch, .ready = state_.outlook().Ready()};
}

absl::optional<absl::StatusOr<gossip::ChangePlan>> MemberChanger::Serve(Pending& pending,
                                                                        absl::Time now) {
  const MemberChange& change = pending.change;
  if (change.order.kind == gossip::Order::Kind::kStartOver) return StartOver(change);
  if (pending.plan.has_value() && gossip::HasTakenEffect(*pending.plan, state_.epoch)) {
    pending.plan->after = state_.epoch;
    return *pending.plan;
  }
  if (now >= pending.since + change.timeout) {
    return absl::DeadlineExceededError(
        pending.plan.has_value()
            ? "the voters have not agreed in time; the change may still take effect"
            : "other changes took all the time");
  }
  if (HasLeft(state_.phase)) return seating_.refusal();
  const bool is_patient = now < pending.since + std::min(kPatience, change.timeout / 2);
  if (!change.order.endpoint.empty() && contacts_.SetProbe(change.order.endpoint))
    state_.has_changed = true;

  const gossip::Outlook outlook = MakeOutlook(now);
  const bool is_alone = state_.phase == gossip::Phase::kAlone;
  absl::StatusOr<gossip::ChangePlan> plan = state_.epoch.number == 0 && !is_alone
                                                ? NotFounded()
                                                : gossip::Plan(change.order, outlook, DrawId());
  if (!plan.ok()) {
    // A name is not likely to come, and after a proposal the outcome is no longer a refusal.
    const bool waits = pending.plan.has_value() || (is_patient && !absl::IsNotFound(plan.status()));
    if (!waits) return plan;
    if (const gossip::Member* const member = state_.members().At(change.order.endpoint))
      state_.gossiper.HurryExchange(*member, now);
    return absl::nullopt;
  }
  // A majority may be back in a moment.
  if (plan->after.is_forced && plan->after != plan->before && is_patient) return absl::nullopt;
  if (change.is_dry_run || plan->after == plan->before) return plan;

  pending.plan = *plan;
  if (state_.epoch.number == 0 || epochs_.is_proposing() || now < not_before_) return absl::nullopt;
  plan->after.is_forced ? epochs_.Announce(Tagged(plan->after), now) : Propose(plan->after, now);
  return absl::nullopt;
}

void MemberChanger::MoveTo(gossip::Answers& answers) {
  for (auto& answer : std::exchange(answers_, {})) answers.push_back(std::move(answer));
}

}  // namespace slipstream::node
