// The scenarios of cluster_compare at level SERIAL, each beside etcd, as those of scenarios.h.
//
// A load is 64 clients, each a thread that waits for the answer to one call before the next. They
// are spread over the three members, with one connection to each. It lasts for 5 s, after 1 s that
// does not count. Any call that fails ends the scenario.
#ifndef SLIPSTREAM_TESTS_BENCH_CLUSTER_SERIAL_SCENARIOS_H_
#define SLIPSTREAM_TESTS_BENCH_CLUSTER_SERIAL_SCENARIOS_H_

#include "absl/status/status.h"
#include "tests/bench/cluster/bench.h"

namespace slipstream::bench {

// Each client has a key of its own, and replaces its value of 100 bytes if that is still the last
// one: by Transact, and by etcd's Txn.
absl::Status MeasureSerialCas(Bench& bench);

// All clients add 1 to one key: by Increment, and in etcd by a read and a Txn that compares the
// revision, again until that succeeds. The counter must then equal the acknowledged increments.
absl::Status MeasureSerialIncrement(Bench& bench);

// The seconds from SIGKILL for the leader of an idle cluster until another member has acknowledged
// a put.
absl::Status MeasureSerialFailover(Bench& bench);

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_CLUSTER_SERIAL_SCENARIOS_H_
