// SerialClients: clients that share a few registers, counters and leases, at level SERIAL only.
// They also share kMixedKey, which they read at SERIAL and mostly put at QUORUM.
//
// Each makes one call at a time, and mostly stays with its node: so a leader that is cut off goes
// on being asked. No other client writes their keys, but watchers see them.
#ifndef SLIPSTREAM_TESTS_SIM_SERIAL_CLIENTS_H_
#define SLIPSTREAM_TESTS_SIM_SERIAL_CLIENTS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "base/random.h"
#include "tests/linearizability/call.h"
#include "tests/sim/checkers/checker.h"
#include "tests/sim/network.h"
#include "tests/sim/node_host.h"
#include "tests/sim/serial_call.h"
#include "tests/sim/world.h"

namespace slipstream::sim {

struct SerialConfig {
  size_t client_count = 0;
  size_t key_count = 3;
  absl::Duration pause_max = absl::Milliseconds(100);  // Between calls.
  absl::Duration timeout_max = absl::Seconds(4);
  uint64_t move_period = 8;  // One call in so many goes to another node.
};

// Not thread-safe; owned by the simulation, which must outlive all that was scheduled.
class SerialClients {
 public:
  // `hosts` and `world` must outlive this object. The endpoints from `first` on are its own.
  SerialClients(Endpoint first, const SerialConfig& config, std::vector<NodeHost*> hosts,
                World* world, base::Random rng);

  void Start();
  // Lets the calls under way end, and makes no more.
  void Stop() { is_stopped_ = true; }
  // Reads all keys and makes a write at each of `members`, while it runs the world. It is a failure
  // if they keep refusing.
  void Conclude(const std::vector<NodeHost*>& members);
  // Lets the leader's disk hang, while it runs the world. It is a failure unless another host
  // serves calls again within 10 s, and names that disk. The cluster must be at rest.
  void OutlastHangingLeader();

 private:
  struct Client {
    Endpoint endpoint = 0;
    size_t node = 0;
    bool carries_token = false;
    std::string token;
    std::map<std::string, linearizability::Value> seen;  // What it has read or written last.
    uint64_t open_call_id = 0;
    SerialReply last_reply;
  };

  // Waits a little, then makes the next call.
  void Continue(Client& client);
  SerialRequest DrawRequest(Client& client);
  void Call(Client& client, SerialRequest request);
  void OnReply(Client& client, SerialCall call, const SerialReply& reply);
  // Repeats `request` until it succeeds; returns false if it has not by `deadline`.
  bool Insist(Client& client, const SerialRequest& request, absl::Time deadline);
  int64_t NowMicroseconds() const;

  const SerialConfig config_;
  const std::vector<NodeHost*> hosts_;
  World& world_;
  base::Random rng_;
  const absl::Time start_;
  std::deque<Client> clients_;
  uint64_t last_call_id_ = 0;
  bool is_stopped_ = false;
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_SERIAL_CLIENTS_H_
