// Accidents: what strikes the plain users' cluster. Each leaves a backlog: large values that a node
// has missed, behind links that are so long that the fetch takes seconds.
#ifndef SLIPSTREAM_TESTS_SIM_PLAIN_ACCIDENTS_H_
#define SLIPSTREAM_TESTS_SIM_PLAIN_ACCIDENTS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/random.h"
#include "tests/sim/node_host.h"
#include "tests/sim/plain/truth.h"
#include "tests/sim/plain/users.h"
#include "tests/sim/world.h"

namespace slipstream::sim::plain {

// Not thread-safe; owned by the run. Its methods let time pass.
class Accidents {
 public:
  struct Kind {
    absl::string_view name;
    void (Accidents::*strike)();
    bool may_linger = false;  // No search need find all of it, so the next would be a second one.
  };
  static const Kind& KindOf(uint64_t number);

  // All must outlive this object.
  Accidents(std::vector<NodeHost*> hosts, World* world, Truth* truth, Users* users,
            base::Random rng)
      : hosts_(std::move(hosts)), world_(*world), truth_(*truth), users_(*users), rng_(rng) {}

  // Returns when all machines run, and all links work. Those of the struck nodes stay long.
  void Strike(const Kind& kind);
  // Writes `count` large values at `node`.
  void Load(size_t node, int count);
  // Whether all nodes run, and agree on the keys that were loaded.
  bool IsBacklogFetched();

  size_t victim() const { return victim_; }

 private:
  void Reboot();
  void RebootCutOff();
  void CutPower();
  void Pause();
  void CutLink();
  void CutLinkTwice();
  void ReplaceDisk();
  void ReplaceDiskCutOff();
  void Damage();
  void FailReads();
  void FailAllReads();
  void SlowDown();

  // Tells the truth, and gives the links of `node` their length.
  void Hit(size_t node, Harm harm);
  void SetCut(Nodes side);
  void CrashVictim();
  void GiveNewDisk();
  void FailReadsOf(Nodes nodes);
  // Lets the others write for longer than news may take.
  void StayAway();
  size_t DrawUnstruck();
  absl::Duration Between(absl::Duration least, absl::Duration most);
  void RunFor(absl::Duration time);

  const std::vector<NodeHost*> hosts_;
  World& world_;
  Truth& truth_;
  Users& users_;
  base::Random rng_;
  size_t victim_ = 0;
  std::vector<std::string> backlog_;
};

}  // namespace slipstream::sim::plain

#endif  // SLIPSTREAM_TESTS_SIM_PLAIN_ACCIDENTS_H_
