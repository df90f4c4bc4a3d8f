#include "tests/sim/checkers/epoch_checker.h"

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "gossip/members/epoch.h"

namespace slipstream::sim {

void EpochChecker::OnEntered(size_t node, const gossip::Epoch& epoch) {
  if (epochs_.try_emplace(epoch.number, epoch).first->second == epoch) return;
  failures_->Report("epoch", absl::StrCat("node ", node, " enters another epoch ", epoch.number,
                                          " than others have"));
}

}  // namespace slipstream::sim
