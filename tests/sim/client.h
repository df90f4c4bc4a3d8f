// Client: writes, overwrites, deletes and reads a few keys, one request at a time.
//
// It changes nodes, and may take its token along.
// It waits for each answer for a while and then goes on, not knowing what became of the request.
#ifndef SLIPSTREAM_TESTS_SIM_CLIENT_H_
#define SLIPSTREAM_TESTS_SIM_CLIENT_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "base/random.h"
#include "gossip/marks/token.h"
#include "tests/sim/client_call.h"
#include "tests/sim/network.h"
#include "tests/sim/node_host.h"
#include "tests/sim/world.h"

namespace slipstream::sim {

struct ClientConfig {
  size_t key_count = 10;  // Shared by all clients.
  size_t value_noise_bytes_max = 300;
  absl::Duration pause_max = absl::Milliseconds(60);  // Between requests.
  absl::Duration timeout = absl::Milliseconds(500);
  double level_share = 0;    // Of the requests, so many ask for QUORUM or ALL.
  double token_share = 0;    // Of the clients, so many carry tokens.
  uint64_t move_period = 8;  // One request in so many goes to another node.
};

// Not thread-safe; owned by the simulation, which must outlive all that was scheduled.
class Client {
 public:
  // `world` must outlive the client; so must `hosts`. `endpoint` is its own in the network.
  Client(Endpoint endpoint, const ClientConfig& config, std::vector<NodeHost*> hosts, World* world,
         base::Random rng);

  void Start() { Continue(); }
  // Puts `key_count` keys of its own at `node`, all at once; the same keys each time.
  void Load(size_t node, size_t key_count);
  // Lets the request under way end, and makes no more.
  void Stop() { is_stopped_ = true; }
  // Requests that succeeded; and those of them that were above ONE.
  uint64_t answered_count() const { return answered_count_; }
  uint64_t level_count() const { return level_count_; }

 private:
  // Waits a little, then makes the next request.
  void Continue();
  void MakeRequest();
  ClientRequest DrawRequest();
  ClientOperation DrawWrite(std::string key);
  void OnReply(uint64_t request, const ClientReply& reply);
  std::string RandomKey();

  const Endpoint endpoint_;
  const ClientConfig config_;
  const std::vector<NodeHost*> hosts_;
  World* const world_;
  base::Random rng_;
  size_t node_ = 0;  // Where it likes to go.
  const bool carries_token_;
  gossip::Token token_;
  uint64_t request_ = 0;
  bool is_above_one_ = false;  // That request.
  bool is_stopped_ = false;
  uint64_t answered_count_ = 0;
  uint64_t level_count_ = 0;
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CLIENT_H_
