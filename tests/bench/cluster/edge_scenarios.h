// The scenarios of cluster_compare for mirrors, as those of scenarios.h. The hub has three members
// with certificates. Each edge has a certificate and a connection of its own, downloads `config/`,
// and uploads a prefix that stays empty.
#ifndef SLIPSTREAM_TESTS_BENCH_CLUSTER_EDGE_SCENARIOS_H_
#define SLIPSTREAM_TESTS_BENCH_CLUSTER_EDGE_SCENARIOS_H_

#include "absl/status/status.h"
#include "tests/bench/cluster/bench.h"

namespace slipstream::bench {

// Fifty daemons as edges, with 10,000 keys in `config/`. fill_seconds are from the start of the
// first until all have those keys; change_seconds from a put at the hub until all read it.
absl::Status MeasureEdgeDaemons(Bench& bench);

// A thousand edges in this process. They run the real mirrors and connections, but keep their keys
// in memory, and begin with the 10,000. The figures are of 30 idle seconds, for all of the hub.
absl::Status MeasureIdleEdges(Bench& bench);

// The same edges. The figures are of one change, and of a reconnection of all at once after they
// have missed ten changes. Meanwhile another client puts and reads at QUORUM.
absl::Status MeasureThousandEdges(Bench& bench);

// A comparison of 10^5 keys with 0 and with 10 differences, alone and beside 10^6 other keys at the
// hub. The bytes are all that TCP carries for it both ways, on a connection that stands.
absl::Status MeasureMirrorComparison(Bench& bench);

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_CLUSTER_EDGE_SCENARIOS_H_
