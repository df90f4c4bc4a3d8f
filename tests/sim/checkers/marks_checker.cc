#include "tests/sim/checkers/marks_checker.h"

#include "absl/strings/str_cat.h"
#include "base/key_id.h"
#include "base/version.h"
#include "gossip/marks/audit.h"
#include "gossip/marks/level.h"
#include "gossip/marks/marks.h"
#include "tests/sim/checkers/dump.h"

namespace slipstream::sim {

void MarksChecker::OnAcknowledged(size_t node, const ExecutedWrite& write) {
  acknowledged_[node].Add(write.records.back().version);
}

void MarksChecker::OnCrashed(size_t node) {
  node::Replica& replica = *replicas_.at(node);
  CheckAudit(node, replica);
  if (!replica.store().keeper().save_error().ok()) unsaved_.insert(node);
  if (copies_->crashes_cost() == CrashesCost::kUnsynced) acknowledged_.erase(node);
}

void MarksChecker::OnStarted(size_t node, node::Replica& replica) {
  replicas_[node] = &replica;
  // A life whose disk never took its marks leaves none: docs/internals/replication.md, "Where it
  // ends".
  if (unsaved_.erase(node) != 0 && replica.store().ledger().heads().empty()) {
    acknowledged_.erase(node);
  }
  OnGlance(node, replica);
}

void MarksChecker::OnGlance(size_t node, node::Replica& replica) {
  if (!damaged_.contains(node)) CheckMarks(node, replica);
  CheckAudit(node, replica);
}

void MarksChecker::OnQuiesced(const std::vector<RestingNode>& nodes) {
  for (size_t node = 0; node < nodes.size(); ++node) {
    node::Replica& replica = *nodes[node].replica;
    CheckMarks(node, replica);
    CheckAudit(node, replica);
    std::map<base::KeyId, base::Version> versions = VersionsOf(replica.engine());
    for (const auto& [name, key] : copies_->keys()) {
      const base::Version held = versions[key.id];
      if (key.kept.upper_bound(held) != key.kept.end() &&
          replica.store().quarantine().Hides(key.id, held))
        failures_->Report("marks", absl::StrCat("node ", node, " never heals ", name));
    }
    for (const auto& [writer, token] : acknowledged_) {
      if (replica.Admits(token, gossip::Level::kOne)) continue;
      failures_->Report("liveness",
                        absl::StrCat("node ", node, " never admits the token of what node ", writer,
                                     " has acknowledged"));
    }
  }
}

void MarksChecker::CheckMarks(size_t node, node::Replica& replica) {
  const gossip::Marks marks = replica.store().ledger().marks();
  const gossip::Token ahead = replica.store().ledger().ahead();
  std::map<base::KeyId, base::Version> versions = VersionsOf(replica.engine());
  for (const auto& [name, key] : copies_->keys()) {
    const base::Version held = versions[key.id];
    if (replica.store().keeper().is_surveyed() && !marks.Covers(held) && !ahead.Covers(held)) {
      failures_->Report("marks",
                        absl::StrCat("node ", node, " holds ", name, "@", base::ToString(held),
                                     ", which is neither covered nor ahead"));
    }
    for (auto newer = key.kept.upper_bound(held); newer != key.kept.end(); ++newer) {
      if (!marks.Covers(*newer)) continue;
      // A peer whose clock was set back has lost values, and hands their quarantine on with its
      // marks.
      const base::Version just_below{
          .hlc = newer->hlc, .actor = base::ActorId{static_cast<uint64_t>(newer->actor) - 1}};
      if (replica.store().quarantine().Hides(key.id, just_below)) continue;
      failures_->Report("marks",
                        absl::StrCat("node ", node, " covers ", name, "@", base::ToString(*newer),
                                     ", but holds ", base::ToString(held)));
    }
  }
}

void MarksChecker::CheckAudit(size_t node, node::Replica& replica) {
  if (damaged_.contains(node)) return;
  const gossip::Faults::Report report = replica.store().faults().report();
  for (const gossip::Fault& fault : report.latest) {
    if (copies_->Of(fault.key).lost.contains(fault.version)) continue;
    failures_->Report("marks", absl::StrCat("the audit of node ", node, " finds that it lacked ",
                                            fault.key, "@", base::ToString(fault.version)));
  }
}

}  // namespace slipstream::sim
