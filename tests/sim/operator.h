// Operator: adds, removes and replaces members at random times, and gives nodes empty disks, old
// ones and restored ones. It never takes more than a minority's data.

#ifndef SLIPSTREAM_TESTS_SIM_OPERATOR_H_
#define SLIPSTREAM_TESTS_SIM_OPERATOR_H_

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "base/random.h"
#include "gossip/members/epoch.h"
#include "gossip/members/order.h"
#include "storage/io/memory_file_system.h"
#include "tests/sim/checkers/epoch_checker.h"
#include "tests/sim/node_host.h"
#include "tests/sim/world.h"

namespace slipstream::sim {

// How often each deed is drawn, relative to the others; 0: never.
struct DeedWeights {
  uint64_t join = 1;
  uint64_t add = 1;
  uint64_t remove = 1;
  uint64_t replace = 1;
  uint64_t empty = 1;
  uint64_t copy = 1;      // A disk, or a snapshot of it, is kept,
  uint64_t put_back = 1;  // and takes the place of the present one.
};

// Not thread-safe; owned by the simulation, which must outlive all that was scheduled.
class Operator {
 public:
  // `hosts`, `epochs` and `world` must outlive the operator.
  Operator(const DeedWeights& weights, absl::Duration gap_max, std::vector<NodeHost*> hosts,
           const EpochChecker* epochs, World* world, base::Random rng)
      : weights_(weights),
        gap_max_(gap_max),
        hosts_(std::move(hosts)),
        epochs_(*epochs),
        world_(*world),
        rng_(rng) {}

  void Start() { ScheduleNext(); }
  void Stop() { is_over_ = true; }

  // Returns the machine that has, or is to get, `seat` of the latest epoch.
  NodeHost& HostOf(const gossip::Seat& seat) const;
  // Whether the node in `seat` is up, and ready in the latest epoch.
  bool IsReady(const gossip::Seat& seat) const;

 private:
  void ScheduleNext();
  void Act();
  // Returns a machine that is not needed, down and with an empty or an old disk; null if none.
  NodeHost* TakeSpare();
  void Join();
  void Place(gossip::Order::Kind kind);
  void Remove();
  void Order(gossip::Order order);
  void Copy(NodeHost& host);
  void Lose(const gossip::Seat& seat, std::unique_ptr<storage::MemoryFileSystem> disk);
  // Starts `host` with the present members as its peers; or, if it `joins`, with one of them.
  enum class Way { kPeers, kJoin };
  void Launch(NodeHost& host, Way way);
  // Whether all voters are ready, and no change is under way.
  bool IsCalm() const;
  // That of the leader more often than the others.
  const gossip::Seat& AnySeat();

  const DeedWeights weights_;
  const absl::Duration gap_max_;
  const std::vector<NodeHost*> hosts_;
  const EpochChecker& epochs_;
  World& world_;
  base::Random rng_;
  std::map<NodeHost*, std::unique_ptr<storage::MemoryFileSystem>> copies_;
  std::map<NodeHost*, absl::Time> needed_until_;  // It was started to become a member.
  absl::Time ordered_until_ = absl::InfinitePast();
  bool is_over_ = false;
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_OPERATOR_H_
