#include "tests/sim/checkers/rewrite_checker.h"

#include "absl/strings/str_cat.h"

namespace slipstream::sim {

void RewriteChecker::OnExecuted(size_t, const ExecutedWrite& write) {
  const storage::Record& record = write.records[0];
  if (record.key != kMixedKey) return;
  const auto [known, is_put] = versions_.try_emplace(record.value, record.version);
  if (!is_put && !write.may_rewrite) rewritten_[record.version] = known->second;
}

void RewriteChecker::OnLevelReached(const LevelCall& call, const base::Version& version) {
  if (call.key == kMixedKey && !call.is_read) acknowledged_.insert(version);
}

void RewriteChecker::OnQuiesced(const std::vector<RestingNode>&) {
  for (const auto& [to, from] : rewritten_) {
    const auto put = acknowledged_.upper_bound(from);
    if (put == acknowledged_.end() || *put > to) continue;
    failures_->Report(
        "P11 undone",
        absl::StrCat("a read writes ", kMixedKey, "@", base::ToString(from), " again as ",
                     base::ToString(to), ", and so undoes the put ", base::ToString(*put)));
  }
}

}  // namespace slipstream::sim
