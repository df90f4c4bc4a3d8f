#include "gossip/marks/pass_plan.h"

#include <algorithm>
#include <vector>

#include "base/version.h"

namespace slipstream::gossip {

void PassPlan::OnHeads(const std::string& endpoint, const Token& heads, absl::Time now,
                       absl::Duration patience) {
  Source& source = sources_[endpoint];
  // A writer that only the member can reach is always ahead again: passes would have no pause.
  const bool has_rested = now - source.not_before >= patience / 4;
  for (const base::Version& head : heads) {
    if (has_rested && !roster_.Runs(head.actor)) source.wanted.Add(head);
  }
  if (!ledger_.Covers(source.expected)) {
    if (now < source.expected_by) return;
    source.wanted.Add(source.expected);
  } else if (!round_.Needs(endpoint)) {
    source.error = absl::OkStatus();  // Others have brought what that pass was for.
  }
  source.expected = heads;
  source.expected_by = now + patience;
}

absl::optional<std::string> PassPlan::Next(absl::Time now) {
  std::erase_if(sources_,
                [this](const auto& each) { return roster_.members().count(each.first) == 0; });
  absl::optional<std::string> next;
  for (const auto& [endpoint, member] : roster_.members()) {
    const Source& source = sources_[endpoint];
    if (!member.standing.has_value() || now < source.not_before) continue;
    if (!round_.Needs(endpoint) && ledger_.Covers(source.wanted)) continue;
    if (!next.has_value() || source.turn < sources_[*next].turn) next = endpoint;
  }
  if (next.has_value()) {
    sources_[*next].turn = ++turn_;
    sources_[*next].wanted = {};
  }
  return next;
}

absl::optional<std::string> PassPlan::NextHealer(bool is_damaged, absl::Time now,
                                                 absl::Duration interval) {
  std::vector<std::string> healers;
  for (const auto& [endpoint, member] : roster_.members()) {
    if (is_damaged && member.standing.has_value()) healers.push_back(endpoint);
  }
  if (healers.empty()) {
    damaged_since_.reset();
    return absl::nullopt;
  }
  const bool is_new = !damaged_since_.has_value();
  if (!is_new && now < next_healing_) return absl::nullopt;
  if (is_new) damaged_since_ = now;
  // At first, the time that repair by tree takes.
  next_healing_ = now + std::clamp((now - *damaged_since_) / 2, 4 * interval, 3600 * interval);
  if (is_new) return absl::nullopt;
  return healers[healing_count_++ % healers.size()];
}

void PassPlan::OnEnded(const std::string& endpoint, const absl::Status& status, absl::Time now,
                       absl::Duration interval) {
  Source& source = sources_[endpoint];
  source.error = status;
  source.pause = status.ok()
                     ? absl::ZeroDuration()
                     : std::clamp(2 * source.pause, interval / 2, kPauseIntervalsMax * interval);
  source.not_before = now + source.pause;
  if (!status.ok()) source.wanted.Add(source.expected);
}

absl::Status PassPlan::ErrorOf(const std::string& endpoint) const {
  const auto member = roster_.members().find(endpoint);
  const auto source = sources_.find(endpoint);
  if (member == roster_.members().end() || source == sources_.end()) return absl::OkStatus();
  const bool is_needed = round_.Needs(endpoint) || !ledger_.Covers(source->second.expected);
  return is_needed && member->second.standing.has_value() ? source->second.error : absl::OkStatus();
}

bool PassPlan::IsStuck() const {
  return std::any_of(sources_.begin(), sources_.end(),
                     [this](const auto& each) { return !ErrorOf(each.first).ok(); });
}

}  // namespace slipstream::gossip
