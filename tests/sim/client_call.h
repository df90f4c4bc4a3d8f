// A client's call on its node, from its admission to its answer: what node/rpc/terms.cc does with
// threads and gRPC.
#ifndef SLIPSTREAM_TESTS_SIM_CLIENT_CALL_H_
#define SLIPSTREAM_TESTS_SIM_CLIENT_CALL_H_

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/version.h"
#include "gossip/marks/level.h"
#include "gossip/marks/token.h"
#include "storage/entry.h"
#include "tests/sim/node_host.h"
#include "tests/sim/world.h"

namespace slipstream::sim {

struct ClientOperation {
  uint64_t id = 0;  // In the history.
  storage::Mutation::Kind kind = storage::Mutation::Kind::kPut;
  std::string key;
  std::string value;
  absl::Duration ttl = absl::InfiniteDuration();
};

struct ClientRequest {
  std::vector<std::string> reads;  // One of the two is empty.
  std::vector<ClientOperation> writes;
  storage::Atomicity atomicity = storage::Atomicity::kAll;
  gossip::Level level = gossip::Level::kOne;
  gossip::Token token;
  absl::Duration patience;  // Of each wait.
};

struct ClientReply {
  absl::Status status;
  std::vector<std::pair<std::string, base::Version>> versions;  // Read or written, with their keys.
  gossip::Token token;
};

// `request` arrives at `host`. Calls `reply` at most once, when the answer may leave.
void Serve(NodeHost* host, World* world, ClientRequest request,
           std::function<void(const ClientReply&)> reply);

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CLIENT_CALL_H_
