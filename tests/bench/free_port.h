// Ports of 127.0.0.1 that were free a moment ago, for servers that must be told theirs.
#ifndef SLIPSTREAM_TESTS_BENCH_FREE_PORT_H_
#define SLIPSTREAM_TESTS_BENCH_FREE_PORT_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace slipstream::bench {

absl::StatusOr<uint16_t> FreePort();

// Returns `count` different ones, each as HOST:PORT.
absl::StatusOr<std::vector<std::string>> FreeAddresses(size_t count);

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_FREE_PORT_H_
