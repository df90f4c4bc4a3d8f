#include "node/service/read_through.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "gossip/marks/level.h"
#include "merkle/reconcile_message.h"
#include "node/store/scope.h"
#include "storage/entry.h"

namespace slipstream::node {

ReadThrough::ReadThrough(ReplicaStore* store, const ReadSources& sources,
                         ReadThroughOptions options, const PeerAnswerLimits& limits)
    : store_(*store), options_(std::move(options)), limits_(limits), owed_(sources.owed) {
  SLIP_CHECK(!sources.peers.empty());
  limits_.scope = sources.scope;
  for (const ReadSources::Peer& peer : sources.peers)
    sources_.push_back({.endpoint = peer.endpoint, .actor = peer.actor, .marks = peer.marks});
}

absl::optional<ReadThrough::Outcome> ReadThrough::Start(absl::Time now, Outbox& outbox) {
  deadline_ = now + options_.timeout;
  for (Source& source : sources_) Call(source, ReadVersionsRequest{options_.key_ids}, now);
  return Conclude(outbox);
}

absl::optional<ReadThrough::Outcome> ReadThrough::OnReply(CallId call_id,
                                                          absl::StatusOr<PeerResponse> response,
                                                          absl::Time now, Outbox& outbox) {
  calls_.OnReply({.call_id = call_id, .response = std::move(response), .at = {now, now}});
  return Conclude(outbox);
}

absl::optional<ReadThrough::Outcome> ReadThrough::Conclude(Outbox& outbox) {
  if (outcome_.has_value()) conversation_.reset();
  if (conversation_.has_value()) calls_.MoveTo(outbox);
  return std::exchange(outcome_, absl::nullopt);
}

template <typename Request>
void ReadThrough::Call(Source& source, Request request, absl::Time now) {
  Route route{.endpoint = source.endpoint,
              .timeout = std::clamp(deadline_ - now, absl::ZeroDuration(), options_.answer_timeout),
              .scope = limits_.scope};
  conversation_->Call(std::move(route), std::move(request), [this, &source](auto reply) {
    absl::Status status = reply.response.status();
    if (status.ok()) status = Take(*std::move(reply.response), reply.at.wall, source);
    if (!status.ok() || source.to_fetch.empty()) return End(source, status);
    Call(source, FetchOf(source.to_fetch), reply.at.wall);
  });
}

absl::Status ReadThrough::Take(const ReadVersionsResponse& told, absl::Time now, Source& source) {
  const std::vector<base::KeyId>& key_ids = options_.key_ids;
  // It may have restarted on an empty disk.
  if (told.actor != source.actor) return ScopeChanged("the source has restarted");
  if (told.versions.size() != key_ids.size()) {
    return merkle::InvalidMessage(
        absl::StrCat(told.versions.size(), " versions of ", key_ids.size(), " keys"));
  }
  source.has_told = true;
  const bool fills = limits_.scope->floor.has_value();
  if (fills) SLIP_RETURN_IF_ERROR(DiscardForgotten(told, now));
  if (!fills && told.floor > store_.ledger().stable()) return ScopeChanged("this node is stale");
  // A node that is not stale has all up to its floor, and may have forgotten it.
  const base::Hlc settled = fills ? 0 : store_.ledger().floor();
  for (size_t index = 0; index < key_ids.size(); ++index) {
    const base::Version& theirs = told.versions[index].version;
    if (theirs.hlc > settled && store_.VersionOf(key_ids[index]) < theirs)
      source.to_fetch.push_back({key_ids[index], theirs});
  }
  return absl::OkStatus();
}

absl::Status ReadThrough::DiscardForgotten(const ReadVersionsResponse& told, absl::Time now) {
  std::vector<base::KeyId> forgotten;
  for (size_t index = 0; index < options_.key_ids.size(); ++index) {
    const base::Version own = store_.VersionOf(options_.key_ids[index]);
    // For a key in quarantine a source names its last HLC, with whatever actor.
    if (own.hlc <= *limits_.scope->floor && told.versions[index].version.hlc < own.hlc)
      forgotten.push_back(options_.key_ids[index]);
  }
  if (forgotten.empty()) return absl::OkStatus();
  // Before a copy is set aside, which each further try would add to.
  SLIP_RETURN_IF_ERROR(store_.CheckScope(*limits_.scope));
  if (!store_.floors().is_stale()) return ScopeChanged("this node is no longer stale");
  // A call may name a key twice.
  std::sort(forgotten.begin(), forgotten.end());
  forgotten.erase(std::unique(forgotten.begin(), forgotten.end()), forgotten.end());
  return store_.Discard(forgotten, now, *limits_.scope).status();
}

absl::Status ReadThrough::Take(FetchRecordsResponse records, absl::Time now, Source& source) {
  PeerAnswerLimits limits = limits_;
  const auto is_old = [floor = limits.scope->floor.value_or(0)](const storage::Record& record) {
    return record.version.hlc <= floor;
  };
  // A large store takes a while to raise its floor, and only old records need to wait for that.
  if (std::none_of(records.records.begin(), records.records.end(), is_old))
    limits.scope->floor.reset();
  SLIP_RETURN_IF_ERROR(store_.members().EndPristine());
  Fetched fetched;
  const absl::Status status =
      ApplyFetched(store_, std::move(records), limits, now, source.to_fetch, fetched);
  store_.feed().Wake();
  return status.ok() ? fetched.Shortfall() : status;
}

bool ReadThrough::IsRepaired() const {
  const auto is_paid = [this](const gossip::MemberWrites& owed) {
    return std::ranges::any_of(sources_, [&](const Source& each) {
      return each.is_through &&
             (each.actor == owed.actor || store_.ledger().Implies(each.marks, owed.writes));
    });
  };
  return std::ranges::any_of(sources_, &Source::is_through) && std::ranges::all_of(owed_, is_paid);
}

void ReadThrough::End(Source& source, const absl::Status& status) {
  source.is_over = true;
  source.is_through = status.ok();
  const bool is_repaired = IsRepaired();
  has_scope_changed_ = has_scope_changed_ || IsScopeChange(status);
  if (source.has_told) shortfall_.Update(status);
  const auto is_awaited = [is_repaired](const Source& each) {
    return !each.is_over && (each.has_told || !is_repaired);
  };
  if (std::any_of(sources_.begin(), sources_.end(), is_awaited)) return;
  if (is_repaired) {
    outcome_ = Result::kRepaired;
  } else if (has_scope_changed_) {
    outcome_ = Result::kScopeChanged;
  } else if (shortfall_.ok()) {
    outcome_ = Result::kUnanswered;
  } else {
    outcome_ = base::WithReason(
        absl::UnavailableError(absl::StrCat(
            "this node has yet to catch up, and cannot take a key as a member has it: ",
            shortfall_.message())),
        gossip::kReasonNodeStale);
  }
}

}  // namespace slipstream::node
