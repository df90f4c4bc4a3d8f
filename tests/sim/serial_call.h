// A client's call at level SERIAL on its node, from its arrival to its answer. It runs through
// node/service, as a call by gRPC does.
#ifndef SLIPSTREAM_TESTS_SIM_SERIAL_CALL_H_
#define SLIPSTREAM_TESTS_SIM_SERIAL_CALL_H_

#include <functional>
#include <string>

#include "absl/time/time.h"
#include "base/version.h"
#include "gossip/marks/level.h"
#include "tests/linearizability/call.h"
#include "tests/sim/node_host.h"
#include "tests/sim/world.h"

namespace slipstream::sim {

struct SerialRequest {
  std::string key;
  linearizability::Request what;
  absl::Duration ttl;  // If it has one.
  std::string token;
  absl::Duration timeout;
  gossip::Level level = gossip::Level::kSerial;  // Only a put may have another.
};

struct SerialReply {
  linearizability::Outcome outcome = linearizability::Outcome::kUnknown;
  linearizability::Value result;
  base::Version version;  // Of the key, if the outcome is kOk.
  std::string token;      // Likewise.
  std::string error;      // Otherwise.
};

// `request` arrives at `host`. Calls `reply` at most once, when the answer may leave.
void Serve(NodeHost* host, World* world, SerialRequest request,
           std::function<void(const SerialReply&)> reply);

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_SERIAL_CALL_H_
