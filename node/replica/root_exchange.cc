#include "node/replica/root_exchange.h"

#include <algorithm>
#include <memory>

#include "absl/status/status.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/clock_check.h"
#include "gossip/contact.h"
#include "gossip/marks/token.h"
#include "gossip/peer_table.h"
#include "node/record/record_groups.h"

namespace slipstream::node {
namespace {

// The time an exchange may take at least, however short the interval.
constexpr absl::Duration kTimeoutMin = absl::Seconds(1);

// A node is busy if so many keys change in such a time.
constexpr uint64_t kBusyChanges = 500;
constexpr absl::Duration kLoadPeriod = absl::Milliseconds(250);
// It stays so for this long, as a period with few changes may be only a stall.
constexpr absl::Duration kBusyAfterwards = absl::Seconds(1);

}  // namespace

void RootExchange::Tick(absl::Time now) {
  std::map<gossip::NodeId, ExchangeRootsRequest> heard;
  absl::Duration interval;
  {
    absl::MutexLock lock(&mutex_);
    heard.swap(heard_);
    interval = std::exchange(next_interval_, absl::nullopt).value_or(state_.interval());
  }
  if (interval != state_.interval()) state_.gossiper.SetInterval(interval, now);
  if (heard.empty() && now < next_tick()) return;
  NoteLoad(now);
  NodeSummary own = DescribeForGossip().responder;
  for (const auto& [node_id, request] : heard) OnHeard(request, own, now);
  own.repairs_with = state_.gossiper.RepairsWith();
  for (const std::string& endpoint : state_.gossiper.Tick(now)) {
    Send(*state_.members().At(endpoint), own, now);
  }
  state_.has_changed = true;
}

absl::Time RootExchange::next_tick() const {
  return std::min(state_.gossiper.next_tick(), state_.newcomers.next_tick());
}

void RootExchange::OnMembersChanged() {
  std::erase_if(conversations_, [this](const auto& each) {
    if (state_.members().At(each.first) != nullptr) return false;
    state_.clock.Change([&each](gossip::ClockStanding& clock) { clock.Forget(each.first); });
    return true;
  });
  for (const gossip::Member& member : state_.members().all()) {
    conversations_.try_emplace(member.endpoint, &state_.calls);
  }
  std::erase_if(state_.outsiders, [this](const auto& each) {
    const gossip::Member* const member = state_.members().At(each.first);
    return member == nullptr || member->state == gossip::PeerState::kUnreachable ||
           state_.peer_marks.Find(*member) != nullptr;
  });
}

void RootExchange::FollowClock(absl::Time now) {
  const uint64_t era = state_.clock.era();
  if (std::exchange(clock_era_, era) == era) return;
  HurryReachable(now);
  state_.has_changed = true;
}

void RootExchange::HurryReachable(absl::Time now) {
  for (const gossip::Member* const member : state_.members().others()) {
    if (member->is_reachable()) state_.gossiper.HurryExchange(*member, now);
  }
}

void RootExchange::CompareClocks(const std::string& endpoint,
                                 const Reply<ExchangeRootsResponse>& reply, uint64_t clock_era,
                                 absl::Duration took) {
  const NodeSummary& theirs = reply.response->responder;
  if (theirs.clock_ms == 0) return;
  const absl::Duration skew_max = state_.options.clock_skew_max;
  const gossip::ClockStanding::Comparison comparison{
      .ahead = gossip::ClockDifference(absl::FromUnixMillis(static_cast<int64_t>(theirs.clock_ms)),
                                       reply.at.wall, took),
      .has_future_version = base::TimeFromHlc(theirs.hlc) > reply.at.wall + skew_max,
      .is_trusted = theirs.trusts_clock};
  const absl::Duration before = state_.clock.AheadOf(endpoint).value_or(comparison.ahead);
  state_.clock.Change(
      [&](gossip::ClockStanding& clock) { clock.OnCompared(endpoint, clock_era, comparison); });
  // Only a majority tells whose clock has moved, and among many members its turns come slowly.
  if (state_.gossiper.turn_count() > 1 &&
      absl::AbsDuration(comparison.ahead - before) >= skew_max / 2) {
    HurryReachable(reply.at.now);
  }
}

void RootExchange::OnHeard(const ExchangeRootsRequest& request, const NodeSummary& own,
                           absl::Time now) {
  const gossip::NodeId node_id = request.sender.node_id;
  if (node_id == own.node_id) return;
  listeners_.repairer->Take(state_.gossiper.OnHeard(request.sender, own, now), node_id, now);
  // Gossip knows no endpoint of a caller, so a node with a new id would have to wait for its turn.
  const gossip::Member* const there = state_.members().At(request.sender_endpoint);
  if (there != nullptr && state_.members().Find(node_id) == nullptr &&
      state_.gossiper.turn_count() > 1) {
    state_.gossiper.HurryExchange(*there, now);
  }
  if (state_.peer_marks.Find(node_id) == nullptr && !state_.newcomers.Counts(node_id)) {
    state_.last_meeting = now;
  }
  state_.book.OnCalled(node_id, {request.sender_endpoint, request.is_unreached});
  if (request.application.has_value()) {
    // It is about to be added, so the operator need not hear of it.
    return listeners_.changer->OnApplied(
        {request.sender_endpoint, request.sender, *request.application}, now);
  }
  if (state_.epoch.SeatOf(node_id) != nullptr) return;
  state_.newcomers.OnCalled(
      {.node_id = node_id, .name = request.sender.name, .endpoint = request.sender_endpoint},
      request.interval, now);
}

void RootExchange::Send(const gossip::Member& member, const NodeSummary& own, absl::Time now) {
  const absl::Duration work =
      IsLoaded(member, own) ? state_.options.call_timeout : UsualTimeout(member);
  conversations_.at(member.endpoint)
      .Call(RouteTo(member, work, state_.store.ExposedLsn()),
            ExchangeRootsRequest{
                .sender = own,
                .sender_endpoint = OwnEndpoint(),
                .interval = state_.gossiper.cycle(),
                .application =
                    state_.own.is_applying ? absl::make_optional(state_.own) : absl::nullopt,
                .is_unreached = listeners_.contacts->HasBackChannel(member.endpoint)},
            [this, endpoint = member.endpoint, now,
             clock_era = state_.clock.era()](const Reply<ExchangeRootsResponse>& reply) {
              const gossip::Member& called = *state_.members().At(endpoint);
              const absl::Duration took = reply.at.now - now;
              if (reply.response.ok()) CompareClocks(endpoint, reply, clock_era, took);
              reply.response.ok() ? OnAnswered(called, reply) : OnFailed(called, reply, took);
            });
}

void RootExchange::OnAnswered(const gossip::Member& member,
                              const Reply<ExchangeRootsResponse>& reply) {
  const ExchangeRootsResponse& theirs = *reply.response;
  const ExchangeRootsResponse own = DescribeForGossip();
  state_.gossiper.OnExchanged(member.endpoint, theirs.responder, own.responder, reply.at.now);
  listeners_.on_members_changed();
  const gossip::EpochProgress& progress = theirs.heartbeat.progress;
  state_.outsiders.erase(member.endpoint);
  const bool is_other_machine = member.state == gossip::PeerState::kConflict &&
                                state_.epoch.SeatOf(member.node_id()) == nullptr &&
                                !MayBeSameMachine(theirs.responder.machine, member.machine);
  if (member.state == gossip::PeerState::kForeign || is_other_machine ||
      (member.is_reachable() && member.role == gossip::MemberRole::kOutsider)) {
    state_.outsiders[member.endpoint] = {member.endpoint, theirs.responder, progress};
    // A node that is only looked at, for an operator who may add it, gives this one no epoch.
    const bool is_probe =
        (member.seat == 0 || is_other_machine) && !state_.book.IsNamed(member.endpoint);
    if (!is_probe) listeners_.epochs->OnTold(member, progress);
    return;
  }
  if (!member.is_reachable()) return;
  listeners_.heartbeats->OnHeartbeat(member.node_id(), reply.call_id, theirs.heartbeat, reply.at);
  listeners_.repairer->OnExchanged(own, theirs, reply.at.now);
}

void RootExchange::OnFailed(const gossip::Member& member, const Reply<ExchangeRootsResponse>& reply,
                            absl::Duration took) {
  const absl::Status& error = reply.response.status();
  if (absl::IsDeadlineExceeded(error) && took >= UsualTimeout(member) &&
      took < state_.options.call_timeout) {
    // The load may have begun after the call.
    const NodeSummary own = DescribeForGossip().responder;
    if (IsLoaded(member, own)) return Send(member, own, reply.at.now);
  }
  state_.clock.Change([&](gossip::ClockStanding& clock) {
    clock.Forget(member.endpoint);
    if (absl::IsDeadlineExceeded(error)) clock.OnSilence();
  });
  state_.gossiper.OnExchangeFailed(member.endpoint, error);
  if (state_.debt.OnSilence(member.node_id(), reply.call_id))
    state_.gossiper.HurryExchange(member, reply.at.now);
  listeners_.on_members_changed();
}

// An unreachable peer is to be found again soon after it is back, so an exchange does not wait for
// its answer much longer than until the next is due. A leader that hangs holds clients up, and gets
// no more time among many members than among few.
absl::Duration RootExchange::UsualTimeout(const gossip::Member& member) const {
  const bool leads = member.is_reachable() && member.node_id() == state_.epoch.leader.node_id;
  const absl::Duration pause = leads ? state_.interval() : state_.gossiper.cycle();
  return std::min(state_.options.call_timeout, std::max(2 * pause, kTimeoutMin));
}

// Under load a peer answers when the records that it has taken are on disk. To count it out for
// that would fail writes at a level just because there are many.
bool RootExchange::IsLoaded(const gossip::Member& member, const NodeSummary& own) const {
  if (!member.is_reachable()) return false;
  if (state_.store.tree().mark_count() >= busy_change_count_ ||
      listeners_.pusher->CountUnderWay(member.node_id()) >= kBusyChanges)
    return true;
  if (!own.settling && !member.summary->settling) return false;
  // With its keys on disk a node may be settling for as long as anybody writes, and yet be idle.
  const gossip::PeerMarks::Peer* const peer = state_.peer_marks.Find(member);
  return peer == nullptr || peer->heartbeat.is_catching_up || listeners_.repairer->is_catching_up();
}

void RootExchange::NoteLoad(absl::Time now) {
  if (now - load_noted_at_ < kLoadPeriod) return;
  const uint64_t count = state_.store.tree().mark_count();
  const uint64_t count_before = std::exchange(noted_change_count_, count);
  const double periods = absl::FDivDuration(now - std::exchange(load_noted_at_, now), kLoadPeriod);
  const bool was_busy = static_cast<double>(count - count_before) >= periods * kBusyChanges;
  if (was_busy) busy_until_ = now + kBusyAfterwards;
  busy_change_count_ = now < busy_until_ ? 0 : count + 4 * kBusyChanges;
}

const std::string& RootExchange::OwnEndpoint() const {
  for (const gossip::Member& member : state_.members().all()) {
    if (member.state == gossip::PeerState::kSelf) return member.endpoint;
  }
  return listen_endpoint_;
}

ExchangeRootsResponse RootExchange::DescribeForGossip() const {
  RootKeeper::Published published;
  ExchangeRootsResponse own = Describe([&] {
    published = state_.store.roots().published();
    return published.root;
  });
  // The root may lack what the heads cover. As for a write in progress, that is no cause to audit.
  if (gossip::Heartbeat& heartbeat = own.heartbeat; !published.is_current)
    heartbeat.ahead.Add(base::Version{heartbeat.heads.Of(heartbeat.actor) + 1, heartbeat.actor});
  return own;
}

ExchangeRootsResponse RootExchange::DescribeForClient(const RootKeeper::Work& effort) const {
  ExchangeRootsResponse own = Describe([&] {
    if (effort.entry_count != 0) return state_.store.roots().Settle(effort);
    const RootKeeper::Published published = state_.store.roots().published();
    return published.is_current ? published.root : absl::nullopt;
  });
  // A client waits for what is ahead, so this names no write that may come to nothing. But one
  // that was acknowledged may still wait for a slower one to be released.
  own.heartbeat.ahead = {};
  for (const base::Version& version : state_.store.keeper().Held()) {
    if (!own.heartbeat.heads.Covers(version)) own.heartbeat.ahead.Add(version);
  }
  return own;
}

ExchangeRootsResponse RootExchange::Describe(
    absl::FunctionRef<absl::optional<base::Digest>()> find_root) const {
  gossip::Token heads = state_.store.ledger().heads();
  ExchangeRootsResponse own{.responder = state_.store.Summary(state_.options.name, find_root),
                            .heartbeat = listeners_.heartbeats->Own(std::move(heads))};
  own.responder.machine = state_.options.machine;
  own.responder.redis_rules_crc = state_.options.redis_rules_crc;
  own.responder.stored_form = StoredFormOf(state_.options.storage.compression);
  own.responder.repairs_with = state_.view.Get()->repairs_with;
  return own;
}

ExchangeRootsResponse RootExchange::Answer(const ExchangeRootsRequest& request, absl::Time wall) {
  {
    absl::MutexLock lock(&mutex_);
    const gossip::NodeId node_id = request.sender.node_id;
    if (heard_.size() < kCallersMax || heard_.contains(node_id)) heard_[node_id] = request;
  }
  state_.is_tick_due = true;
  // Who asks for a client names no interval.
  const bool is_for_client = request.interval == absl::ZeroDuration();
  // Whoever adds a lone node to a cluster is told how many keys that puts at risk.
  if (!is_for_client && !state_.view.Get()->writers.contains(request.sender.node_id))
    state_.store.roots().Settle(RootKeeper::kLittle);
  // A caller without a root has nothing to compare one with, and is in a hurry for the marks.
  const RootKeeper::Work effort = request.sender.settling ? RootKeeper::Work() : RootKeeper::kBrief;
  ExchangeRootsResponse own = is_for_client ? DescribeForClient(effort) : DescribeForGossip();
  own.responder.clock_ms = static_cast<uint64_t>(std::max<int64_t>(absl::ToUnixMillis(wall), 0));
  own.responder.trusts_clock = state_.clock.is_trusted();
  return own;
}

void RootExchange::SetInterval(absl::Duration interval) {
  absl::MutexLock lock(&mutex_);
  next_interval_ = interval;
  state_.is_tick_due = true;
}

}  // namespace slipstream::node
