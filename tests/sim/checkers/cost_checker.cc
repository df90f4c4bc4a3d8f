#include "tests/sim/checkers/cost_checker.h"

#include "absl/strings/str_cat.h"

namespace slipstream::sim {
namespace {

// What a node may spend with each peer: docs/internals/replication.md, "What a repair costs".
constexpr uint64_t kFixedBytes = 4000;
constexpr uint64_t kBytesPerDifference = 1000;
constexpr uint64_t kBytesPerTombstone = 36;
constexpr uint64_t kBytesPerLife = 100;

}  // namespace

void CostChecker::OnFallenBehind(const Lag& lag) {
  lag_ = lag;
  bytes_.clear();
}

void CostChecker::OnSearched(size_t node, size_t peer, size_t bytes) {
  if (!lag_.has_value()) return;
  const uint64_t spent = bytes_[{node, peer}] += bytes;
  const uint64_t allowed = kFixedBytes + kBytesPerDifference * lag_->key_count +
                           kBytesPerTombstone * lag_->tombstone_count + kBytesPerLife * life_count_;
  if (spent <= allowed) return;
  failures_->Report("P5 cost",
                    absl::StrCat("node ", node, " has spent ", spent, " bytes with node ", peer,
                                 " to find ", lag_->key_count, " keys, of at most ", allowed));
}

}  // namespace slipstream::sim
