#include "node/replica/debtor.h"

#include <algorithm>
#include <utility>

#include "base/version.h"
#include "gossip/condition.h"
#include "gossip/marks/disk_state.h"
#include "gossip/members/phase.h"
#include "gossip/peer_table.h"
#include "node/replica/read_sources.h"

namespace slipstream::node {
namespace {

// A node counts as cut off when the members that it cannot reach have not called for so long.
constexpr int kQuietCycles = 5;

bool ReachesMajority(const ProtocolState& state) {
  const auto is_present_voter = [&state](const gossip::Member* member) {
    return member->role == gossip::MemberRole::kVoter && state.peer_marks.Find(*member) != nullptr;
  };
  const size_t count = std::ranges::count_if(state.members().others(), is_present_voter);
  return 2 * (count + (state.peer_marks.is_voter() ? 1 : 0)) > state.peer_marks.voter_count();
}

}  // namespace

void Debtor::BeginStep(const Moment& moment) {
  gossip::Debt& debt = state_.debt;
  debt.set_pace(state_.interval(), state_.gossiper.cycle());
  // A machine that was paused with all its clocks has no other sign than the doubt in its clock.
  const uint64_t era = state_.clock.era();
  const bool was_paused = std::exchange(clock_era_, era) != era && state_.clock.is_awaited();
  if (was_paused || moment.now > next_tick_ + kStallMin) {
    debt.OnStall(state_.calls.last_call_id(), moment.now);
    HurryAwaited(moment.now);
  }
  if (unpublished_count_.load() > 0) {
    absl::MutexLock lock(&mutex_);
    for (const gossip::MemberWrites& each : new_debts_)
      debt.Owe(each, state_.calls.last_call_id(), moment.now);
    taken_count_ += std::exchange(new_debts_, {}).size();
    HurryAwaited(moment.now);
  }
  if (has_waited_in_vain_.load() && has_waited_in_vain_.exchange(false)) {
    debt.OnSoftWaitInVain(moment.now);
    state_.has_changed = true;
  }
  if (moment.now >= debt.next_review() || is_holding_ != MayBeMerelyCongested(moment.now))
    state_.has_changed = true;
}

void Debtor::HurryAwaited(absl::Time now) {
  for (const gossip::Member* const member : state_.members().others()) {
    if (state_.debt.Awaits(member->node_id())) state_.gossiper.HurryExchange(*member, now);
  }
  state_.has_changed = true;
}

void Debtor::EndStep(const Moment& moment) {
  if (taken_count_ > 0) unpublished_count_ -= std::exchange(taken_count_, 0);
  const bool has_peers = !state_.members().others().empty();
  next_tick_ = has_peers ? moment.now + state_.interval() : absl::InfiniteFuture();
  awake_until_ms_ =
      has_peers
          ? absl::ToUnixMillis(moment.wall + state_.interval() + kStallMin + absl::Milliseconds(1))
          : INT64_MAX;
}

void Debtor::NoteLapses(absl::Time now) {
  if (ReachesMajority(state_)) {
    lapsed_ = {};
  } else if (state_.debt.kind() == gossip::DebtKind::kHard) {
    for (const gossip::MemberWrites& each : state_.debt.owed()) {
      if (state_.peer_marks.Find(each.node_id) != nullptr) continue;
      lapsed_.Add(each.writes);
      lapsed_at_ = now;
    }
  }
}

bool Debtor::MayBeMerelyCongested(absl::Time now) const {
  return !lapsed_.empty() && !state_.store.ledger().Covers(lapsed_) &&
         now < std::max(lapsed_at_, state_.last_meeting) + kQuietCycles * state_.gossiper.cycle();
}

void Debtor::Review(const Moment& moment) {
  NoteLapses(moment.now);
  is_holding_ = MayBeMerelyCongested(moment.now);
  const absl::Time future = moment.wall + state_.options.clock_skew_max;
  state_.debt.Review({.now = moment.now,
                      .future = base::HlcFromTime(future),
                      .cluster_id = state_.epoch.cluster_id,
                      .epoch = state_.epoch.number});
  for (const gossip::MemberWrites& each : state_.debt.wanted())
    state_.plan.Want(each.node_id, each.writes);
}

void Debtor::Describe(absl::Time now, ClusterView& view) const {
  ReplicaStore& store = state_.store;
  const auto is_orphan = [this](const auto& each) { return !state_.peer_marks.Runs(each.actor); };
  view.may_have_orphans =
      !store.keeper().is_surveyed() || std::ranges::any_of(store.ledger().ahead(), is_orphan);
  if (HasLeft(state_.phase)) return;
  if (state_.own.is_stale) view.debt = gossip::DebtKind::kHard;
  if (state_.members().others().empty() && state_.phase != gossip::Phase::kOutside) return;
  view.is_blank = IsBlank(state_);
  // Keys that the node has brought along are not the cluster's to judge until they are merged.
  if (HasOwnKeys(state_)) return;
  view.debt = is_holding_ ? gossip::DebtKind::kUnknown : state_.debt.kind();
  if (view.debt == gossip::DebtKind::kUnknown) return;
  ReadSources sources = FindReadSources(state_, now);
  if (sources.can_vouch || sources.are_expected || sources.is_founding || state_.own.is_stale) {
    view.debt = gossip::DebtKind::kHard;
  } else if (store.disk().state() == gossip::DiskState::kFull &&
             !view.relieved.Has(gossip::Duty::kTakeClients)) {
    view.debt = gossip::DebtKind::kNone;  // It could never be paid, and no other node would serve.
  }
  if (view.debt != gossip::DebtKind::kNone) view.read_sources = std::move(sources);
}

void Debtor::Publish(const ClusterView& view) {
  may_have_orphans_ = view.may_have_orphans;
  kind_ = view.debt;
  is_blank_ = view.is_blank;
}

gossip::DebtKind Debtor::DebtAt(absl::Time wall) const {
  if (unpublished_count_.load() > 0) return gossip::DebtKind::kUnknown;
  if (const int64_t until_ms = awake_until_ms_.load();
      until_ms != INT64_MAX && wall > absl::FromUnixMillis(until_ms)) {
    // Else the protocol may be waiting for the disk, and the table of conditions has the say.
    const gossip::DiskState disk = state_.store.disk().state();
    if (disk == gossip::DiskState::kSound || disk == gossip::DiskState::kFull)
      return gossip::DebtKind::kUnknown;
  }
  return kind_.load();
}

void Debtor::Owe(gossip::MemberWrites writes) {
  if (state_.store.ledger().Covers(writes.writes)) return;
  absl::MutexLock lock(&mutex_);
  new_debts_.push_back(std::move(writes));
  ++unpublished_count_;
  state_.is_tick_due = true;
}

void Debtor::NoteSoftWaitInVain() {
  has_waited_in_vain_ = true;
  state_.is_tick_due = true;
}

}  // namespace slipstream::node
