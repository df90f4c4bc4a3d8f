#include "node/replica/quorum_read.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "node/replica/pass.h"
#include "storage/entry.h"

namespace slipstream::node {

QuorumRead::QuorumRead(ReplicaStore* store, const Voters& voters, QuorumReadOptions options,
                       const PeerAnswerLimits& limits)
    : store_(*store),
      options_(std::move(options)),
      limits_(limits),
      missing_count_(MembersNeeded(options_.level, voters.member_count) -
                     (voters.has_self ? 1 : 0)),
      spare_count_(voters.peers.size() - missing_count_) {
  SLIP_CHECK(missing_count_ <= voters.peers.size());
  for (const std::string& key : options_.keys) key_ids_.push_back(base::KeyIdOf(key));
  for (const auto& [endpoint, actor] : voters.peers)
    peers_.push_back({.endpoint = endpoint, .actor = actor});
}

absl::optional<QuorumRead::Outcome> QuorumRead::Start(absl::Time now, Outbox& outbox) {
  deadline_ = now + options_.timeout;
  for (Peer& peer : peers_) Call(peer, ReadVersionsRequest{key_ids_}, now, outbox);
  return Advance(now, outbox);
}

absl::optional<QuorumRead::Outcome> QuorumRead::OnReply(
    CallId call_id, const absl::StatusOr<PeerResponse>& response, absl::Time now, Outbox& outbox) {
  Peer& peer = peers_[call_id];
  peer.is_called = false;
  if (phase_ == Phase::kOver || (phase_ != Phase::kVersions && !peer.is_chosen))
    return absl::nullopt;
  const absl::Status status =
      response.ok() ? TakeResponse(*response, now, peer) : response.status();
  if (status.ok()) return Advance(now, outbox);
  if (phase_ == Phase::kVersions && spare_count_ > 0) {
    --spare_count_;
    return absl::nullopt;
  }
  return End(base::WithReason(
      absl::UnavailableError(absl::StrCat("a read at level ", LevelName(options_.level), " needs ",
                                          peer.endpoint, ": ", status.message())),
      kReasonLevelUnreachable));
}

absl::Status QuorumRead::TakeResponse(const PeerResponse& response, absl::Time now, Peer& peer) {
  constexpr absl::string_view kNoVote = "it has restarted, or has yet to catch up";
  if (phase_ == Phase::kFetch) {
    const absl::Status status =
        ApplyFetched(store_, std::get<FetchRecordsResponse>(response), limits_, now, peer.to_move);
    store_.feed().Wake();
    return status;
  }
  if (phase_ == Phase::kWriteBack) {
    const auto& pushed = std::get<PushRecordsResponse>(response);
    if (pushed.actor != peer.actor) return absl::UnavailableError(kNoVote);
    if (pushed.held_back_count == 0) return absl::OkStatus();
    return absl::UnavailableError("it holds a record back, as two clocks are too far apart");
  }
  const auto& told = std::get<ReadVersionsResponse>(response);
  if (told.actor != peer.actor || !told.votes) return absl::UnavailableError(kNoVote);
  if (told.versions.size() != key_ids_.size()) {
    return absl::InvalidArgumentError(
        absl::StrCat(told.versions.size(), " versions of ", key_ids_.size(), " keys"));
  }
  peer.versions = told.versions;
  peer.is_chosen = true;
  --missing_count_;
  return absl::OkStatus();
}

absl::optional<QuorumRead::Outcome> QuorumRead::Advance(absl::Time now, Outbox& outbox) {
  if (missing_count_ > 0) return absl::nullopt;
  if (phase_ == Phase::kVersions) PlanFetches();
  while (true) {
    const absl::StatusOr<bool> is_moving = Move(now, outbox);
    if (!is_moving.ok()) return End(is_moving.status());
    if (*is_moving) return absl::nullopt;
    if (phase_ == Phase::kWriteBack) return End(std::move(results_));
    if (const absl::Status status = ReadAndPlanWriteBack(now); !status.ok()) return End(status);
  }
}

void QuorumRead::PlanFetches() {
  phase_ = Phase::kFetch;
  for (size_t index = 0; index < key_ids_.size(); ++index) {
    base::Version newest = store_.VersionOf(key_ids_[index]);
    Peer* holder = nullptr;
    for (Peer& peer : peers_) {
      if (!peer.is_chosen || peer.versions[index].version <= newest) continue;
      newest = peer.versions[index].version;
      holder = &peer;
    }
    if (holder != nullptr) holder->to_move.push_back({key_ids_[index], newest});
  }
}

absl::Status QuorumRead::ReadAndPlanWriteBack(absl::Time now) {
  phase_ = Phase::kWriteBack;
  const std::vector<absl::string_view> keys(options_.keys.begin(), options_.keys.end());
  for (auto& read : store_.engine().GetMany(keys, now, options_.bytes_max)) {
    if (!read.ok()) return read.status();
    const size_t index = results_.size();
    for (Peer& peer : peers_) {
      if (peer.is_chosen && peer.versions[index].version < read->version) {
        peer.to_move.push_back({key_ids_[index], read->version});
      }
    }
    read->lsn = store_.ReleaseLsn(read->lsn);
    results_.push_back(*std::move(read));
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> QuorumRead::Move(absl::Time now, Outbox& outbox) {
  for (Peer& peer : peers_) {
    if (peer.is_called || peer.to_move.empty()) continue;
    if (phase_ == Phase::kFetch) {
      Call(peer, FetchOf(peer.to_move), now, outbox);
      continue;
    }
    SLIP_ASSIGN_OR_RETURN(FetchRecordsResponse own,
                          AnswerFetchRecords(store_, FetchOf(peer.to_move), limits_));
    if (own.records.size() < own.handled_count) {
      return base::WithReason(absl::DataLossError("a record to be written back is damaged"),
                              base::kReasonRecordDamaged);
    }
    peer.to_move.erase(peer.to_move.begin(), peer.to_move.begin() + own.handled_count);
    PushRecordsRequest push;
    for (storage::Record& record : own.records)
      push.groups.emplace_back().push_back(std::move(record));
    Call(peer, std::move(push), now, outbox);
  }
  return std::any_of(peers_.begin(), peers_.end(),
                     [](const Peer& peer) { return peer.is_chosen && peer.is_called; });
}

void QuorumRead::Call(Peer& peer, PeerRequest request, absl::Time now, Outbox& outbox) {
  peer.is_called = true;
  outbox.calls.push_back(
      {.call_id = static_cast<CallId>(&peer - peers_.data()),
       .endpoint = peer.endpoint,
       .request = std::move(request),
       .release_lsn = phase_ == Phase::kWriteBack ? store_.ExposedLsn() : 0,
       .timeout = std::clamp(deadline_ - now, absl::ZeroDuration(), options_.timeout)});
}

QuorumRead::Outcome QuorumRead::End(Outcome outcome) {
  phase_ = Phase::kOver;
  return outcome;
}

}  // namespace slipstream::node
