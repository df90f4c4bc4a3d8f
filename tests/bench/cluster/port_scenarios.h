// The scenarios of cluster_compare for the Redis port, as those of scenarios.h. The other store is
// Valkey, or else Redis. All clients call one server, and every server syncs each write.
//
// All but the first run the load of session_load.h on 30,000 sessions. cpu_us is the processor time
// of all servers for one request, and late_p99_us the part of the latency that is the client's own.
#ifndef SLIPSTREAM_TESTS_BENCH_CLUSTER_PORT_SCENARIOS_H_
#define SLIPSTREAM_TESTS_BENCH_CLUSTER_PORT_SCENARIOS_H_

#include "absl/status/status.h"
#include "tests/bench/cluster/bench.h"

namespace slipstream::bench {

// SET and GET of 100,000 keys of the mode `local` on one node, beside a lone other store. 64
// connections send single commands, or pipelines of 32.
absl::Status MeasureRedisPort(Bench& bench);

// Three copies store the sessions. Then they take 2,000 requests a second: for ten seconds on the
// real disk, and for ten on a cloud's. The other store does the same, and the baseline if any.
absl::Status MeasureSessionLoad(Bench& bench);

// 5,000 requests a second on a cloud's disk: for five seconds before the active one of three
// servers is killed, and for five at the next. The time to notice the loss is not measured.
absl::Status MeasureSessionFailover(Bench& bench);

// Two clusters have 10^6 other keys each, under memory limits of 80 MiB and of 2 GiB. Both at once
// take 1,000 requests a second on a cloud's disk, for a minute.
absl::Status MeasureBeyondMemory(Bench& bench);

// One node with 128 MiB and a cloud's disk takes 1,000 requests a second while `slipctl import`
// brings 10^6 keys. Its slowest PING is compared with the baseline's, if there is one.
absl::Status MeasurePingBesideImport(Bench& bench);

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_CLUSTER_PORT_SCENARIOS_H_
