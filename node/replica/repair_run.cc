#include "node/replica/repair_run.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "base/random.h"
#include "base/version.h"
#include "gossip/marks/audit.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/marks/token.h"
#include "gossip/peer_table.h"
#include "node/replica/replica_types.h"

namespace slipstream::node {
namespace {

// The peer should work on a page of its list for this part of a call's time-out.
constexpr int kPagesPerTimeout = 8;
// A bulk copy also brings what the node has, so the peer must have so many times as much.
constexpr uint64_t kBulkCopyFactor = 8;

Scope ScopeFor(const ProtocolState& state, gossip::NodeId node_id, Repair::Purpose purpose) {
  using Purpose = Repair::Purpose;
  const bool is_present = state.peer_marks.Find(node_id) != nullptr;
  const bool has_floor = state.epoch.number != 0 && state.own.floor.hlc != 0;
  if (purpose == Purpose::kCatchUp || purpose == Purpose::kHealing || !is_present || !has_floor)
    return state.scope();
  Scope scope = state.FillScope();
  scope.pools = purpose == Purpose::kPooling;
  return scope;
}

// Begins the bulk copy if a repair with `peer` calls for it. Returns whether it takes part in that.
bool JoinBulkCopy(ProtocolState& state, const gossip::PeerMarks::Peer& peer,
                  Repair::Purpose purpose) {
  const bool is_current = peer.heartbeat.progress.floor.hlc <= state.store.ledger().stable();
  if (purpose != Repair::Purpose::kFull && (purpose != Repair::Purpose::kCatchUp || !is_current))
    return false;
  const gossip::NodeId node_id = peer.heartbeat.node_id;
  if (state.bulk_copy.source == 0 && IsBulkCopyDue(state, node_id))
    state.bulk_copy.source = node_id;
  return state.bulk_copy.is_under_way();
}

bool HasSourceOfCopy(const ProtocolState& state) {
  const gossip::NodeId source = state.bulk_copy.source;
  return state.peer_marks.Find(source) != nullptr && !state.peer_marks.IsDisputed(source);
}

}  // namespace

bool IsBulkCopyDue(const ProtocolState& state, gossip::NodeId node_id) {
  if (state.bulk_copy.source != 0) return state.bulk_copy.is_under_way();
  const uint64_t key_count = state.members().Find(node_id)->summary->key_count;
  return key_count >= state.options.bulk_copy_keys_min &&
         key_count / kBulkCopyFactor >= state.store.engine().appended_lsn();
}

RepairRun::RepairRun(ProtocolState* state, gossip::NodeId node_id, Repair::Purpose purpose,
                     absl::Time now, Inheritance inheritance)
    : state_(*state),
      node_id_(node_id),
      purpose_(purpose),
      began_at_(now),
      scope_(ScopeFor(*state, node_id, purpose)),
      conversation_(&state->calls) {
  if (purpose == Repair::Purpose::kCatchUp) progress_.sampled = inheritance.sampled;
  Repair::Options options{
      .purpose = purpose,
      .began_at = now,
      .limits = LimitsOf(state_.options),
      .call_timeout = state_.options.call_timeout,
      .interval = state_.repair_interval(),
      .finds_copy_begun = state_.bulk_copy.is_under_way(),
      .parts = std::move(inheritance.parts),
      // A delete that a node has missed must be found before the others forget it.
      .part_share_min = absl::FDivDuration(gossip::Audit::kIntervals * state_.gossiper.cycle(),
                                           state_.options.expired_grace / 2)};
  options.limits.scope = scope_;
  if (const gossip::PeerMarks::Peer* const peer = state_.peer_marks.Find(node_id)) {
    options.list = ListOptionsFor(*peer);
    options.copies = copies_ = JoinBulkCopy(state_, *peer, purpose);
  }
  // Only for salts, which must differ from one repair to the next.
  const base::Random rng(state_.store.run() + static_cast<uint64_t>(absl::ToUnixNanos(now)));
  repair_ = std::make_shared<Repair>(&state_.store, std::move(options), rng, &state_.repair_totals);
}

absl::optional<ListerOptions> RepairRun::ListOptionsFor(const gossip::PeerMarks::Peer& peer) const {
  // Most audits find the marks equal: then a list would cost the peer a search, and give none.
  if (purpose_ == Repair::Purpose::kAudit && state_.store.ledger().Covers(peer.heartbeat.heads))
    return absl::nullopt;
  return ListerOptions{.peer_actor = peer.heartbeat.actor,
                       .peer_heads = peer.heartbeat.heads,
                       .sample_count = state_.options.sample_count,
                       .page_time = state_.options.call_timeout / kPagesPerTimeout +
                                    state_.members().Find(node_id_)->round_trip,
                       .sampled = progress_.sampled};
}

absl::optional<Repair::Outcome> RepairRun::Advance(const Moment& moment) {
  if (is_in_turn_) return absl::nullopt;
  // Records at or below a floor that has risen since were not taken.
  if (Repair::IsOfStale(purpose_) ? state_.store.floors().heard_hlc() != *scope_.floor
                                  : state_.store.floors().is_stale()) {
    return Repair::Outcome{.error = ScopeChanged("the floor has risen"),
                           .was_of_use = progress_.outcome.was_of_use};
  }
  if (progress_.is_over) {
    TakeMarks(progress_.outcome);
    return progress_.outcome;
  }
  for (Repair::PendingCall& call : std::exchange(progress_.calls, {}))
    Send(std::move(call), moment);
  if (!ended_calls_.empty() || moment.now >= progress_.next_turn) BeginTurn(moment);
  return absl::nullopt;
}

void RepairRun::Send(Repair::PendingCall call, const Moment& moment) {
  auto keep = [this, handler = std::move(call.handler)](Reply<PeerResponse> reply) mutable {
    ended_calls_.push_back({std::move(handler), std::move(reply)});
  };
  if (call.is_for_copy && !HasSourceOfCopy(state_))
    return keep({.response = absl::UnavailableError("the source is gone"), .at = moment});
  const gossip::NodeId called = call.is_for_copy ? state_.bulk_copy.source : node_id_;
  conversation_.CallAny(state_.BulkRouteTo(called, call.release_lsn, scope_),
                        std::move(call.request), std::move(keep));
}

void RepairRun::BeginTurn(const Moment& moment) {
  const gossip::Member& member = *state_.members().Find(node_id_);
  Repair::News news{.at = moment,
                    .ended_calls = std::exchange(ended_calls_, {}),
                    .copy = state_.bulk_copy,
                    .is_peer_reachable = member.is_reachable(),
                    .round_trip = member.round_trip,
                    .peer_key_count = member.summary->key_count,
                    .is_ready = state_.own.is_ready};
  if (!progress_.peer_held.empty())
    news.will_be_pushed = state_.plan.LeavesToPushes(progress_.peer_held);
  is_in_turn_ = true;
  conversation_.Offload(
      Task::Lane::kRepair,
      [repair = repair_, news = std::move(news)]() mutable {
        return repair->TakeTurn(std::move(news));
      },
      [this](Repair::Progress progress, const Moment&) { OnTurnEnded(std::move(progress)); });
}

void RepairRun::OnTurnEnded(Repair::Progress progress) {
  is_in_turn_ = false;
  progress_ = std::move(progress);
  if (copies_ && !state_.bulk_copy.is_over) state_.bulk_copy = progress_.copy;
}

void RepairRun::TakeMarks(const Repair::Outcome& outcome) {
  // A stale node's marks say nothing of what the others have forgotten.
  if (!outcome.has_marks || purpose_ == Repair::Purpose::kPooling) return;
  if (state_.bulk_copy.is_under_way()) state_.bulk_copy.is_over = true;
  gossip::Ledger& ledger = state_.store.ledger();
  // The clock must not be below the stable mark, or an own write might be.
  const base::Hlc stable = std::min(outcome.stable, state_.store.engine().last_hlc());
  if (state_.epoch.number != 0) ledger.set_stable(std::max(ledger.stable(), stable));
  ledger.Add(outcome.marks);
  if (Repair::IsOfStale(purpose_)) ledger.Raise({*scope_.floor, gossip::kEveryActor});
}

}  // namespace slipstream::node
