#include "node/replica/repair.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/marks/features.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/marks/token.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"
#include "node/replica/calls.h"
#include "node/replica/peer_answer.h"
#include "node/replica/peer_messages.h"
#include "node/replica/protocol_state.h"
#include "node/replica/replica_types.h"
#include "node/store/replica_store.h"
#include "node/store/scope.h"
#include "storage/engine.h"

namespace slipstream::node {
namespace {

// With each late answer a request gets smaller; it is of one thing after four.
constexpr int kLateAnswersMax = 8;
// The peer should work on a page of its list for this part of a call's time-out.
constexpr int kPagesPerTimeout = 8;
// And on a step of a descent, at most.
constexpr int kStepsPerTimeout = 3;
// Other work gets this part of an interval between two steps of settling the tree.
constexpr int kSettlingStepsPerInterval = 64;
// Fewer steps would take a burst of writes for a load that the tree cannot gain on.
constexpr int kSettlingStepsPerLook = 10;
// How often a catch-up that waits for pushes looks whether they have come.
constexpr int kLooksForPushesPerInterval = 50;
// A descent also finds all that the peer lacks, of which the sample knows nothing. So it is given
// up when it has cost so many times what the list would.
constexpr double kDescentBudgetPerList = 2;
constexpr double kDescentBudgetMin = 16 << 10;

constexpr absl::string_view kQuarantine = "the peer has keys in quarantine";

// A node with more keys is taken to have one at or below the floor.
constexpr size_t kLookedAtMax = 1 << 16;
// A bulk copy also brings what the node has, so the peer must have so many times as much.
constexpr uint64_t kBulkCopyFactor = 8;
// The peer reads one page while this node applies another.
constexpr size_t kCopyCallsMax = 2;
// A source that stays in another epoch, or under another floor, is given up after some seconds.
constexpr int kCopyRefusalsMax = 200;

Scope ScopeFor(const ProtocolState& state, gossip::NodeId node_id, Repair::Purpose purpose) {
  using Purpose = Repair::Purpose;
  const gossip::PeerMarks::Peer* const peer = state.peer_marks.Find(node_id);
  // A version without epochs cannot tell that it is stale.
  const bool is_vouched_for = peer != nullptr && KnowsEpochs(peer->heartbeat.progress);
  const bool has_floor = state.epoch.number != 0 && state.own.floor.hlc != 0;
  if (purpose == Purpose::kCatchUp || purpose == Purpose::kHealing || !is_vouched_for || !has_floor)
    return state.scope();
  Scope scope = state.FillScope();
  scope.pools = purpose == Purpose::kPooling;
  return scope;
}

PeerAnswerLimits LimitsIn(const Scope& scope, const ReplicaOptions& options) {
  PeerAnswerLimits limits = LimitsOf(options);
  limits.scope = scope;
  return limits;
}

bool IsCopying(const ProtocolState& state) {
  return state.bulk_copy.source != 0 && !state.bulk_copy.is_over;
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
  return IsCopying(state);
}

// Whether `store` may have a key that a full repair would discard. A new node has none.
bool MayHaveOldKeys(ReplicaStore& store, base::Hlc floor) {
  size_t count = 0;
  bool may_have = false;
  store.VisitEntries(base::RangeOf({}), storage::Engine::kVisitLookEntriesMax,
                     [&](const storage::Entry& entry) {
                       may_have = ++count > kLookedAtMax || entry.version.hlc <= floor;
                       return !may_have;
                     });
  return may_have;
}

}  // namespace

bool IsBulkCopyDue(const ProtocolState& state, gossip::NodeId node_id) {
  if (state.bulk_copy.source != 0) return IsCopying(state);
  const uint64_t key_count = state.members().Find(node_id)->summary->key_count;
  return key_count >= state.options.bulk_copy_keys_min &&
         key_count / kBulkCopyFactor >= state.store.engine().appended_lsn();
}

Repair::Repair(ProtocolState* state, gossip::NodeId node_id, Purpose purpose, absl::Time now,
               absl::optional<ListEstimate> sampled)
    : state_(*state),
      node_id_(node_id),
      purpose_(purpose),
      began_at_(now),
      scope_(ScopeFor(*state, node_id, purpose)),
      // A bulk copy that began under an earlier floor may bring keys that were collected since.
      must_descend_(purpose == Purpose::kAudit ||
                    (purpose == Purpose::kFull &&
                     (IsCopying(*state) || MayHaveOldKeys(state->store, *scope_.floor)))),
      conversation_(&state->calls),
      view_(&state->store),
      fetcher_(&state->store, LimitsIn(scope_, state->options)),
      hand_over_(&state->store, state->options.message_bytes_max) {
  error_ = state_.store.members().EndPristine();
  // Those that the peer still has are inherited again at the end.
  if (purpose == Purpose::kFull) {
    error_.Update(state_.store.quarantine().Release(*scope_.floor));
    damaged_ = state_.store.quarantine().last()->keys;
  }
  const gossip::PeerMarks::Peer* const peer = state_.peer_marks.Find(node_id);
  if (peer == nullptr) return;
  // Most audits find the marks equal: then a list would cost the peer a search, and give none.
  if (purpose == Purpose::kAudit && state_.store.ledger().Covers(peer->heartbeat.heads)) return;
  ListerOptions options{.peer_actor = peer->heartbeat.actor,
                        .sample_count = state_.options.sample_count,
                        .page_time = state_.options.call_timeout / kPagesPerTimeout +
                                     state_.members().Find(node_id)->round_trip};
  options.is_full = is_of_stale();
  // A stale node that does not descend trusts no mark either.
  const bool lists_all = (is_of_stale() && !must_descend_) || purpose == Purpose::kUniting;
  if (purpose != Purpose::kHealing && !lists_all) options.peer_heads = peer->heartbeat.heads;
  if (JoinBulkCopy(state_, *peer, purpose)) step_ = Step::kCopy;
  const bool lacks_all = state_.store.engine().appended_lsn() == 0 && step_ != Step::kCopy;
  if (lists_all || (purpose == Purpose::kCatchUp && lacks_all)) {
    options.sample_count = 0;
  } else if (purpose == Purpose::kCatchUp) {
    options.sampled = sampled;
  }
  lister_.emplace(&state_.store, std::move(options));
}

void Repair::LimitTo(merkle::AuditParts* parts) {
  SLIP_CHECK(purpose_ == Purpose::kAudit);
  SLIP_CHECK(conversation_.call_count() == 0);
  // The list that closes a descent leaves out what a whole one would have found.
  lister_.reset();
  parts_ = parts;
  BeginDescent(parts_->current());
}

absl::optional<Repair::Outcome> Repair::Advance(const Moment& moment) {
  // Records at or below a floor that has risen since were not taken.
  if (is_of_stale() ? state_.store.floors().heard_hlc() != *scope_.floor
                    : state_.store.floors().is_stale()) {
    error_.Update(ScopeChanged("the floor has risen"));
  }
  if (!error_.ok()) return End(moment.wall);
  if (rests_until_ > moment.now) return absl::nullopt;
  rests_until_.reset();
  while (!is_searching_ && !fetcher_.is_full() && Search(moment.now)) {
  }
  if (!error_.ok()) return End(moment.wall);
  Move(moment.now);
  if (step_ != Step::kDone || conversation_.call_count() > 0) return absl::nullopt;
  return End(moment.wall);
}

bool Repair::Search(absl::Time now) {
  switch (step_) {
    case Step::kCopy:
      if (!Copy()) return false;
      late_count_ = 0;
      step_ = Step::kSample;
      return true;
    case Step::kSample:
      if (AwaitPushes(now)) return false;
      if (lister_.has_value() && lister_->is_sampling()) {
        List(now);
      } else {
        const bool descends = must_descend_ || lister_->PrefersDescent();
        step_ = descends ? Step::kSettle : Step::kList;
      }
      return true;
    case Step::kSettle:
      return Settle(now);
    case Step::kDescend:
      Descend(now);
      return true;
    case Step::kList:
      if (lister_.has_value() && !lister_->is_done()) {
        List(now);
      } else {
        step_ = Step::kDone;
      }
      return true;
    case Step::kDone:
      break;
  }
  return false;
}

// The search finds whatever the copy has not brought, and meets again any error that lasts. So a
// page that fails only ends the copy.
bool Repair::Copy() {
  ProtocolState::BulkCopy& copy = state_.bulk_copy;
  if (state_.peer_marks.Find(copy.source) == nullptr || state_.peer_marks.IsDisputed(copy.source))
    copy.is_over = true;
  const auto on_page = [this, &copy](Reply<FetchRecordsResponse> reply) {
    wire_bytes_ += reply.bytes.request + reply.bytes.response;
    absl::Status status = reply.response.status();
    if (status.ok()) {
      ++round_trip_count_;
      copy.refusal_count = late_count_ = 0;
      if (!reply.response->has_more) copy.is_over = true;
      status = fetcher_.OnCopied(std::move(reply.response->records), reply.at.wall);
    }
    if (IsScopeChange(status) && ++copy.refusal_count < kCopyRefusalsMax)
      return error_.Update(status);
    // A page cannot be asked to be smaller, so only one stall is forgiven.
    const bool has_stalled =
        absl::IsDeadlineExceeded(status) && std::cmp_less_equal(++late_count_, kCopyCallsMax);
    if (!status.ok() && !has_stalled) copy.is_over = true;
  };
  while (!copy.is_over && conversation_.call_count() < kCopyCallsMax) {
    conversation_.Call(state_.BulkRouteTo(copy.source, /*release_lsn=*/0, scope_),
                       FetchRecordsRequest{.key_ids = {}, .copy_id = state_.store.run()}, on_page);
  }
  return conversation_.call_count() == 0;
}

// Under load a peer always holds writes that are on their way here. A search for them would cost
// both nodes a walk over their entries, or the hashing of their trees.
bool Repair::AwaitPushes(absl::Time now) {
  if (purpose_ != Purpose::kCatchUp || !state_.own.is_ready || lister_->held().empty())
    return false;
  if (state_.store.ledger().Covers(lister_->held())) {
    lister_->OnCovered();
    return false;
  }
  if (now >= began_at_ + state_.options.call_timeout ||
      !state_.plan.LeavesToPushes(lister_->held()))
    return false;
  rests_until_ = now + state_.repair_interval() / kLooksForPushesPerInterval;
  return true;
}

void Repair::List(absl::Time now) {
  is_searching_ = true;
  const auto on_page = [this, now](ListChangesResponse page, const Moment& at) -> absl::Status {
    is_searching_ = false;
    SLIP_ASSIGN_OR_RETURN(const std::vector<merkle::EntrySummary> lacking,
                          lister_->OnPage(std::move(page), at.now - now));
    fetcher_.Want(lacking, at.wall);
    return absl::OkStatus();
  };
  // The peer keeps nothing of what a list or a fetch says, so that need not be durable.
  Call(lister_->Next(), /*release_lsn=*/0, on_page, [this] {
    is_searching_ = false;
    lister_->OnLate();
  });
}

// A subtree that is not settled equals nothing, so a descent would go down all of it. The tree is
// given time for as long as it gains on the writes.
bool Repair::Settle(absl::Time now) {
  // After a descent that was cut, the next must not find the same again.
  if (was_descent_cut_ && fetcher_.size() > 0) return false;
  // The rest counts from the end of a step, and only the next call knows that time.
  if (std::exchange(needs_rest_, false)) {
    rests_until_ = now + state_.repair_interval() / kSettlingStepsPerInterval;
    return false;
  }
  if (!state_.store.SettleTree(ReplicaStore::Effort::kSome).has_value()) {
    const uint64_t dirty_count = state_.store.tree().progress().dirty_bucket_count;
    if (++settling_step_count_ % kSettlingStepsPerLook != 0 ||
        dirty_count < std::exchange(dirty_bucket_count_, dirty_count)) {
      needs_rest_ = true;
      rests_until_ = now;
      return false;
    }
  }
  dirty_bucket_count_ = UINT64_MAX;
  BeginDescent({});
  return true;
}

void Repair::BeginDescent(const base::KeyPrefix& top) {
  reconciler_.emplace(&view_, ReconcileLimitsFor(state_.options.message_bytes_max), &state_.rng,
                      top);
  applied_before_descent_ = fetcher_.fetched().applied_count;
  step_ = Step::kDescend;
}

void Repair::Descend(absl::Time now) {
  const bool is_over_budget =
      !must_descend_ &&
      descent_bytes_ > kDescentBudgetMin + kDescentBudgetPerList * lister_->EstimateRestBytes();
  if (reconciler_->done()) return EndDescent();
  if (is_over_budget) {
    reconciler_.reset();
    step_ = Step::kList;
    return;
  }
  is_searching_ = true;
  view_.Refresh();
  const auto on_answer = [this, now](const merkle::ReconcileResponse& response, const Moment& at) {
    is_searching_ = false;
    is_peer_partial_ = is_peer_partial_ || response.is_partial;
    view_.Refresh();
    SLIP_RETURN_IF_ERROR(reconciler_->HandleResponse(response));
    // A peer with a slow disk must not be swamped: it would count as gone before a late answer
    // could teach this repair, and the next would begin as large again.
    const absl::Duration work_time = at.now - now - state_.members().Find(node_id_)->round_trip;
    reconciler_->Pace(absl::FDivDuration(state_.options.call_timeout / kStepsPerTimeout,
                                         std::max(work_time, absl::Nanoseconds(1))));
    return TakeFound(at);
  };
  merkle::ReconcileRequest request = reconciler_->NextRequest();
  Call(std::move(request), state_.store.ExposedLsn(), on_answer, [this] {
    is_searching_ = false;
    reconciler_->HandleNoResponse();
  });
}

absl::Status Repair::TakeFound(const Moment& at) {
  fetcher_.Want(reconciler_->TakeNeeded(), at.wall);
  // In a catch-up the peer has marks, and gets them by a catch-up of its own.
  std::vector<base::KeyId> offered = reconciler_->TakeOffered();
  if (purpose_ == Purpose::kAudit) hand_over_.Offer(offered);
  if (purpose_ != Purpose::kFull) return absl::OkStatus();
  if (is_peer_partial_) {
    const absl::optional<QuarantinedKeys>& theirs = lister_->quarantined();
    if (!theirs.has_value() || theirs->empty()) return absl::DataLossError(kQuarantine);
    // This node may have the last sound copy.
    for (const storage::QuarantinedKey& each : *theirs) std::erase(offered, each.key_id);
  }
  SLIP_ASSIGN_OR_RETURN(const uint64_t count, state_.store.Discard(offered, at.wall, scope_));
  has_discarded_ = has_discarded_ || count > 0;
  return absl::OkStatus();
}

void Repair::EndDescent() {
  // The peer may have an older version of a key that was discarded: only another descent shows it.
  const bool has_discarded = std::exchange(has_discarded_, false);
  was_descent_cut_ = reconciler_->was_cut() || has_discarded;
  reconciler_.reset();
  step_ = Step::kList;
  if (parts_ != nullptr && parts_->Advance()) return BeginDescent(parts_->current());
  if (!lister_.has_value()) return;
  if (!was_descent_cut_ && lister_->takes_descent()) return lister_->OnDescended();
  if (purpose_ == Purpose::kAudit) {
    if (!lister_->is_done()) lister_.reset();  // The whole list is for a catch-up to pay.
  } else if (has_discarded || fetcher_.size() > 0 ||
             fetcher_.fetched().applied_count > applied_before_descent_) {
    step_ = Step::kSettle;
  } else if (purpose_ == Purpose::kFull) {
    error_.Update(absl::UnavailableError("the descent was cut short"));
  }
}

void Repair::Move(absl::Time now) {
  // The list that closes a descent seldom finds more, and a slow search must not hold all up.
  const bool is_urgent = step_ == Step::kDone || (step_ == Step::kSettle && was_descent_cut_) ||
                         (lister_.has_value() && lister_->has_descended()) ||
                         now >= moved_at_ + state_.options.call_timeout;
  if (is_urgent) moved_at_ = now;
  const auto gather = is_urgent ? Gather::kNoMore : Gather::kMore;
  for (FetchBatch batch = fetcher_.Next(gather); !batch.empty(); batch = fetcher_.Next(gather)) {
    // Shared, as one of two functions gets it.
    const auto asked = std::make_shared<FetchBatch>(std::move(batch));
    const auto on_records = [this, asked](FetchRecordsResponse records, const Moment& at) {
      return fetcher_.OnFetched(std::move(*asked), std::move(records), at.wall);
    };
    Call(FetchOf(*asked), /*release_lsn=*/0, on_records,
         [this, asked] { fetcher_.OnLate(*asked); });
  }
  if (absl::optional<PushRecordsRequest> push = hand_over_.Next(gather)) {
    const auto on_pushed = [this](const PushRecordsResponse& response, const Moment&) {
      return hand_over_.OnPushed(response);
    };
    Call(*std::move(push), state_.store.ExposedLsn(), on_pushed, [this] { hand_over_.OnLate(); });
  }
}

template <typename Request, typename OnResponse, typename OnLate>
void Repair::Call(Request request, storage::Lsn release_lsn, OnResponse on_response,
                  OnLate on_late) {
  auto on_reply = [this, on_response, on_late](Reply<ResponseTo<Request>> reply) {
    const uint64_t bytes = reply.bytes.request + reply.bytes.response;
    wire_bytes_ += bytes;
    if constexpr (std::is_same_v<Request, merkle::ReconcileRequest>) descent_bytes_ += bytes;
    absl::Status status = reply.response.status();
    if (status.ok()) {
      ++round_trip_count_;
      late_count_ = 0;
      status = on_response(*std::move(reply.response), reply.at);
    } else if (Forgives(status, reply.at.now)) {
      return on_late();
    }
    if (std::is_same_v<Request, ListChangesRequest> && purpose_ == Purpose::kAudit &&
        !status.ok()) {
      // An audit is the net below the marks, so it goes on without them.
      is_searching_ = false;
      return lister_.reset();
    }
    error_.Update(status);
  };
  conversation_.Call(state_.BulkRouteTo(node_id_, release_lsn, scope_), std::move(request),
                     std::move(on_reply));
}

// A peer that is late is asked for less, one that is gone is not.
bool Repair::Forgives(const absl::Status& error, absl::Time now) {
  if (!absl::IsDeadlineExceeded(error) || ++late_count_ > kLateAnswersMax) return false;
  if (state_.members().FindReachable(node_id_) == nullptr) return false;
  // The peer is still at work on that call. Several nodes that ask again at once keep it late.
  rests_until_ = now + state_.repair_interval() / 2;
  return true;
}

absl::Status Repair::TakeQuarantine(absl::Time wall) {
  const bool is_partial = lister_->is_partial() || is_peer_partial_;
  QuarantinedKeys theirs = lister_->quarantined().value_or(QuarantinedKeys());
  if (is_partial && theirs.empty()) return absl::DataLossError(kQuarantine);
  for (const storage::QuarantinedKey& each : theirs) {
    std::erase_if(damaged_, [&each](const storage::QuarantinedKey& own) {
      return own.key_id == each.key_id;
    });
  }
  SLIP_RETURN_IF_ERROR(state_.store.DiscardDamaged(damaged_, wall, scope_));
  // A node that covers a version and lacks its key has collected a later delete.
  std::erase_if(theirs, [this](const storage::QuarantinedKey& each) {
    return !is_of_stale() && state_.store.ledger().Covers({each.version});
  });
  return state_.store.quarantine().Inherit(theirs);
}

Repair::Outcome Repair::End(absl::Time wall) {
  const Fetched& fetched = fetcher_.fetched();
  Outcome outcome{.error = error_,
                  .was_of_use = fetched.applied_count + hand_over_.handed().applied_count > 0};
  if (!error_.ok()) return outcome;
  outcome.shortfall = fetched.Shortfall();
  outcome.has_moved_all = outcome.shortfall.ok() && !was_descent_cut_ && parts_ == nullptr &&
                          !hand_over_.handed().left_some;
  if (!lister_.has_value()) return outcome;
  if (outcome.shortfall.ok()) outcome.shortfall = TakeQuarantine(wall);
  outcome.has_marks = outcome.shortfall.ok();
  // A stale node's marks say nothing of what the others have forgotten.
  if (!outcome.has_marks || purpose_ == Purpose::kPooling) return outcome;
  if (IsCopying(state_)) state_.bulk_copy.is_over = true;
  gossip::Ledger& ledger = state_.store.ledger();
  // The clock must not be below the stable mark, or an own write might be.
  const base::Hlc stable = std::min(lister_->stable(), state_.store.engine().last_hlc());
  if (state_.epoch.number != 0) ledger.set_stable(std::max(ledger.stable(), stable));
  ledger.Add(lister_->noted());
  if (is_of_stale()) ledger.Raise({*scope_.floor, gossip::kEveryActor});
  outcome.closed = lister_->closed();
  return outcome;
}

absl::optional<ListEstimate> Repair::sampled() const {
  return purpose_ == Purpose::kCatchUp ? lister_->sampled() : absl::nullopt;
}

RepairStats Repair::traffic() const {
  const Fetched& fetched = fetcher_.fetched();
  const HandOver::Handed& handed = hand_over_.handed();
  const uint64_t record_bytes = fetched.record_bytes + handed.record_bytes;
  return {.round_trip_count = round_trip_count_,
          .metadata_bytes = wire_bytes_ - std::min(wire_bytes_, record_bytes),
          .received_record_count = fetched.record_count,
          .received_record_bytes = fetched.record_bytes,
          .sent_record_count = handed.record_count,
          .sent_record_bytes = handed.record_bytes,
          .held_back_record_count = fetched.held_back_count};
}

uint64_t Repair::EstimateUnmoved(uint64_t peer_key_count) const {
  const uint64_t key_count = state_.store.tree().leaf_count();
  uint64_t count = fetcher_.size() + hand_over_.size();
  if (parts_ != nullptr) return count;  // The counts of unsettled trees say nothing.
  // The sample is blind to what marks cover, which is what an audit looks for.
  if (purpose_ != Purpose::kAudit) {
    count += lister_->EstimateUnlisted();
  } else if (reconciler_.has_value()) {
    const auto all = static_cast<double>(std::max(key_count, peer_key_count));
    count += static_cast<uint64_t>(std::ceil(reconciler_->UnseenShare() * all));
  }
  return std::max(count, peer_key_count - std::min(peer_key_count, key_count));
}

}  // namespace slipstream::node
