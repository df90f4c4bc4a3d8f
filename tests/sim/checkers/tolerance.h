// Tolerance: whether the faults of a run are still within what level SERIAL promises to bear.
//
// They are not once an old copy or a clone of a disk is put in, as it may vote before anybody
// notices: "Limitations" in docs/members.md. Nor are they once half of the nodes have lost writes
// at one time, by an empty or a damaged disk. A node has made up for that when it is ready again.
// What has happened before is judged all the same.
#ifndef SLIPSTREAM_TESTS_SIM_CHECKERS_TOLERANCE_H_
#define SLIPSTREAM_TESTS_SIM_CHECKERS_TOLERANCE_H_

#include <cstddef>
#include <cstdint>
#include <set>

#include "tests/sim/checkers/checker.h"

namespace slipstream::sim {

// It must hear of each event before the checkers that ask it.
class Tolerance final : public Checker {
 public:
  explicit Tolerance(size_t node_count) : node_count_(node_count) {}

  void OnDamaged(size_t node) override;
  void OnReplaced(size_t node, Replacement replacement) override;
  void OnReady(size_t node, uint64_t) override { forgetful_.erase(node); }

  bool is_exceeded() const { return is_exceeded_; }

 private:
  const size_t node_count_;
  std::set<size_t> forgetful_;
  bool is_exceeded_ = false;
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CHECKERS_TOLERANCE_H_
