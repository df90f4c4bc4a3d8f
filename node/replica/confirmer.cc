#include "node/replica/confirmer.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/key_poll.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/members/epoch.h"
#include "node/files/members_file.h"
#include "node/messages/peer_answer.h"
#include "node/replica/cluster_view.h"
#include "storage/engine.h"

namespace slipstream::node {
namespace {

// After a voter has failed to confirm. A wait that lasts brings ticks about.
constexpr absl::Duration kRetryPause = absl::Milliseconds(20);

// Returns the keys of `polls`, sorted, as far as they fit into a request.
std::vector<base::KeyId> KeysOf(const std::vector<gossip::KeyPoll*>& polls) {
  std::vector<base::KeyId> key_ids;
  for (const gossip::KeyPoll* const poll : polls) key_ids.push_back(poll->key_id);
  std::sort(key_ids.begin(), key_ids.end());
  key_ids.erase(std::unique(key_ids.begin(), key_ids.end()), key_ids.end());
  key_ids.resize(std::min(key_ids.size(), kFetchKeyIdsMax));
  return key_ids;
}

// Returns ConfirmResponse::versions.
absl::StatusOr<std::vector<base::Version>> VersionsToTell(ReplicaStore& store,
                                                          const ConfirmRequest& request) {
  std::vector<base::Version> versions;
  const absl::StatusOr<ReadVersionsResponse> read =
      AnswerReadVersions(store, {request.key_ids}, absl::InfinitePast());
  // The leader then reads each key by itself, so one in quarantine fails no call of another.
  if (absl::IsDataLoss(read.status())) return versions;
  SLIP_RETURN_IF_ERROR(read.status());
  for (const KeyVersion& key : read->versions) versions.push_back(key.version);
  return versions;
}

absl::Status NoReadyVoter() {
  return ScopeChanged("this node is no ready voter of the caller's epoch");
}

}  // namespace

void Confirmer::OnNewEpoch() {
  links_.clear();
  saving_.emplace(&state_.calls);
  saved_end_ = 0;
  state_.window.OnNewEpoch(state_.epoch.Voters().size());
  Review();
}

void Confirmer::Review() {
  const gossip::Leader& leader = state_.epoch.leader;
  const bool is_named =
      state_.epoch.LeaderSeat() != nullptr && leader.actor == state_.store.engine().actor();
  if (is_named && leader.term == state_.window.lead().term) return;
  if (const base::Hlc end = state_.window.lead().end; end != 0) {
    absl::MutexLock lock(&signing_mutex_);
    closed_end_ = end;
  }
  if (!is_named || !state_.own.is_ready) return state_.window.SetTerm(0, 0);
  state_.window.SetTerm(leader.term, state_.own.window_end);
}

void Confirmer::Advance(const Moment& at) {
  if (state_.waits.serial_count() == 0 || state_.window.lead().term == 0) return;
  const base::Hlc last_hlc = state_.store.engine().last_hlc();
  state_.window.KeepAheadOf(std::max(last_hlc, base::HlcFromTime(at.wall)));
  ConfirmHere(at);
  for (const auto& [node_id, peer] : state_.peer_marks.present()) {
    const absl::optional<gossip::Confirmation> due = state_.window.DueFrom(node_id);
    if (due.has_value() && state_.peer_marks.Votes(peer)) Ask(peer.heartbeat, *due, at.now);
  }
}

void Confirmer::ConfirmHere(const Moment& at) {
  const absl::optional<gossip::Confirmation> due = state_.window.DueFromLeader();
  if (!due.has_value() || at.now < not_before_) return;
  if (!CheckMayGrant(*state_.view.Get(), state_.scope(), due->end, at.wall).ok()) {
    not_before_ = at.now + kRetryPause;
    return;
  }
  due->end <= saved_end_ ? Grant(*due) : SaveAndGrant(*due, at.wall);
}

void Confirmer::SaveAndGrant(const gossip::Confirmation& due, absl::Time wall) {
  if (saving_->call_count() > 0) return;
  // Answer is thread-safe, and this object outlives the workers.
  saving_->Offload(
      Task::Lane::kWindow,
      [this, due, wall, scope = state_.scope()] { return Answer({due.end}, scope, wall).status(); },
      [this, due, term = state_.window.lead().term](const absl::Status& status, const Moment& at) {
        if (!status.ok()) {
          not_before_ = at.now + kRetryPause;
          return;
        }
        saved_end_ = due.end;
        if (term == state_.window.lead().term) Grant(due);
      });
}

void Confirmer::Grant(const gossip::Confirmation& due) {
  // Calls take the window from the view.
  if (due.end > state_.window.lead().end) state_.has_changed = true;
  state_.window.OnConfirmedByLeader(due);
}

void Confirmer::Ask(const gossip::Heartbeat& voter, const gossip::Confirmation& due,
                    absl::Time now) {
  Link& link = links_.try_emplace(voter.node_id, &state_.calls).first->second;
  if (link.conversation.call_count() > 0 || now < link.not_before) return;
  ConfirmRequest request{.window_end = due.end,
                         .key_ids = KeysOf(state_.waits.OpenPolls(due.poll))};
  auto on_reply = [this, &link, due, now, asked = request.key_ids, node_id = voter.node_id,
                   actor = voter.actor](const Reply<ConfirmResponse>& reply) {
    // Another life may run on an old copy of the directory, which gossip has yet to judge.
    if (!reply.response.ok() || reply.response->actor != actor) {
      link.not_before = reply.at.now + kRetryPause;
      return;
    }
    for (gossip::KeyPoll* const poll : state_.waits.OpenPolls(due.poll)) {
      poll->Note(asked, reply.response->versions);
    }
    state_.window.OnConfirmed(node_id, due, reply.at.now - now);
  };
  link.conversation.Call(state_.RouteTo(voter.node_id, /*release_lsn=*/0, state_.scope()),
                         std::move(request), std::move(on_reply));
}

absl::Status Confirmer::CheckMayGrant(const ClusterView& view, const Scope& scope, base::Hlc end,
                                      absl::Time wall) const {
  // The next leader would have to set its clock there. A single voter has only its own to go by.
  const absl::Time end_max = wall + state_.options.clock_skew_max + gossip::Window::kSpanMax;
  if (view.voters.member_count > 1 && end > base::HlcFromTime(end_max)) {
    return base::WithReason(absl::UnavailableError("the leader's clock is too far ahead"),
                            base::kReasonClockWrong);
  }
  return view.heartbeat.votes && view.voters.scope == scope ? absl::OkStatus() : NoReadyVoter();
}

absl::StatusOr<ConfirmResponse> Confirmer::Answer(const ConfirmRequest& request, const Scope& scope,
                                                  absl::Time wall) {
  SLIP_RETURN_IF_ERROR(CheckMayGrant(*state_.view.Get(), scope, request.window_end, wall));
  // The versions are read between two looks at the epoch, so they are true of it.
  SLIP_ASSIGN_OR_RETURN(std::vector<base::Version> versions, VersionsToTell(state_.store, request));
  bool is_granted = false;
  // Under the file's lock: who enters the next epoch tells an end that no longer rises for this
  // one.
  SLIP_RETURN_IF_ERROR(state_.store.members().Change([&](MembersFile& file) {
    is_granted = file.epoch.cluster_id == scope.cluster_id && file.epoch.number == scope.epoch &&
                 file.epoch.tag == scope.tag;
    if (is_granted) file.window_end = std::max(file.window_end, request.window_end);
  }));
  if (!is_granted) return NoReadyVoter();
  return ConfirmResponse{.actor = state_.store.engine().actor(), .versions = std::move(versions)};
}

absl::StatusOr<storage::WriteResult> Confirmer::Sign(
    base::Hlc end, absl::FunctionRef<absl::StatusOr<storage::WriteResult>()> write) {
  absl::ReaderMutexLock lock(&signing_mutex_);
  if (end <= closed_end_) return absl::OutOfRangeError("the leader's window is closed");
  return write();
}

}  // namespace slipstream::node
