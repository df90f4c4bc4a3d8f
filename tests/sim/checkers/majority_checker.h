// MajorityChecker: at the moment when a node lets go of a write or a read at a level, the version,
// or a newer one, is durable on as many disks as the level says.
#ifndef SLIPSTREAM_TESTS_SIM_CHECKERS_MAJORITY_CHECKER_H_
#define SLIPSTREAM_TESTS_SIM_CHECKERS_MAJORITY_CHECKER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "base/key_id.h"
#include "base/version.h"
#include "tests/sim/checkers/checker.h"
#include "tests/sim/checkers/copies.h"
#include "tests/sim/failure.h"

namespace slipstream::sim {

class MajorityChecker final : public Checker {
 public:
  // As NodeHost::VersionAfterPowerLoss.
  using ReadDisk = std::function<base::Version(size_t node, const base::KeyId& key_id)>;

  // The pointers must outlive the checker.
  MajorityChecker(Copies* copies, ReadDisk read_disk, FailureLog* failures)
      : copies_(copies), read_disk_(std::move(read_disk)), failures_(failures) {}

  void OnLevelAsked(const LevelCall& call) override { last_call_id_ = call.id; }
  void OnLevelReached(const LevelCall& call, const base::Version& version) override;
  void OnStarted(size_t node, node::Replica&) override { started_after_[node] = last_call_id_; }

 private:
  Copies* const copies_;
  const ReadDisk read_disk_;
  FailureLog* const failures_;
  uint64_t last_call_id_ = 0;
  std::map<size_t, uint64_t> started_after_;  // The last call before each node's last start.
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CHECKERS_MAJORITY_CHECKER_H_
