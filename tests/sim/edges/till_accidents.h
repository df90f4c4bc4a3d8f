// The accidents of a shop's disk and of its hub, each of which strikes while a till works.

#ifndef SLIPSTREAM_TESTS_SIM_EDGES_TILL_ACCIDENTS_H_
#define SLIPSTREAM_TESTS_SIM_EDGES_TILL_ACCIDENTS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "base/random.h"
#include "node/mirror/mirror_state.h"
#include "storage/entry.h"
#include "storage/io/memory_file_system.h"
#include "tests/sim/edges/edge_host.h"
#include "tests/sim/edges/edge_judge.h"
#include "tests/sim/node_host.h"
#include "tests/sim/world.h"

namespace slipstream::sim {

// Ample for a mirror to do all that it will, while nothing fails.
inline constexpr absl::Duration kAmpleTime = absl::Seconds(3);

// What an accident needs of the run with edges.
class Shop {
 public:
  struct Parts {
    World& world;
    HubWay& way;
    const EdgeJudge::Setting& setting;
    const std::vector<std::unique_ptr<NodeHost>>& hosts;
    uint64_t& write_count;
  };

  virtual ~Shop() = default;

  virtual Parts parts() = 0;
  // As a client. Returns whether the node has taken it.
  virtual bool Write(NodeHost& node, const storage::Mutation& write) = 0;
  // As EdgeHost::MayRead, at the uploader.
  virtual bool MayRead(const std::string& key) = 0;
  virtual void StartFrom(NodeHost& node, std::unique_ptr<storage::MemoryFileSystem> disk) = 0;
  // The uploader's disk is about to lose a record.
  virtual void NoteDamage() = 0;
  virtual bool IsStopped(size_t edge) = 0;
  virtual void Resume(size_t edge, const node::ResumeOrder& order) = 0;
  // Resumes what is stopped, by any side, and waits until all copies agree.
  virtual void Settle() = 0;
  virtual void RunFor(absl::Duration time) = 0;
};

// Draws one accident, and reports a sale that is lost or back. The mirrors must be at rest.
void StrikeTill(Shop& shop, base::Random& rng);

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_EDGES_TILL_ACCIDENTS_H_
