#include "storage/sorted_log/merge_policy.h"

#include <algorithm>
#include <numeric>

namespace slipstream::storage {
namespace {

// Fewer are not worth a merge.
constexpr size_t kMergedRunsMin = 4;
// A run is of one size with those above it if it is not longer than as many times their sum.
constexpr uint64_t kSizeRatio = 2;
// When idle, the newer runs must have this part of the oldest's bytes, one in so many.
constexpr uint64_t kIdleDivisor = 8;
constexpr uint64_t kLargeMergeEntries = 1 << 18;

}  // namespace

size_t RunsToMerge(const std::vector<uint64_t>& run_bytes) {
  size_t count = 0;
  uint64_t sum = 0;
  for (const uint64_t bytes : run_bytes) {
    if (count > 0 && bytes > kSizeRatio * sum) break;
    sum += bytes;
    ++count;
  }
  if (count >= kMergedRunsMin) return count;
  return run_bytes.size() >= kRunsTooMany ? std::max(count, kMergedRunsMin) : 0;
}

bool IsGrowing(const FullMerge& last, uint64_t merged_count) {
  const uint64_t count = last.oldest_count + last.newer_count;
  return count >= kLargeMergeEntries && merged_count + last.newer_count / kIdleDivisor >= count;
}

size_t RunsToMergeWhenIdle(const std::vector<uint64_t>& run_bytes) {
  if (run_bytes.size() < 2) return 0;
  const uint64_t newer_bytes = std::accumulate(run_bytes.begin(), run_bytes.end() - 1, uint64_t{0});
  return newer_bytes * kIdleDivisor >= run_bytes.back() ? run_bytes.size() : 0;
}

}  // namespace slipstream::storage
