// Nemesis: does to nodes, links and disks what the world does, at random times.
#ifndef SLIPSTREAM_TESTS_SIM_NEMESIS_H_
#define SLIPSTREAM_TESTS_SIM_NEMESIS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "absl/time/time.h"
#include "base/random.h"
#include "storage/io/memory_file_system.h"
#include "tests/sim/node_host.h"
#include "tests/sim/world.h"

namespace slipstream::sim {

// How often each fault is drawn, relative to the others; 0: never.
struct FaultWeights {
  uint64_t power_loss = 4;
  uint64_t kill = 2;
  uint64_t stop = 2;
  uint64_t pause = 2;
  uint64_t isolation = 2;          // One node from all others.
  uint64_t one_way_cut = 2;        // From one node to another, not back.
  uint64_t partial_partition = 2;  // Between two nodes that both reach a third.
  uint64_t clog = 2;               // A slow link: what is sent later arrives earlier elsewhere.
  uint64_t disk_failure = 1;       // A sync or a write fails once.
  uint64_t peer_change = 2;        // A node is given some of its peers, in another order.
  uint64_t emptied_disk = 1;
  uint64_t old_copy = 1;    // A disk is copied, and the copy is put back later.
  uint64_t clone = 1;       // A node runs on a copy of another's disk, until that is emptied.
  uint64_t clock_jump = 1;  // While the node runs; and back again later.
  uint64_t freeze = 0;  // A pause, after which the node is cut off for a while and hears no news.
  uint64_t disk_hang = 0;
};

struct NemesisConfig {
  FaultWeights weights;
  absl::Duration gap_max = absl::Seconds(1);            // Between two faults.
  absl::Duration duration_max = absl::Seconds(4);       // Of one.
  absl::Duration clock_step_max = absl::Seconds(5);     // Forth or back.
  absl::Duration clock_offset_max = absl::Seconds(15);  // No step at a restart goes beyond.
  bool loses_clocks = false;    // Some restarts are of a machine whose clock starts in 1970.
  bool aims_at_leader = false;  // Most faults then strike the leader of serial calls.
};

// Not thread-safe; owned by the simulation, which must outlive all that was scheduled.
class Nemesis {
 public:
  // `world` must outlive the nemesis; so must `hosts`.
  Nemesis(const NemesisConfig& config, std::vector<NodeHost*> hosts, World* world,
          base::Random rng);

  void Start() { ScheduleNext(); }
  // Ends all faults: nodes are up, know each other, links are whole, disks sound.
  void Heal();
  uint64_t fault_count() const { return fault_count_; }

 private:
  void ScheduleNext();
  void Strike();
  size_t DrawVictim();
  void Crash(NodeHost& host, Death death);
  void Restart(NodeHost& host);
  void Empty(NodeHost& host);
  void CopyAndPutBack(NodeHost& host, absl::Duration duration);
  void Clone(NodeHost& source, NodeHost& target, absl::Duration duration);
  void JumpClock(NodeHost& host, absl::Duration duration);
  void SetClock(NodeHost& host);
  void SetRight(NodeHost& host);
  void Isolate(size_t node, absl::Duration duration);
  void Freeze(NodeHost& host, absl::Duration duration);
  void Cut(size_t from, size_t to, absl::Duration duration);
  void Clog(size_t from, size_t to, absl::Duration duration);
  void FailDisk(NodeHost& host, absl::Duration duration);
  void HangDisk(NodeHost& host, absl::Duration duration);
  void ChangePeers(absl::Duration duration);

  const NemesisConfig config_;
  const std::vector<NodeHost*> hosts_;
  World* const world_;
  base::Random rng_;
  std::map<NodeHost*, absl::Duration> lost_;  // What clocks that were lost, or jumped, are behind.
  std::map<NodeHost*, std::unique_ptr<storage::MemoryFileSystem>> copies_;  // To be put back.
  std::set<NodeHost*> clones_;
  bool is_over_ = false;
  uint64_t fault_count_ = 0;
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_NEMESIS_H_
