#include "node/replica/epoch_exchange.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "gossip/contact.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/members/change.h"
#include "gossip/members/epoch.h"
#include "gossip/members/paxos.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"
#include "node/files/members_file.h"
#include "node/messages/peer_messages.h"
#include "node/replica/calls.h"
#include "node/replica/cluster_view.h"
#include "node/replica/seating.h"
#include "storage/io/shared_thread.h"

namespace slipstream::node {
namespace {

// More epochs than this, heard between two ticks, are heard again later.
constexpr size_t kHeardMax = 8;

}  // namespace

void EpochExchange::Tick(absl::Time now) {
  std::vector<gossip::Epoch> heard;
  {
    absl::MutexLock lock(&mutex_);
    heard.swap(heard_);
  }
  for (const gossip::Epoch& epoch : heard) Take(epoch, gossip::Delivery::kOffered, now);
}

bool EpochExchange::Take(const gossip::Epoch& epoch, gossip::Delivery delivery, absl::Time now) {
  if (!enter_(epoch, delivery, now)) return false;
  phase_.reset();
  proposal_.reset();
  return true;
}

bool EpochExchange::TakeAnswer(const std::string& endpoint, const ChooseEpochResponse& response,
                               absl::Time now) {
  const gossip::Epoch& theirs = response.epoch;
  if (theirs.number == 0) return false;
  // Without lineages, only this tells the old copy of a node that was alone from the last member.
  const gossip::PeerMarks::Peer* const peer = state_.peer_marks.Find(response.vote.node_id);
  if (peer != nullptr && peer->heartbeat.progress.is_alone && theirs.seats.size() == 1 &&
      state_.epoch.seats.size() > 1)
    return false;
  if (Take(theirs, gossip::Delivery::kFetched, now)) return true;
  const gossip::Member* const member = state_.members().At(endpoint);
  if (member == nullptr || !member->summary.has_value() ||
      member->node_id() != response.vote.node_id)
    return false;
  const bool is_fork = theirs.cluster_id == state_.epoch.cluster_id &&
                       !Descends(theirs, state_.epoch) && !Descends(state_.epoch, theirs);
  state_.gossiper.SetForked(*member, is_fork);
  return false;
}

void EpochExchange::OnMembersChanged() {
  std::erase_if(exchanges_,
                [this](const auto& each) { return state_.members().At(each.first) == nullptr; });
}

void EpochExchange::OnTold(const gossip::Member& member, const gossip::EpochProgress& theirs) {
  const gossip::EpochProgress& own = state_.own;
  if (ShareEpoch(theirs, own)) return state_.gossiper.SetForked(member, false);
  const bool is_foreign =
      own.epoch != 0 && theirs.epoch != 0 && theirs.cluster_id != own.cluster_id;
  // The members of a cluster that has gone on by force have another id too.
  const bool may_learn =
      theirs.epoch != 0 && (!is_foreign || !theirs.is_alone || gossip::Yields(own, theirs));
  if (member.seat != 0 || may_learn) Exchange(member);
}

void EpochExchange::Exchange(const gossip::Member& member) {
  Conversation& conversation = exchanges_.try_emplace(member.endpoint, &state_.calls).first->second;
  if (conversation.call_count() > 0) return;
  // A node that is sent an epoch enters it, or starts over. So only one that may hold the seat is
  // sent it.
  const bool may_hold_seat = member.seat != 0 && member.summary.has_value() &&
                             member.state != gossip::PeerState::kUnreachable &&
                             (member.node_id() == member.admitted ||
                              MayBeSameMachine(member.summary->machine, member.machine));
  conversation.Call(RouteTo(member, state_.options.call_timeout, /*release_lsn=*/0),
                    ChooseEpochRequest{.epoch = may_hold_seat ? state_.epoch : gossip::Epoch()},
                    [this, endpoint = member.endpoint](const Reply<ChooseEpochResponse>& reply) {
                      // A failure is for the next exchange of roots to mend.
                      if (reply.response.ok()) TakeAnswer(endpoint, *reply.response, reply.at.now);
                    });
}

void EpochExchange::Propose(gossip::Epoch next, absl::Time now) {
  std::map<gossip::SeatId, gossip::NodeId> acceptors;
  if (state_.epoch.number == 0) {
    // Until there are seats, a node's id stands for its own.
    acceptors[state_.store.engine().node_id()] = state_.store.engine().node_id();
    for (const gossip::Member* const member : state_.members().others()) {
      acceptors[member->node_id()] = member->node_id();
    }
  }
  for (const gossip::Seat& seat : state_.epoch.seats) {
    if (seat.role == gossip::MemberRole::kVoter) acceptors[seat.id] = seat.node_id;
  }
  greatest_round_ =
      1 + std::max(greatest_round_, state_.store.members().saved()->promise.promised.round);
  proposal_.emplace(gossip::Ballot{greatest_round_, state_.store.engine().actor()}, std::move(next),
                    std::move(acceptors));
  AskAll(now);
}

void EpochExchange::AskAll(absl::Time now) {
  const ChooseEpochRequest request{
      .epoch = state_.epoch, .ballot = proposal_->ballot(), .proposed = proposal_->proposed()};
  const gossip::NodeId own = state_.store.engine().node_id();
  phase_.emplace(&state_.calls);
  std::vector<std::pair<gossip::SeatId, gossip::Vote>> known;
  for (const auto& [seat, node_id] : proposal_->acceptors()) {
    const gossip::Member* const member = AcceptorAt(seat);
    if (node_id == own ||
        (member != nullptr && member->is_self && state_.epoch.SeatOf(own) == nullptr)) {
      const storage::ExcusedWait for_members;
      known.emplace_back(seat, Answer(request).value_or(ChooseEpochResponse()).vote);
    } else if (member == nullptr || !member->is_reachable()) {
      known.emplace_back(seat, gossip::Vote());
    } else {
      phase_->Call(RouteTo(*member, state_.options.call_timeout, /*release_lsn=*/0), request,
                   [this, asked = seat, endpoint = member->endpoint,
                    expected = member->node_id()](const Reply<ChooseEpochResponse>& reply) {
                     ChooseEpochResponse response = reply.response.value_or(ChooseEpochResponse());
                     // Another node may be a copy of one that has voted. Gossip has yet to judge
                     // it.
                     if (response.vote.node_id != expected) response = {};
                     if (!TakeAnswer(endpoint, response, reply.at.now))
                       OnVote(asked, response.vote, reply.at.now);
                   });
    }
  }
  for (const auto& [seat, vote] : known) {
    if (!OnVote(seat, vote, now)) return;
  }
}

bool EpochExchange::OnVote(gossip::SeatId seat, const gossip::Vote& vote, absl::Time now) {
  using Progress = gossip::Proposal::Progress;
  greatest_round_ = std::max(greatest_round_, vote.promise.promised.round);
  const Progress progress = proposal_->OnVote(seat, vote);
  if (progress == Progress::kWaiting) return true;
  if (progress == Progress::kPrepared) {
    AskAll(now);
    return false;
  }
  const gossip::Epoch value = proposal_->value();
  phase_.reset();
  proposal_.reset();
  state_.has_changed = true;
  if (progress == Progress::kChosen) Announce(value, now);
  return false;
}

void EpochExchange::Announce(const gossip::Epoch& epoch, absl::Time now) {
  if (!Take(epoch, gossip::Delivery::kMade, now)) return;
  for (const gossip::Member& member : state_.members().all()) {
    // The others are told once they have answered.
    if (member.seat != 0 && member.summary.has_value() &&
        member.state != gossip::PeerState::kUnreachable)
      Exchange(member);
  }
}

const gossip::Member* EpochExchange::AcceptorAt(gossip::SeatId seat) const {
  if (state_.epoch.number == 0) return state_.members().Find(seat);
  for (const gossip::Member& member : state_.members().all()) {
    if (member.seat == seat) return &member;
  }
  return nullptr;
}

absl::StatusOr<ChooseEpochResponse> EpochExchange::Answer(const ChooseEpochRequest& request) {
  const gossip::NodeId node_id = state_.store.engine().node_id();
  const std::shared_ptr<const ClusterView> view = state_.view.Get();
  const gossip::EpochProgress& own = view->heartbeat.progress;
  const auto is_callers = [&request](uint64_t cluster_id, uint64_t number, uint64_t tag) {
    return cluster_id == request.epoch.cluster_id && number == request.epoch.number &&
           tag == request.epoch.tag;
  };
  ChooseEpochResponse response{.vote = {.node_id = node_id}};
  bool is_behind = false;
  SLIP_RETURN_IF_ERROR(state_.store.members().Change([&](MembersFile& file) {
    if (!is_callers(file.epoch.cluster_id, file.epoch.number, file.epoch.tag)) {
      is_behind = JudgeEntry(request.epoch, gossip::Delivery::kOffered, file, state_) !=
                  gossip::Entry::kNone;
      if (!is_behind) response.epoch = file.epoch;
      return;
    }
    if (request.ballot.round == 0 || !is_callers(own.cluster_id, own.epoch, own.tag)) return;
    // Without an epoch nobody is ready, so the first one takes all.
    response.vote.is_granted = file.promise.Grant(request.ballot, request.proposed);
    response.vote.is_ready = own.is_ready;
    response.vote.is_recovering = own.is_recovering || own.epoch == 0;
    response.vote.promise = file.promise;
  }));
  if (is_behind) {
    absl::MutexLock lock(&mutex_);
    if (heard_.size() < kHeardMax) heard_.push_back(request.epoch);
    state_.is_tick_due = true;
  }
  return response;
}

}  // namespace slipstream::node
