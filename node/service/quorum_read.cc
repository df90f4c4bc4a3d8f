#include "node/service/quorum_read.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "node/store/scope.h"
#include "storage/entry.h"

namespace slipstream::node {
namespace {

constexpr absl::string_view kNoVote = "it has restarted, or has yet to catch up";

}  // namespace

absl::StatusOr<std::unique_ptr<QuorumRead>> QuorumRead::Begin(Replica& replica,
                                                              QuorumReadOptions options) {
  const std::shared_ptr<const ClusterView> view = replica.view();
  if (const absl::Status& refusal = view->Check(options.level); !refusal.ok()) {
    return view->is_changing ? ScopeChanged(refusal.message()) : refusal;
  }
  return std::make_unique<QuorumRead>(&replica.store(), view->voters, std::move(options),
                                      LimitsOf(replica.options()));
}

QuorumRead::QuorumRead(ReplicaStore* store, const Voters& voters, QuorumReadOptions options,
                       const PeerAnswerLimits& limits)
    : store_(*store),
      options_(std::move(options)),
      limits_(limits),
      counts_self_(voters.has_self),
      needed_count_(gossip::MembersNeeded(options_.level, voters.member_count) -
                    (voters.has_self ? 1 : 0)),
      spare_count_(voters.peers.size() - needed_count_) {
  limits_.scope = voters.scope;
  SLIP_CHECK(needed_count_ <= voters.peers.size());
  for (const std::string& key : options_.keys) key_ids_.push_back(base::KeyIdOf(key));
  for (const auto& [endpoint, actor] : voters.peers)
    peers_.push_back({.endpoint = endpoint, .actor = actor});
}

absl::optional<QuorumRead::Outcome> QuorumRead::Start(absl::Time now, Outbox& outbox) {
  deadline_ = now + options_.timeout;
  for (Peer& peer : peers_) Call(peer, ReadVersionsRequest{key_ids_}, now);
  Advance(now);
  return Conclude(outbox);
}

absl::optional<QuorumRead::Outcome> QuorumRead::OnReply(CallId call_id,
                                                        absl::StatusOr<PeerResponse> response,
                                                        absl::Time now, Outbox& outbox) {
  calls_.OnReply({.call_id = call_id, .response = std::move(response), .at = {now, now}});
  return Conclude(outbox);
}

absl::optional<QuorumRead::Outcome> QuorumRead::Conclude(Outbox& outbox) {
  if (outcome_.has_value()) conversation_.reset();
  if (conversation_.has_value()) calls_.MoveTo(outbox);
  return std::exchange(outcome_, absl::nullopt);
}

template <typename Request>
void QuorumRead::Call(Peer& peer, Request request, absl::Time now) {
  peer.called_in = peer.phase;
  Route route{.endpoint = peer.endpoint,
              .release_lsn = peer.phase == Phase::kWriteBack ? store_.ExposedLsn() : 0,
              .timeout = std::clamp(deadline_ - now, absl::ZeroDuration(), options_.timeout),
              .scope = limits_.scope};
  conversation_->Call(std::move(route), std::move(request), [this, &peer](auto reply) {
    // Else the read has done without that fetch.
    const bool is_needed = std::exchange(peer.called_in, absl::nullopt) == peer.phase;
    absl::Status status = reply.response.status();
    if (status.ok() && is_needed) status = Take(*std::move(reply.response), reply.at.wall, peer);
    status.ok() ? Advance(reply.at.wall) : Fail(peer, status);
  });
}

absl::Status QuorumRead::Take(ReadVersionsResponse told, absl::Time now, Peer& peer) {
  if (told.actor != peer.actor || !told.votes) return absl::UnavailableError(kNoVote);
  if (told.floor > store_.ledger().stable()) return ScopeChanged("this node may be stale");
  peer.floor = told.floor;
  if (told.versions.size() != key_ids_.size()) {
    return absl::InvalidArgumentError(
        absl::StrCat(told.versions.size(), " versions of ", key_ids_.size(), " keys"));
  }
  peer.versions = std::move(told.versions);
  results_.has_value() ? PlanWriteBack(peer) : PlanFetch(peer, now);
  return absl::OkStatus();
}

absl::Status QuorumRead::Take(FetchRecordsResponse records, absl::Time now, Peer& peer) {
  Fetched fetched;
  const absl::Status status =
      ApplyFetched(store_, std::move(records), limits_, now, peer.to_move, fetched);
  store_.feed().Wake();
  return status.ok() ? fetched.Shortfall() : status;
}

absl::Status QuorumRead::Take(const PushRecordsResponse& pushed, absl::Time, Peer& peer) {
  if (pushed.actor != peer.actor) return absl::UnavailableError(kNoVote);
  if (pushed.held_back_count == 0) return absl::OkStatus();
  return absl::UnavailableError("it holds a record back, as two clocks are too far apart");
}

void QuorumRead::Fail(Peer& peer, const absl::Status& error) {
  peer.phase = Phase::kFailed;
  if (IsScopeChange(error)) scope_change_ = error;
  if (spare_count_ > 0) {
    --spare_count_;
    return;
  }
  if (!scope_change_.ok()) {
    outcome_ = scope_change_;
    return;
  }
  outcome_ = base::WithReason(
      absl::UnavailableError(absl::StrCat("a read at level ", gossip::LevelName(options_.level),
                                          " needs ", peer.endpoint, ": ", error.message())),
      gossip::kReasonLevelUnreachable);
}

void QuorumRead::Advance(absl::Time now) {
  absl::Status status;
  if (!results_.has_value() && CountDone(Phase::kFetch) >= needed_count_) {
    status = ReadOwn(now);
    for (Peer& peer : peers_) {
      if (status.ok() && peer.phase == Phase::kFetch) PlanWriteBack(peer);
    }
  }
  if (status.ok() && results_.has_value() && CountDone(Phase::kWriteBack) >= needed_count_) {
    // This node's own copy counts in that epoch only.
    status = store_.CheckScope(*limits_.scope);
    outcome_ = status.ok() ? Outcome(*std::move(results_)) : Outcome(status);
    return;
  }
  for (Peer& peer : peers_) {
    if (status.ok()) status = Move(peer, now);
  }
  if (!status.ok()) outcome_ = status;
}

size_t QuorumRead::CountDone(Phase phase) const {
  return std::count_if(peers_.begin(), peers_.end(), [phase](const Peer& peer) {
    return peer.phase == phase && peer.to_move.empty() && peer.called_in != phase;
  });
}

void QuorumRead::PlanFetch(Peer& peer, absl::Time now) const {
  peer.phase = Phase::kFetch;
  const ReadView view(store_.ReadParts(), now);
  for (size_t index = 0; index < key_ids_.size(); ++index) {
    const base::Version& theirs = peer.versions[index].version;
    // Up to its floor this node has all, and may have forgotten it.
    const base::Version own =
        std::max(store_.VersionOf(key_ids_[index]), view.ExpiredVersion(key_ids_[index]));
    if (theirs.hlc > store_.ledger().floor() && own < theirs)
      peer.to_move.push_back({key_ids_[index], theirs});
  }
}

absl::Status QuorumRead::ReadOwn(absl::Time now) {
  results_.emplace();
  const std::vector<absl::string_view> keys(options_.keys.begin(), options_.keys.end());
  ReadView::Parts parts = store_.ReadParts();
  parts.awaits_sync = true;  // A copy counts for a level only on disk, whatever the sync policy.
  parts.lacks_records = counts_self_ && store_.lacks_records();
  parts.behind = options_.behind;
  for (auto& read : ReadView(std::move(parts), now).GetMany(keys, options_.bytes_max)) {
    if (!read.ok()) return read.status();
    results_->push_back(*std::move(read));
  }
  return absl::OkStatus();
}

void QuorumRead::PlanWriteBack(Peer& peer) const {
  peer.phase = Phase::kWriteBack;
  peer.to_move.clear();
  for (size_t index = 0; index < results_->size(); ++index) {
    const base::Version& own = (*results_)[index].version;
    if (own.hlc > peer.floor && peer.versions[index].version < own)
      peer.to_move.push_back({key_ids_[index], own});
  }
}

absl::Status QuorumRead::Move(Peer& peer, absl::Time now) {
  if (peer.phase == Phase::kFailed || peer.called_in.has_value() || peer.to_move.empty())
    return absl::OkStatus();
  if (peer.phase == Phase::kFetch) {
    Call(peer, FetchOf(peer.to_move), now);
    return absl::OkStatus();
  }
  SLIP_ASSIGN_OR_RETURN(FetchRecordsResponse own,
                        AnswerFetchRecords(store_, FetchOf(peer.to_move), limits_));
  if (own.records.size() < own.handled_count) {
    return base::WithReason(absl::DataLossError("a record to be written back is damaged"),
                            base::kReasonRecordDamaged);
  }
  peer.to_move.erase(peer.to_move.begin(), peer.to_move.begin() + own.handled_count);
  PushRecordsRequest push;
  for (const storage::Record& record : own.records) push.groups.Add({RefTo(record)});
  Call(peer, std::move(push), now);
  return absl::OkStatus();
}

}  // namespace slipstream::node
