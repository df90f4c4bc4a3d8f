// Which runs to merge, of those that lie one above the other: of entries, or of keys.
#ifndef SLIPSTREAM_STORAGE_SORTED_LOG_MERGE_POLICY_H_
#define SLIPSTREAM_STORAGE_SORTED_LOG_MERGE_POLICY_H_

#include <cstddef>
#include <cstdint>
#include <vector>

namespace slipstream::storage {

// With as many runs, some are merged whatever their sizes are: each costs an absent key a filter
// look-up and a short scan a page.
inline constexpr size_t kRunsTooMany = 12;

// Returns how many of the newest runs should be merged into one; 0: none. `run_bytes` are the
// lengths of all runs, newest first. Size-tiered: runs of about one size become one, so that an
// entry is rewritten a logarithmic number of times and there are about as many runs.
size_t RunsToMerge(const std::vector<uint64_t>& run_bytes);
// The same when there is nothing else to do: all, unless the newer ones are too small to be worth
// writing the oldest anew.
size_t RunsToMergeWhenIdle(const std::vector<uint64_t>& run_bytes);

// The entries that went into a merge of all runs.
struct FullMerge {
  uint64_t oldest_count = 0;  // Of the oldest run.
  uint64_t newer_count = 0;   // Of all others.
};

// Whether `last`, which has left `merged_count` entries, was large and found hardly any key twice.
// The store then grows, and a merge at each pause of its maintenance would write every entry nine
// times without freeing any space.
bool IsGrowing(const FullMerge& last, uint64_t merged_count);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_SORTED_LOG_MERGE_POLICY_H_
