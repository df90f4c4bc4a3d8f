#include "node/replica/sure_term.h"

#include <set>

#include "gossip/marks/level.h"
#include "gossip/members/succession.h"
#include "gossip/members/transfer.h"
#include "node/files/members_file.h"
#include "storage/io/shared_thread.h"

namespace slipstream::node {

SureTerm::SureTerm(ProtocolState* state)
    : state_(*state), saved_(state->store.members().file().sure) {
  OnNewEpoch();
}

void SureTerm::OnNewEpoch() {
  // Another cluster may have a term of the same number.
  const gossip::Term* const listed = gossip::FindTerm(state_.epoch, saved_.term);
  state_.own.sure_term = listed != nullptr && listed->leader == saved_ ? saved_.term : 0;
  inherited_.reset();
}

void SureTerm::Review(absl::Time now) {
  for (const auto& [node_id, peer] : state_.peer_marks.present()) {
    if (state_.peer_marks.IsInEpoch(peer)) Save(peer.heartbeat.progress.sure_term, now);
  }
  if (state_.window.lead().term != 0 && state_.own.is_ready) ReviewOwnTerm(now);
}

void SureTerm::ReviewOwnTerm(absl::Time now) {
  const uint64_t term = state_.window.lead().term;
  if (state_.succession.Follows(state_.own.sure_term)) state_.window.StopRewriting();
  if (state_.own.sure_term == term || !Inherit()) return;
  state_.window.StopRewriting();

  // The next leader may rely on this term only if its state transfer brings all that.
  if (!inherited_.has_value()) {
    const bool is_first = state_.window.lead().begin == 0;
    if (!is_first && !state_.store.keeper().is_surveyed()) return;
    inherited_ = is_first ? gossip::Token() : state_.store.keeper().Held();
  }
  const gossip::PeerMarks& peer_marks = state_.peer_marks;
  if (peer_marks.CountCovering(*inherited_) >=
      gossip::MembersNeeded(gossip::Level::kSerial, peer_marks.voter_count())) {
    Save(term, now);
  }
}

bool SureTerm::Inherit() {
  // The first leader begins at 0, as nobody was granted a window before it.
  const base::Hlc begin = state_.window.lead().begin;
  if (begin <= state_.store.ledger().floor()) return true;
  const absl::optional<std::set<gossip::NodeId>> missing =
      state_.succession.Missing(state_.own.sure_term);
  if (!missing.has_value()) {
    state_.store.floors().Want(begin);
    return false;
  }
  for (const gossip::NodeId node_id : *missing) {
    const gossip::PeerMarks::Peer* const peer = state_.peer_marks.Find(node_id);
    if (peer == nullptr || !state_.peer_marks.IsInEpoch(*peer)) continue;
    if (gossip::Believed(state_.peer_marks, *peer).is_ready) state_.plan.Require(node_id);
  }
  return missing->empty();
}

void SureTerm::Save(uint64_t term, absl::Time now) {
  if (term <= state_.own.sure_term || now < retry_at_) return;
  const gossip::Term* const sure = gossip::FindTerm(state_.epoch, term);
  if (sure == nullptr) return;
  const storage::ExcusedWait for_members;
  // The leader has counted its own copy for the majority.
  const bool is_durable = term != state_.window.lead().term ||
                          state_.store.engine().Flush(storage::Engine::FlushMode::kSync).ok();
  const auto note = [sure](MembersFile& file) { file.sure = sure->leader; };
  // The engine and the keeper of the file report their errors themselves.
  if (!is_durable || !state_.store.members().Change(note).ok()) {
    retry_at_ = now + state_.interval();
    return;
  }
  saved_ = sure->leader;
  state_.own.sure_term = term;
}

}  // namespace slipstream::node
