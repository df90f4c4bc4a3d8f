// A client of the Redis port. Its commands run through the port's own code, from the bytes of the
// request to those of the reply; only the socket is left out. All its keys are sessions.
#ifndef SLIPSTREAM_TESTS_SIM_MACHINES_REDIS_CLIENT_H_
#define SLIPSTREAM_TESTS_SIM_MACHINES_REDIS_CLIENT_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tests/sim/node_host.h"
#include "tests/sim/world.h"

namespace slipstream::sim {

std::string EncodeRedisRequest(const std::vector<std::string>& words);
// Returns the text or number of `reply`, which is empty for a null, or UNAVAILABLE with its error.
absl::StatusOr<std::string> ReadRedisReply(const std::string& reply);

// Sends one command on a new connection to `host`, which must stay up, and lets time pass until it
// is answered. Returns as ReadRedisReply. Reports a failure if no reply comes.
absl::StatusOr<std::string> CallRedis(NodeHost& host, World& world,
                                      const std::vector<std::string>& words);

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_MACHINES_REDIS_CLIENT_H_
