#include "tests/sim/checkers/vote_checker.h"

#include "absl/strings/str_cat.h"

namespace slipstream::sim {

void VoteChecker::OnReplaced(size_t node, Replacement replacement) {
  in_epoch_.erase(node);
  if (replacement == Replacement::kEmpty) {
    excused_.erase(node);
  } else {
    excused_.insert(node);
  }
}

void VoteChecker::OnGlance(size_t node, node::Replica& replica) {
  if (excused_.contains(node) || !replica.heartbeat().votes) return;
  for (const auto& [name, key] : copies_->keys()) {
    const Copies::Copy& copy = key.copies[node];
    const base::Version owed = in_epoch_.contains(node) ? copy.shared : copy.former;
    if (copy.visible >= owed || key.lost.contains(owed)) continue;
    failures_->Report("vote", absl::StrCat("node ", node, " votes, but has forgotten ", name, "@",
                                           base::ToString(owed)));
  }
}

}  // namespace slipstream::sim
