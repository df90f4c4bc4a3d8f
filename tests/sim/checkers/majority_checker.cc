#include "tests/sim/checkers/majority_checker.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "node/marks/level.h"

namespace slipstream::sim {

void MajorityChecker::OnLevelReached(const LevelCall& call, const base::Version& version) {
  const std::vector<Copies::Copy>& copies = copies_->Of(call.key).copies;
  size_t count = 0;
  for (size_t node = 0; node < copies.size(); ++node) {
    // Nobody can know that a disk was lost while its answer was on the way.
    const bool had_it = started_after_[node] >= call.id && copies[node].former >= version;
    if (copies[node].durable >= version || had_it) ++count;
  }
  if (call.level == node::Level::kAll ? count == copies.size() : 2 * count > copies.size()) return;
  failures_->Report("majority",
                    absl::StrCat(call.key, "@", base::ToString(version),
                                 call.is_read ? " is read" : " is acknowledged", " at level ",
                                 node::LevelName(call.level), ", but is on ", count, " of ",
                                 copies.size(), " disks"));
}

}  // namespace slipstream::sim
