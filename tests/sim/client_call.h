// A client's call on its node, from its arrival to its answer. It runs through node/service, as a
// call by gRPC does.
#ifndef SLIPSTREAM_TESTS_SIM_CLIENT_CALL_H_
#define SLIPSTREAM_TESTS_SIM_CLIENT_CALL_H_

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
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
  absl::optional<absl::Duration> ttl;
};

struct ClientRequest {
  // It has one of these three.
  std::vector<std::string> reads;
  std::vector<ClientOperation> writes;
  std::string deleted_prefix;
  storage::Atomicity atomicity = storage::Atomicity::kAll;
  gossip::Level level = gossip::Level::kOne;
  gossip::Token token;
  absl::Duration timeout;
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
