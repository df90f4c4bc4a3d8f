// The scenarios of cluster_compare, and what their figures measure. Each function makes one round.
//
// Counts are those of --scale=1. One client loads one of three members. Its ops_per_s are puts that
// were acknowledged; p50_us and p99_us are of a call, or of a whole group. Unless said otherwise,
// 64 unary calls are in flight, or 6 groups of 256 puts. wire_bytes are all that TCP carries
// between the members, with the framing and the headers of gRPC; payload_bytes are the messages
// alone.
#ifndef SLIPSTREAM_TESTS_BENCH_CLUSTER_SCENARIOS_H_
#define SLIPSTREAM_TESTS_BENCH_CLUSTER_SCENARIOS_H_

#include "absl/status/status.h"
#include "tests/bench/cluster/bench.h"

namespace slipstream::bench {

// Pipelined puts of 10^6 new keys, until every copy has them on its disk: on a lone node, on three,
// and on Redis with two replicas and `appendfsync always`. On Valkey too, if `valkey-server` is in
// the PATH, and on three of the baseline, if there is one. The clients are those of server_compare.
// writer_us and peer_us are the processor time of one put.
absl::Status MeasureCopies(Bench& bench);

// 32 members. form_cpu_seconds are the processor time of all, from their start until a put at ALL
// succeeds in the first epoch. spread_cpu_seconds are that of 30,000 pipelined puts until all have
// them, beside the same with three members. Last, ten seconds without a client, as in MeasureIdle.
absl::Status MeasureManyMembers(Bench& bench);

// The same with 64 members, the most that a cluster may have. Its only bar is that no repair fails.
absl::Status MeasureMostMembers(Bench& bench);

// Puts at QUORUM beside unary puts to the leader of etcd, both after 1,000 that do not count:
// unary, pipelined with the same 64 puts in flight (4 groups of 16), and pipelined with 1,536. Last
// and without a bar, one at a time.
absl::Status MeasureQuorum(Bench& bench);

// Puts at ONE, unary and pipelined, beside the same on a cluster of the baseline, if there is one.
// What the peers still lack at the last acknowledgement is not in the rate: lag_seconds are from
// there to equal roots.
absl::Status MeasureOne(Bench& bench);

// Ten seconds without a client, from five after a put at each member: what a member sends (a third
// of all bytes), and the processor time that it takes, on average.
absl::Status MeasureIdle(Bench& bench);

// Pipelined puts while 1,000 calls of Watch for another prefix are open on the same member, against
// the mean of the same puts before and after.
absl::Status MeasureWatchers(Bench& bench);

// `slipctl import` of 300,000 keys: its seconds, and lag_seconds from its end to equal roots.
absl::Status MeasureImport(Bench& bench);

// What it costs to find 1, 10 and 1,000 overwrites that one of two members has missed, among 10^5
// and 10^6 keys. That member was stopped, killed just after 100,000 other overwrites, restored from
// a snapshot, or has lost its file `marks`. The writer restarts too. The figures are of `status`:
// the bytes are those of both members' repairs but for keys and values, and the round trips are
// those of the member that made more.
absl::Status MeasureRepairCost(Bench& bench);

// Pipelined puts of new keys with a time to live of 20 s, as fast as they are taken, for
// BenchOptions::steady_seconds. The grace is 5 s. Each fifth of the time has a row, with its rate
// and with means of what a member holds: entries (keys, expired keys and tombstones), resident
// memory, and the blocks of its files. The bars compare the last fifth with the third.
absl::Status MeasureSteadyTtl(Bench& bench);
// The rate of the same puts, beside Valkey or else Redis with two replicas, and the baseline.
absl::Status MeasureSessions(Bench& bench);

// 10^6 keys are put and deleted, with a grace of 5 s. The seconds are from the last delete until no
// member remembers a deleted key. When no KeyDir and no log has changed its size for 15 s, the
// greatest of each is reported, beside what it was in the empty cluster.
absl::Status MeasureDeletedAtRest(Bench& bench);

// Unary puts at QUORUM to a member that stays, in a cluster of 100,000 keys. With `slipctl member`
// a fourth is added, then one is replaced, then one is removed. Who has left is killed when the
// command returns. Each load lasts from a second before the command until two after it.
absl::Status MeasureMemberChange(Bench& bench);

// `slipctl snapshot fetch` of one daemon without peers, which has 10^6 keys of 1 KiB. The first is
// beside `cp` of the same segments, with and without the `sync` that makes the copy as durable.
// The next is after 1 % of the keys were overwritten. Then unary puts go on during another first
// fetch, against the mean of the same puts before and after. That slipctl shares the processors and
// the disk, so it is also measured under `nice`.
absl::Status MeasureFetch(Bench& bench);

// The rest is on Bench::FullCluster. A member misses writes while it is stopped. It starts again
// while the others are frozen, so that its recovery is not measured; then they go on.
// contact_seconds are from there until an exchange of roots is seen to have succeeded across the
// divide, and seconds from that exchange until all roots are seen to be equal. fetched_records are
// those that this member took by repair, not by push; metadata_bytes are all else that this took.

// It has missed 100,000 overwrites. The plain stream is as many pipelined overwrites on a daemon
// without peers and without other keys.
absl::Status MeasureCatchUp(Bench& bench);

// Unary puts at ONE to another member, from that exchange until those 100,000 have arrived, against
// the same with all three equal. The member that catches up shares the processors and the disk.
absl::Status MeasureCatchUpUnderLoad(Bench& bench);

// It has missed 10 overwrites, at any scale. The wire_bytes include making the connections.
absl::Status MeasureFewMissed(Bench& bench);

// Each side has overwritten 5,000 keys of its own. The bar is for contact_seconds and seconds.
// The member is frozen instead of stopped, as a partition restarts nobody.
absl::Status MeasurePartition(Bench& bench);

// The same with a restart, which leaves the member's entries on disk.
absl::Status MeasureColdPartition(Bench& bench);

// It comes back with an empty directory: keys a second, from its start to equal roots.
absl::Status MeasureJoin(Bench& bench);

// No member is absent here. Unary puts at QUORUM for as long as `slipctl member add` takes to make
// an empty fourth node a voter, against the same puts before. That node shares the processors and
// the disk. It is removed afterwards.
absl::Status MeasureJoinUnderLoad(Bench& bench);

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_CLUSTER_SCENARIOS_H_
