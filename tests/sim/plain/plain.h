// The plain user's judge: runs whose clients name no level, token or option, and stay at every node
// while one accident after the other strikes. It asks no node what it lacks. What a client may
// expect follows from the history (promises.h) and from what was done to the machines (truth.h).
//
//   "read"            A read of a key has what was acknowledged five gossip intervals before.
//   "range"           So has a list, a scan, a count, and a watch that says `current`.
//   "counter", "cart" A counter or a list with one writer, who moves between nodes, loses nothing.
//   "logout"          A user who has logged in is known, and one who has logged out is not.
//   "put succeeds"    At any node that runs and can read its disk.
//   "reads alone"     A node with intact data that reaches nobody serves every call.
//   "majority serves" So does each node of a majority that the accident has not struck.
//   "liveness"        After the accident every node catches up, and serves every call again.
//
// Apart from the last four, a call may fail. A new demand is a row in rows.cc.
#ifndef SLIPSTREAM_TESTS_SIM_PLAIN_PLAIN_H_
#define SLIPSTREAM_TESTS_SIM_PLAIN_PLAIN_H_

#include <cstdint>

#include "tests/sim/simulation_result.h"

namespace slipstream::sim {

// The result's `converged_after_seconds` is the longest time that a backlog has taken.
SimulationResult RunPlain(uint64_t seed);

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_PLAIN_PLAIN_H_
