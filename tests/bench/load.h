// Load: closed-loop clients that keep a number of calls in flight and verify what they read.
#ifndef SLIPSTREAM_TESTS_BENCH_LOAD_H_
#define SLIPSTREAM_TESTS_BENCH_LOAD_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace grpc {
class ChannelCredentials;
}  // namespace grpc

namespace slipstream::bench {

// kEtcdPut is for unary calls only, and kDelete for pipelines.
enum class LoadKind { kPut, kGet, kEtcdPut, kDelete };

struct LoadOptions {
  std::string address;
  LoadKind kind = LoadKind::kPut;
  size_t operations = 0;       // In all.
  size_t in_flight = 1;        // Calls (unary), groups (pipeline) or connections (Redis) under way.
  size_t streams = 1;          // Of the pipeline, which share what is in flight.
  size_t group_size = 64;      // Operations in a group; not of unary calls.
  size_t key_count = 100'000;  // Keys are 16 bytes, drawn uniformly from so many.
  size_t value_bytes = 100;    // A function of the key.
  bool verifies = true;        // Compares what a get returns with what a put stored.
  std::string tls_directory;   // Of calls by gRPC; empty: nothing is encrypted.
  std::string slipctl;         // The program, for loads of commands.
  bool is_quorum = false;      // Of puts by gRPC; else they name no level.
  size_t first_key_index = 0;  // Of pipelined puts and deletes.
  absl::Duration ttl;          // Of pipelined puts; 0: they have none.
  bool counts_failures = false;  // A unary call that fails is counted, and does not end the load.
  // Once true, no more unary calls follow the first ones. May be null.
  const std::atomic<bool>* stop = nullptr;
};

struct LoadResult {
  double operations_per_second = 0;
  double seconds = 0;
  double p50_us = 0;  // Of a call or a group.
  double p99_us = 0;
  double p999_us = 0;
  double max_us = 0;
  absl::Time ended_at;      // When the last answer had come.
  size_t failed_count = 0;  // These are in the latencies, but not in the rate.
};

// Makes unary calls on one channel. An error of any call ends the load with it, unless
// `counts_failures`.
absl::StatusOr<LoadResult> RunUnaryLoad(const LoadOptions& options);

// Sends groups on `streams` Pipeline streams, each with a connection of its own. For kPut and an
// operation count that is a multiple of the key count, every key is written.
absl::StatusOr<LoadResult> RunPipelineLoad(const LoadOptions& options);

// Sends commands to a Redis server, `group_size` at a time on each of `in_flight` connections, the
// next ones when the last is answered. As for the keys, see RunPipelineLoad.
absl::StatusOr<LoadResult> RunRedisLoad(const LoadOptions& options);

// Run slipctl as a user does, one process after the other: `get` with a key, and `scan --prefix`
// with a prefix that ten keys have. What it prints is always compared. A latency is that of the
// whole process.
absl::StatusOr<LoadResult> RunGetCommands(const LoadOptions& options);
absl::StatusOr<LoadResult> RunScanCommands(const LoadOptions& options);

// The files of `options.tls_directory` must be right.
std::shared_ptr<grpc::ChannelCredentials> CredentialsOf(const LoadOptions& options);

// The 16 bytes of key number `index` and the value that is stored under it.
std::string KeyOf(size_t index);
std::string ValueOf(size_t index, size_t value_bytes);

// Sorts `latencies_us` and fills a result for `operations` in `seconds`.
LoadResult Summarize(size_t operations, double seconds, std::vector<double> latencies_us);

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_LOAD_H_
