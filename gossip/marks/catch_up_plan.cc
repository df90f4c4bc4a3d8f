#include "gossip/marks/catch_up_plan.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/contact.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {
namespace {

// A member gets so many times the patience for a push to catch up by itself.
constexpr int kPatiencesForBases = 8;

}  // namespace

void CatchUpPlan::OnHeads(NodeId node_id, const Token& heads, absl::Time now,
                          absl::Duration patience) {
  Source& source = sources_[node_id];
  NoteUnexplained(heads, now + kPatiencesForBases * patience, source);
  // A writer that only the member can reach is always ahead again: catch-ups would have no pause.
  const bool has_rested = now - source.not_before >= patience / 4;
  for (const base::Version& head : heads) {
    if (has_rested && !peer_marks_.Runs(head.actor)) source.wanted.Add(head);
  }
  if (!ledger_.Covers(source.expected)) {
    if (now < source.expected_by) return;
    if (IsGettingOn(source)) return Await(now + patience, source);
    source.wanted.Add(source.expected);
  } else if (!round_.Needs(node_id) && !source.was_required) {
    source.error = absl::OkStatus();  // Others have brought what that catch-up was for.
  }
  source.expected = heads;
  Await(now + patience, source);
}

void CatchUpPlan::NoteUnexplained(const Token& heads, absl::Time until, Source& source) const {
  Token unexplained;
  for (const base::Version& head : ledger_.heads()) {
    const bool is_past =
        head.actor != kEveryActor && head.actor != actor_ && !peer_marks_.Runs(head.actor);
    if (is_past && !heads.Covers(head)) unexplained.Add(head);
  }
  if (unexplained == source.unexplained) return;
  source.explain_at = unexplained.empty() ? absl::InfiniteFuture() : until;
  source.unexplained = std::move(unexplained);
}

bool CatchUpPlan::NeedsBase(const Source& source, absl::Time now) const {
  if (now < source.explain_at) return false;
  const Token heads = ledger_.heads();
  return std::any_of(source.unexplained.begin(), source.unexplained.end(),
                     [&](const base::Version& head) { return heads.Of(head.actor) == head.hlc; });
}

bool CatchUpPlan::IsGettingOn(const Source& source) const {
  return std::all_of(
      source.expected.begin(), source.expected.end(), [&](const base::Version& head) {
        return ledger_.Covers({head}) ||
               (peer_marks_.Runs(head.actor) && ledger_.Of(head.actor) > source.had.Of(head.actor));
      });
}

void CatchUpPlan::Await(absl::Time until, Source& source) const {
  source.expected_by = until;
  source.had = {};
  for (const base::Version& head : source.expected) {
    source.had.Add(base::Version{ledger_.Of(head.actor), head.actor});
  }
}

void CatchUpPlan::Postpone(NodeId node_id, absl::Time until) {
  Source& source = sources_[node_id];
  source.not_before = until;
  WantAgain(source);
}

void CatchUpPlan::WantAgain(Source& source) {
  source.wanted.Add(source.pursued);
  source.wanted.Add(source.expected);
}

void CatchUpPlan::ForgetFailures() {
  for (auto& [node_id, source] : sources_) {
    source.error = absl::OkStatus();
    source.pause = absl::ZeroDuration();
    source.not_before = absl::InfinitePast();
  }
}

absl::optional<NodeId> CatchUpPlan::Next(absl::Time now) {
  if (const absl::optional<NodeId> required = NextRequired(now)) return required;
  return Take(now, [this, now](NodeId node_id, const Source& source) {
    const EpochProgress& theirs = peer_marks_.Find(node_id)->heartbeat.progress;
    // It has forgotten deletes that this node may lack.
    if (theirs.floor.hlc > ledger_.stable()) return false;
    // What a former member has, only the state transfer may bring.
    return IsSeated(peer_marks_.members().Find(node_id)->role) &&
           (round_.Needs(node_id) || !ledger_.Covers(source.wanted) || NeedsBase(source, now));
  });
}

absl::optional<NodeId> CatchUpPlan::NextRequired(absl::Time now) {
  for (auto& [node_id, source] : sources_)
    source.was_required = std::exchange(source.is_required, false);
  return Take(now, [](NodeId, const Source& source) { return source.was_required; });
}

bool CatchUpPlan::MayServe(const Member& member) const {
  const PeerMarks::Peer* const peer = peer_marks_.Find(member);
  return peer != nullptr && peer_marks_.IsInEpoch(*peer);
}

absl::optional<NodeId> CatchUpPlan::Take(absl::Time now,
                                         absl::FunctionRef<bool(NodeId, const Source&)> due) {
  std::erase_if(sources_,
                [this](const auto& each) { return peer_marks_.Find(each.first) == nullptr; });
  absl::optional<NodeId> next;
  for (const Member* const member : peer_marks_.members().others()) {
    if (!MayServe(*member)) continue;
    const NodeId node_id = member->node_id();
    const Source& source = sources_[node_id];
    if (now < source.not_before || !due(node_id, source)) continue;
    if (!next.has_value() || source.turn < sources_[*next].turn) next = node_id;
  }
  if (next.has_value()) {
    Source& source = sources_[*next];
    source.turn = ++turn_;
    source.pursued = std::exchange(source.wanted, {});
  }
  return next;
}

absl::optional<NodeId> CatchUpPlan::NextHealer(bool is_damaged, absl::Time now,
                                               absl::Duration interval) {
  std::vector<NodeId> healers;
  for (const Member* const member : peer_marks_.members().others()) {
    if (IsSeated(member->role) && MayServe(*member)) healers.push_back(member->node_id());
  }
  if (!is_damaged || healers.empty()) {
    damaged_since_.reset();
    return absl::nullopt;
  }
  const bool is_new = !damaged_since_.has_value();
  if (!is_new && now < next_healing_) return absl::nullopt;
  if (is_new) damaged_since_ = now;
  // At first, the time that an audit takes.
  next_healing_ = now + std::clamp((now - *damaged_since_) / 2, 4 * interval, 3600 * interval);
  if (is_new) return absl::nullopt;
  return healers[healing_count_++ % healers.size()];
}

void CatchUpPlan::OnEnded(NodeId node_id, const absl::Status& status, absl::Time now,
                          absl::Duration interval) {
  Source& source = sources_[node_id];
  source.error = status;
  source.pause = status.ok()
                     ? absl::ZeroDuration()
                     : std::clamp(2 * source.pause, interval / 2, kPauseIntervalsMax * interval);
  source.not_before = now + source.pause;
  if (!status.ok()) return WantAgain(source);
  if (now >= source.explain_at) source.explain_at = absl::InfiniteFuture();
}

bool CatchUpPlan::LeavesToPushes(const Token& token) const {
  const auto may_come = [this](const base::Version& version) {
    return peer_marks_.Runs(version.actor) || ledger_.Covers({version});
  };
  const auto is_content = [this](const auto& each) {
    return ledger_.Covers(each.second.pursued) && ledger_.Covers(each.second.wanted);
  };
  return std::all_of(token.begin(), token.end(), may_come) &&
         std::all_of(sources_.begin(), sources_.end(), is_content);
}

absl::Time CatchUpPlan::NextPauseEnd(absl::Time now) const {
  absl::Time end = absl::InfiniteFuture();
  for (const auto& [node_id, source] : sources_) {
    if (source.not_before > now) end = std::min(end, source.not_before);
  }
  return end;
}

absl::Status CatchUpPlan::ErrorOf(NodeId node_id) const {
  const auto source = sources_.find(node_id);
  if (peer_marks_.Find(node_id) == nullptr || source == sources_.end()) return absl::OkStatus();
  const bool is_needed = round_.Needs(node_id) || source->second.was_required ||
                         !ledger_.Covers(source->second.expected);
  return is_needed ? source->second.error : absl::OkStatus();
}

bool CatchUpPlan::IsStuck() const {
  return std::any_of(sources_.begin(), sources_.end(),
                     [this](const auto& each) { return !ErrorOf(each.first).ok(); });
}

}  // namespace slipstream::gossip
