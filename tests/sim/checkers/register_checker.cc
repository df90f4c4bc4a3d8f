#include "tests/sim/checkers/register_checker.h"

#include "absl/strings/str_cat.h"
#include "gossip/marks/level.h"

namespace slipstream::sim {

void RegisterChecker::OnLevelAsked(const LevelCall& call) {
  if (!call.is_read) return;
  const base::Version floor = copies_->GreatestKept(call.key, returned_[call.key]);
  if (!IsForgottenByOldCopy(call.key, floor)) floors_[call.id] = floor;
}

void RegisterChecker::OnLevelReached(const LevelCall& call, const base::Version& version) {
  returned_[call.key].insert(version);
  const auto floor = floors_.extract(call.id);
  if (floor.empty() || version >= floor.mapped()) return;
  // The last disk that had it may have been replaced during the call.
  if (copies_->Of(call.key).lost.contains(floor.mapped())) return;
  failures_->Report("register", absl::StrCat("a read at level ", gossip::LevelName(call.level),
                                             " returns ", call.key, "@", base::ToString(version),
                                             " after ", base::ToString(floor.mapped())));
}

bool RegisterChecker::IsForgottenByOldCopy(absl::string_view key, const base::Version& version) {
  for (const auto& [node, replacement] : disks_) {
    const node::Replica* const replica = copies_->replica(node);
    if (replacement != Replacement::kOldCopy || replica == nullptr) continue;
    const Copies::Copy& copy = copies_->Of(key).copies[node];
    if (copy.visible < version && version <= copy.former && replica->heartbeat().votes) return true;
  }
  return false;
}

}  // namespace slipstream::sim
