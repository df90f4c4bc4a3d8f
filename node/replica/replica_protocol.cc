#include "node/replica/replica_protocol.h"

#include <algorithm>
#include <array>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/version.h"
#include "gossip/clock_check.h"

namespace slipstream::node {
namespace {

// Nodes whose unasked summaries are remembered until the next Tick; more are not members.
constexpr size_t kHeardMax = 256;

// The time an exchange may take at least, however short the interval.
constexpr absl::Duration kExchangeTimeoutMin = absl::Seconds(1);

// From what a push that was late leaves behind to what a node brings that was away for long.
constexpr std::array kDifferenceBounds = {
    absl::Milliseconds(100),  absl::Milliseconds(250), absl::Milliseconds(500), absl::Seconds(1),
    absl::Milliseconds(2500), absl::Seconds(5),        absl::Seconds(10),       absl::Seconds(30),
    absl::Minutes(1),         absl::Minutes(2),        absl::Minutes(5),        absl::Minutes(10),
    absl::Minutes(30),        absl::Hours(1)};

// A node is busy if so many keys change in such a time: each takes a bucket to be hashed.
constexpr uint64_t kBusyChanges = 500;
constexpr absl::Duration kLoadPeriod = absl::Milliseconds(250);

// The kinds of the calls that are not of a session.
constexpr size_t kExchangeRoots = 0;
constexpr size_t kPushRecords = 3;
static_assert(
    std::is_same_v<std::variant_alternative_t<kExchangeRoots, PeerRequest>, ExchangeRootsRequest>);
static_assert(
    std::is_same_v<std::variant_alternative_t<kPushRecords, PeerRequest>, PushRecordsRequest>);

// An unreachable peer is to be found again soon after it is back, so an exchange does not wait for
// its answer much longer than until the next is due.
absl::Duration ExchangeTimeout(absl::Duration call_timeout, absl::Duration gossip_interval) {
  return std::min(call_timeout, std::max(2 * gossip_interval, kExchangeTimeoutMin));
}

// Under load a peer answers after the pushes that it has taken, and after hashing what they have
// changed. To count it out for that would fail writes at a level just because there are many.
bool IsLoaded(gossip::PeerIndex index, const gossip::PeerView& peer, const NodeSummary& own,
              const auto& pending_calls) {
  uint64_t pushed_count = 0;
  for (const auto& [call_id, pending] : pending_calls) {
    if (pending.peer == index) pushed_count += pending.pushed_record_count;
  }
  return peer.state == gossip::PeerState::kReachable &&
         (pushed_count >= kBusyChanges || own.settling || peer.summary->settling);
}

// Whether a call's `error` speaks against the peer being there, rather than against the call.
bool IsOfTransport(const absl::Status& error) {
  return absl::IsUnavailable(error) || absl::IsDeadlineExceeded(error) || absl::IsCancelled(error);
}

}  // namespace

ReplicaProtocol::ReplicaProtocol(ReplicaStore* store, const ReplicaOptions& options,
                                 base::Random* rng)
    : store_(store),
      options_(options),
      rng_(rng),
      gossip_({}, {.interval = options.gossip_interval, .sessions_max = options.sessions_max}, rng),
      difference_durations_(kDifferenceBounds) {
  SetPeers(options.peers, absl::InfinitePast());
}

void ReplicaProtocol::SetPeers(const std::vector<std::string>& endpoints, absl::Time now) {
  const std::vector<absl::optional<PeerIndex>> new_indexes = gossip_.SetPeers(endpoints);
  std::vector<Peer> peers(endpoints.size());
  for (PeerIndex index = 0; index < peers_.size(); ++index) {
    if (new_indexes[index].has_value()) {
      peers[*new_indexes[index]] = std::move(peers_[index]);
    } else {
      DropPeer(index);
    }
  }
  for (auto& [call_id, pending] : pending_) pending.peer = *new_indexes[pending.peer];
  {
    absl::MutexLock lock(&queues_mutex_);
    queues_.clear();
    for (Peer& peer : peers) {
      if (peer.queue == nullptr) {
        peer.queue =
            std::make_unique<PushQueue>(options_.push_queue_bytes_max, options_.message_bytes_max);
      }
      queues_.push_back(peer.queue.get());
    }
  }
  peers_ = std::move(peers);
  marks_.OnPeersChanged(now);
  PublishRepairs();
  PublishMembers(now);
}

void ReplicaProtocol::Tick(absl::Time now, Outbox& outbox) {
  // Cleared before anything is looked at: what comes meanwhile sets it again.
  has_outgoing_.store(false, std::memory_order_release);
  TakeGossipInterval(now);
  const std::map<uint64_t, ExchangeRootsRequest> heard = TakeHeard();
  if (!heard.empty() || next_gossip_tick() <= now) {
    gossip::GossipActions actions;
    NoteLoad(now);
    NodeSummary own = Describe(Purpose::kGossip).responder;
    for (const auto& [node_id, request] : heard) {
      gossip_.OnHeard(request.sender, own, now, actions);
      if (node_id == own.node_id) continue;
      marks_.OnCalled(node_id, request.interval, now);
      newcomers_.OnCalled(
          {.node_id = node_id, .name = request.sender.name, .endpoint = request.sender_endpoint},
          request.interval, now);
    }
    gossip_.Tick(now, actions);
    own.repairs_with = gossip_.RepairsWith();
    for (const PeerIndex peer : actions.exchanges) SendExchange(peer, own, now, outbox);
    ChangeSessions(actions, now, outbox);
    PublishMembers(now);
  }
  for (PeerIndex index = 0; index < peers_.size(); ++index) SendPushes(index, outbox);
  AdvanceMarks(now, outbox);
}

void ReplicaProtocol::OnReply(CallId call_id, absl::StatusOr<PeerResponse> response,
                              const WireBytes& bytes, absl::Time now, Outbox& outbox) {
  const auto found = pending_.find(call_id);
  if (found == pending_.end()) {
    marks_.OnReply(call_id, std::move(response), bytes, now, WallAt(now));
    return AdvanceMarks(now, outbox);
  }
  const PendingCall pending = found->second;
  pending_.erase(found);
  if (response.ok() && response->index() != pending.kind) {
    response = base::WithReason(
        absl::InvalidArgumentError(absl::StrCat("response of kind ", response->index(),
                                                " to a request of kind ", pending.kind)),
        base::kReasonMessageInvalid);
  }
  if (pending.is_of_session) {
    OnSessionReply(pending.peer, response, bytes, now, outbox);
  } else if (pending.kind == kExchangeRoots) {
    OnExchangeReply(call_id, pending, response, now, outbox);
  } else {
    OnPushReply(pending, response, now, outbox);
  }
  AdvanceMarks(now, outbox);
}

void ReplicaProtocol::AdvanceMarks(absl::Time now, Outbox& outbox) {
  for (PeerIndex index = 0; index < peers_.size(); ++index) {
    if (peers_[index].queue->TakeGap()) marks_.OnGap(gossip_.peer(index).endpoint);
  }
  marks_.Advance(now, outbox);
}

void ReplicaProtocol::NoteLoad(absl::Time now) {
  if (now - load_noted_at_ < kLoadPeriod) return;
  const uint64_t count = store_->tree().mark_count();
  const uint64_t count_before = std::exchange(noted_change_count_, count);
  const double periods = absl::FDivDuration(now - std::exchange(load_noted_at_, now), kLoadPeriod);
  const bool was_busy = static_cast<double>(count - count_before) >= periods * kBusyChanges;
  busy_change_count_ = was_busy ? 0 : count + 4 * kBusyChanges;
}

ExchangeRootsResponse ReplicaProtocol::Describe(Purpose purpose) const {
  const bool spares = purpose == Purpose::kGossip &&
                      store_->tree().mark_count() >= busy_change_count_ &&
                      marks_.CheckVersions().ok();
  gossip::Token heads = store_->ledger().heads();
  ExchangeRootsResponse own{
      .responder = store_->Summary(
          options_.name, spares ? ReplicaStore::Effort::kLittle : ReplicaStore::Effort::kMuch),
      .standing = marks_.OwnStanding(std::move(heads))};
  if (purpose == Purpose::kClient) {
    // A client waits for what is ahead, so this names no write that may come to nothing. But one
    // that was acknowledged may still wait for a slower one to be released.
    own.standing->ahead = {};
    for (const base::Version& version : store_->keeper().Held()) {
      if (!own.standing->heads.Covers(version)) own.standing->ahead.Add(version);
    }
  }
  absl::MutexLock lock(&mutex_);
  own.responder.repairs_with = repairs_with_;
  return own;
}

void ReplicaProtocol::Push(const std::shared_ptr<const PushBatch>& batch) {
  uint64_t dropped = 0;
  {
    absl::ReaderMutexLock lock(&queues_mutex_);
    for (PushQueue* const queue : queues_) dropped += queue->Add(batch);
  }
  CountDropped(dropped);
  has_outgoing_.store(true, std::memory_order_release);
}

void ReplicaProtocol::OnHeard(const ExchangeRootsRequest& request) {
  const uint64_t node_id = request.sender.node_id;
  {
    absl::MutexLock lock(&mutex_);
    if (heard_.size() >= kHeardMax && heard_.count(node_id) == 0) return;
    heard_[node_id] = request;
  }
  has_outgoing_.store(true, std::memory_order_release);
}

void ReplicaProtocol::SetGossipInterval(absl::Duration interval) {
  {
    absl::MutexLock lock(&mutex_);
    next_gossip_interval_ = interval;
  }
  has_outgoing_.store(true, std::memory_order_release);
}

void ReplicaProtocol::OnPushAnswered(uint64_t node_id, const PushRecordsResponse& response) {
  absl::MutexLock lock(&mutex_);
  if (response.held_back_count > 0 &&
      (held_back_counts_.size() < kHeardMax || held_back_counts_.count(node_id) > 0)) {
    held_back_counts_[node_id] = response.held_back_count;
  }
  push_stats_.received_record_count += response.applied_count;
  repair_stats_.held_back_record_count += response.held_back_count;
}

std::vector<MemberState> ReplicaProtocol::members() const {
  absl::MutexLock lock(&mutex_);
  return members_;
}

std::vector<Newcomer> ReplicaProtocol::newcomers() const {
  absl::MutexLock lock(&mutex_);
  return newcomer_list_;
}

RepairStats ReplicaProtocol::repair_stats() const {
  RepairStats stats = marks_.pass_stats();
  absl::MutexLock lock(&mutex_);
  stats.Add(repair_stats_);
  return stats;
}

PushStats ReplicaProtocol::push_stats() const {
  absl::MutexLock lock(&mutex_);
  return push_stats_;
}

const std::string& ReplicaProtocol::OwnEndpoint() const {
  for (PeerIndex index = 0; index < peers_.size(); ++index) {
    if (gossip_.peer(index).state == gossip::PeerState::kSelf) return gossip_.peer(index).endpoint;
  }
  return listen_endpoint_;
}

void ReplicaProtocol::SendCall(const PendingCall& pending, PeerRequest request,
                               storage::Lsn release_lsn, absl::Duration work, Outbox& outbox) {
  SLIP_CHECK(request.index() == pending.kind);
  const CallId call_id = ++last_call_id_;
  pending_.emplace(call_id, pending);
  const gossip::PeerView& peer = gossip_.peer(pending.peer);
  // Nobody knows how far away a peer is that has yet to answer.
  const absl::Duration round_trip =
      peer.state == gossip::PeerState::kReachable ? peer.round_trip : gossip::kRoundTripMax;
  outbox.calls.push_back({.call_id = call_id,
                          .endpoint = peer.endpoint,
                          .request = std::move(request),
                          .release_lsn = release_lsn,
                          .timeout = gossip::TimeoutOver(round_trip, work)});
}

void ReplicaProtocol::SendExchange(PeerIndex index, const NodeSummary& own, absl::Time now,
                                   Outbox& outbox) {
  const absl::Duration work = IsLoaded(index, gossip_.peer(index), own, pending_)
                                  ? options_.call_timeout
                                  : ExchangeTimeout(options_.call_timeout, gossip_.interval());
  SendCall({.peer = index, .kind = kExchangeRoots, .sent_at = now},
           ExchangeRootsRequest{
               .sender = own, .sender_endpoint = OwnEndpoint(), .interval = gossip_.interval()},
           store_->ExposedLsn(), work, outbox);
}

void ReplicaProtocol::SendPushes(PeerIndex index, Outbox& outbox) {
  Peer& peer = peers_[index];
  while (peer.push_call_count < options_.push_calls_max) {
    absl::optional<PushLoad> load = peer.queue->Take();
    if (!load.has_value()) return;
    ++peer.push_call_count;
    gossip::Stretch& stretch = load->request.stretch;
    stretch.actor = store_->engine().actor();
    if (stretch.after == 0) stretch.base = store_->keeper().base();
    SendCall({.peer = index, .kind = kPushRecords, .pushed_record_count = load->record_count},
             std::move(load->request), load->release_lsn, options_.call_timeout, outbox);
  }
}

void ReplicaProtocol::ChangeSessions(const gossip::GossipActions& actions, absl::Time now,
                                     Outbox& outbox) {
  PublishRepairs();  // First: the first step of a session may take long.
  for (const PeerIndex peer : actions.dropped_sessions) DropSession(peer);
  for (const PeerIndex peer : actions.sessions) StartSession(peer, now, outbox);
}

void ReplicaProtocol::PublishRepairs() {
  absl::MutexLock lock(&mutex_);
  repairs_with_ = gossip_.RepairsWith();
}

void ReplicaProtocol::StartSession(PeerIndex index, absl::Time now, Outbox& outbox) {
  SLIP_CHECK(peers_[index].session == nullptr);
  peers_[index].session = std::make_unique<RepairSession>(store_, LimitsOf(options_), rng_);
  peers_[index].session_began_at = now;
  AdvanceSession(index, now, outbox);
}

void ReplicaProtocol::AdvanceSession(PeerIndex index, absl::Time now, Outbox& outbox) {
  absl::optional<RepairSession::Step> step = peers_[index].session->Next();
  if (!step.has_value()) {
    EndSession(index, absl::OkStatus(), now);
    return;
  }
  const size_t kind = step->request.index();
  SendCall({.peer = index, .kind = kind, .is_of_session = true}, std::move(step->request),
           step->release_lsn, options_.call_timeout, outbox);
}

void ReplicaProtocol::EndSession(PeerIndex index, const absl::Status& status, absl::Time now) {
  Peer& peer = peers_[index];
  const std::unique_ptr<RepairSession> session = std::move(peer.session);
  gossip::SessionOutcome outcome =
      status.ok() ? gossip::SessionOutcome::kNothing : gossip::SessionOutcome::kFailed;
  // However it ended: the next one finds less to do.
  if (session->was_of_use()) outcome = gossip::SessionOutcome::kRepaired;
  gossip_.OnSessionEnded(index, outcome, now);
  PublishRepairs();
  if (status.ok() && session->has_moved_all()) {
    NoteDifferenceEnded(peer.agreement.OnRepaired(peer.session_began_at, now));
  }
  if (status.ok()) peer.audit.OnCompared(now);
  peer.repair_error = status;
  peer.held_back_record_count = session->traffic().held_back_record_count;
  {
    absl::MutexLock lock(&mutex_);
    repair_stats_.Add(session->traffic());
    ++(status.ok() ? repair_stats_.session_count : repair_stats_.failed_session_count);
  }
  PublishMembers(now);
}

void ReplicaProtocol::DropSession(PeerIndex index) {
  const std::unique_ptr<RepairSession> session = std::move(peers_[index].session);
  if (session == nullptr) return;
  std::erase_if(pending_, [index](const auto& call) {
    return call.second.peer == index && call.second.is_of_session;
  });
  absl::MutexLock lock(&mutex_);
  repair_stats_.Add(session->traffic());
}

void ReplicaProtocol::DropPeer(PeerIndex index) {
  DropSession(index);
  CountDropped(peers_[index].queue->Close());
  for (const auto& [call_id, pending] : pending_) {
    if (pending.peer == index) CountDropped(pending.pushed_record_count);
  }
  std::erase_if(pending_, [index](const auto& call) { return call.second.peer == index; });
  absl::MutexLock lock(&mutex_);
  // Gossip has forgotten who it was; `members_` is not published anew yet.
  if (const auto& summary = members_[index].summary) held_back_counts_.erase(summary->node_id);
}

void ReplicaProtocol::OnExchanged(PeerIndex index, const ExchangeRootsResponse& theirs,
                                  absl::Time now, gossip::GossipActions& actions) {
  Peer& peer = peers_[index];
  const ExchangeRootsResponse own = Describe(Purpose::kGossip);
  const bool has_roots = !own.responder.settling && !theirs.responder.settling;
  const bool is_equal = has_roots && own.responder.root == theirs.responder.root;
  gossip::Audit::Verdict verdict;
  if (theirs.standing.has_value()) {
    verdict = peer.audit.Judge(*own.standing, *theirs.standing, marks_.roster(), store_->ledger(),
                               now, gossip_.interval());
    // Until the next exchange: a root that the peer tells by itself comes without its standing.
    if (is_equal) verdict.needs_tree = false;
  }
  gossip_.SetAttended(index, !verdict.needs_tree);
  gossip_.OnExchanged(index, theirs.responder, own.responder, now, actions);
  if (gossip_.peer(index).state != gossip::PeerState::kReachable) return;
  if (is_equal && theirs.standing.has_value()) {
    peer.audit.OnCompared(now);
    peer.repair_error = absl::OkStatus();  // No session may ever come to clear it.
  }
  if (has_roots || verdict.is_traffic)
    NoteDifferenceEnded(peer.agreement.OnCompared(is_equal, now));
  if (!is_equal && verdict.covered_as_of.has_value()) {
    NoteDifferenceEnded(peer.agreement.OnRepaired(*verdict.covered_as_of, now));
  }
}

void ReplicaProtocol::OnExchangeReply(CallId call_id, const PendingCall& pending,
                                      const absl::StatusOr<PeerResponse>& response, absl::Time now,
                                      Outbox& outbox) {
  const PeerIndex index = pending.peer;
  const absl::Duration waited = now - pending.sent_at;
  if (absl::IsDeadlineExceeded(response.status()) && waited < options_.call_timeout &&
      waited >= ExchangeTimeout(options_.call_timeout, gossip_.interval())) {
    // The load may have begun after the call.
    const NodeSummary own = Describe(Purpose::kGossip).responder;
    if (IsLoaded(index, gossip_.peer(index), own, pending_))
      return SendExchange(index, own, now, outbox);
  }
  gossip::GossipActions actions;
  peers_[index].clock_ahead.reset();
  if (response.ok()) {
    const NodeSummary& theirs = std::get<ExchangeRootsResponse>(*response).responder;
    if (theirs.clock_ms != 0) {
      peers_[index].clock_ahead =
          gossip::ClockDifference(absl::FromUnixMillis(static_cast<int64_t>(theirs.clock_ms)),
                                  WallAt(now), now - pending.sent_at);
    }
    OnExchanged(index, std::get<ExchangeRootsResponse>(*response), now, actions);
  } else {
    gossip_.OnExchangeFailed(index, response.status());
    peers_[index].audit.OnExchangeFailed();
  }
  marks_.OnPeersChanged(now);
  if (response.ok()) {
    marks_.OnStanding(gossip_.peer(index).endpoint, call_id,
                      std::get<ExchangeRootsResponse>(*response).standing, now);
  }
  if (gossip_.peer(index).state == gossip::PeerState::kReachable) {
    peers_[index].queue->Open();
  } else {
    CountDropped(peers_[index].queue->Close());
  }
  ChangeSessions(actions, now, outbox);
  PublishMembers(now);
}

void ReplicaProtocol::OnSessionReply(PeerIndex index, const absl::StatusOr<PeerResponse>& response,
                                     const WireBytes& bytes, absl::Time now, Outbox& outbox) {
  RepairSession& session = *peers_[index].session;
  absl::Status status = response.ok() ? session.OnResponse(*response, bytes, WallAt(now))
                                      : session.OnNoResponse(response.status(), bytes);
  // A peer that is late is asked for less, one that is gone is not.
  if (!response.ok() && gossip_.peer(index).state != gossip::PeerState::kReachable) {
    status = response.status();
  }
  if (!status.ok()) {
    EndSession(index, status, now);
    return;
  }
  AdvanceSession(index, now, outbox);
}

void ReplicaProtocol::OnPushReply(const PendingCall& pending,
                                  const absl::StatusOr<PeerResponse>& response, absl::Time now,
                                  Outbox& outbox) {
  --peers_[pending.peer].push_call_count;
  const std::string& endpoint = gossip_.peer(pending.peer).endpoint;
  if (response.ok()) {
    const auto& pushed = std::get<PushRecordsResponse>(*response);
    marks_.OnPushed(endpoint, pushed);
    const uint64_t held_back = pushed.held_back_count;
    absl::MutexLock lock(&mutex_);
    push_stats_.pushed_record_count +=
        pending.pushed_record_count - std::min(held_back, pending.pushed_record_count);
  } else {
    CountDropped(pending.pushed_record_count);
    marks_.OnGap(endpoint);
    if (IsOfTransport(response.status())) gossip_.HurryExchange(pending.peer, now);
  }
  SendPushes(pending.peer, outbox);
}

void ReplicaProtocol::NoteDifferenceEnded(const absl::optional<absl::Duration>& lasted) {
  if (lasted.has_value()) difference_durations_.Add(*lasted);
}

std::map<uint64_t, ExchangeRootsRequest> ReplicaProtocol::TakeHeard() {
  absl::MutexLock lock(&mutex_);
  return std::exchange(heard_, {});
}

void ReplicaProtocol::TakeGossipInterval(absl::Time now) {
  absl::optional<absl::Duration> interval;
  {
    absl::MutexLock lock(&mutex_);
    interval = std::exchange(next_gossip_interval_, absl::nullopt);
  }
  if (!interval.has_value() || *interval == gossip_.interval()) return;
  gossip_.SetInterval(*interval, now);
}

void ReplicaProtocol::CountDropped(uint64_t record_count) {
  if (record_count == 0) return;
  absl::MutexLock lock(&mutex_);
  push_stats_.dropped_record_count += record_count;
}

void ReplicaProtocol::PublishMembers(absl::Time now) {
  std::vector<MemberState> members;
  std::vector<absl::Duration> clock_differences;
  size_t other_count = 0;  // Members beside this node.
  for (PeerIndex index = 0; index < peers_.size(); ++index) {
    const gossip::PeerView& view = gossip_.peer(index);
    const Peer& peer = peers_[index];
    const bool is_reachable = view.state == gossip::PeerState::kReachable;
    other_count += view.state == gossip::PeerState::kSelf ? 0 : 1;
    if (is_reachable && peer.clock_ahead.has_value()) {
      clock_differences.push_back(*peer.clock_ahead);
    }
    absl::Status repair_error = peer.repair_error;
    // Records that are held back are told as such, with the time until which they are.
    if (peer.held_back_record_count == 0) repair_error.Update(marks_.plan().ErrorOf(view.endpoint));
    members.push_back({.endpoint = view.endpoint,
                       .self = view.state == gossip::PeerState::kSelf,
                       .reachable = is_reachable,
                       .summary = view.summary,
                       .last_seen = WallAt(view.last_seen),
                       .error = view.error,
                       .repair_error = std::move(repair_error),
                       .clock_ahead = peer.clock_ahead,
                       .held_back_record_count = peer.held_back_record_count,
                       .last_agreed_at = WallAt(peer.agreement.last_agreed_at()),
                       .differs_since = WallAt(peer.agreement.differs_since()),
                       .differing_key_count = DifferingKeyCount(peer, view)});
  }
  takes_pushes_.store(std::any_of(peers_.begin(), peers_.end(),
                                  [](const Peer& peer) { return peer.queue->is_open(); }));
  has_peers_.store(other_count > 0, std::memory_order_relaxed);
  const absl::Duration clock_error =
      gossip::OwnClockError(std::move(clock_differences), 1 + other_count);
  clock_error_ms_.store(absl::ToInt64Milliseconds(clock_error), std::memory_order_relaxed);
  newcomers_.Tick(now);
  absl::MutexLock lock(&mutex_);
  for (MemberState& member : members) NoteHeldBack(WallAt(now), member);
  members_ = std::move(members);
  newcomer_list_ = newcomers_.List();
}

uint64_t ReplicaProtocol::DifferingKeyCount(const Peer& peer, const gossip::PeerView& view) const {
  if (peer.session == nullptr) return marks_.EstimateUnmoved(view.endpoint);
  const uint64_t theirs = view.summary.has_value() ? view.summary->key_count : 0;
  return peer.session->EstimateUnmoved(std::max(theirs, store_->tree().leaf_count()));
}

// Says until when the records that are held back of `member` are: its greatest HLC tells.
void ReplicaProtocol::NoteHeldBack(absl::Time wall, MemberState& member) const {
  if (!member.summary.has_value()) return;
  const absl::Time until = base::TimeFromHlc(member.summary->hlc) - options_.clock_skew_max;
  const auto pushed = held_back_counts_.find(member.summary->node_id);
  if (pushed != held_back_counts_.end()) {
    member.held_back_record_count = std::max(member.held_back_record_count, pushed->second);
  }
  if (until <= wall) member.held_back_record_count = 0;
  if (member.held_back_record_count > 0) member.held_back_until = until;
}

}  // namespace slipstream::node
