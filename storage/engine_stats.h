// EngineStats: what an engine tells of itself, for whoever watches it.
#ifndef SLIPSTREAM_STORAGE_ENGINE_STATS_H_
#define SLIPSTREAM_STORAGE_ENGINE_STATS_H_

#include <cstdint>
#include <string>

#include "storage/floor.h"
#include "storage/io/file_system.h"

namespace slipstream::storage {

// Of the values that were dropped before they had expired: Engine::FindLostValues.
struct LostValueStats {
  uint64_t count = 0;           // In quarantine. Some may have been healed since.
  uint64_t last_expiry_ms = 0;  // Of those.
  uint64_t total_count = 0;     // Taken into quarantine since Open.
};

// Figures for status; a snapshot that is exact when no call is under way.
struct EngineStats {
  // Of the keys in memory. If that is all of them, as it is without a memory limit but for the time
  // after Open, `complete` says so.
  uint64_t live_key_count = 0;  // Not deleted; what expired counts until it is collected.
  uint64_t tombstone_count = 0;
  uint64_t damaged_key_count = 0;  // Found damaged by a read; answered with DATA_LOSS.
  bool complete = true;
  uint64_t dirty_count = 0;       // Entries that the next checkpoint will write.
  uint64_t run_count = 0;         // Runs of the Sorted Log.
  uint64_t run_entry_count = 0;   // Theirs; a key counts once for each run that has it.
  uint64_t run_bytes = 0;         // Of their files.
  uint64_t evicted_count = 0;     // Entries that left memory since Open.
  uint64_t checkpoint_count = 0;  // Since Open.
  uint64_t replay_bytes = 0;      // What a start would read of the log, about.
  // What of that is beyond twice Options::checkpoint_bytes: the next checkpoint is late.
  uint64_t checkpoint_debt_bytes = 0;
  // Of all that counts against Options::memory_limit_bytes: keydir_bytes, value_cache_bytes, the
  // next two, the observer's.
  uint64_t memory_bytes = 0;
  uint64_t run_memory_bytes = 0;         // Filters and fences of the runs.
  uint64_t checkpoint_memory_bytes = 0;  // A checkpoint's or a merge's, while there is one.
  uint64_t segment_count = 0;
  uint64_t log_bytes = 0;          // Of all segments, their unused part too.
  uint64_t keydir_bytes = 0;       // Memory of the KeyDir, all overhead counted.
  uint64_t value_cache_bytes = 0;  // Memory of the value cache, all overhead counted.
  uint64_t value_cache_hit_count = 0;
  uint64_t value_cache_miss_count = 0;
  uint64_t flush_count = 0;  // Frames written.
  uint64_t sync_count = 0;
  IoPath io_path;                   // Of the log.
  std::string read_many;            // As FileSystem::DescribeReadMany.
  std::string log_writes;           // As FileSystem::DescribeWriteQueues, or that it is buffered.
  uint64_t raw_value_bytes = 0;     // Of the values appended since Open, before compression.
  uint64_t stored_value_bytes = 0;  // Of the same values, as stored.
  // Of the segments that are full: all bytes but those of current records; of current records, keys
  // and values that AllowDroppingExpired lets compaction drop, as of the last look at all entries;
  // and how many of both are too many (Options::compaction_dead_share), so that Maintain still has
  // to free them.
  uint64_t dead_bytes = 0;
  uint64_t expired_bytes = 0;
  uint64_t compaction_debt_bytes = 0;
  // Since Open.
  uint64_t compacted_segment_count = 0;
  uint64_t failed_segment_count = 0;    // Not compacted, as what they hold fails its checks.
  uint64_t recycled_segment_count = 0;  // Stays 0; earlier versions used files again.
  // Of the records appended by Write and Apply, and of those copied by compaction: together, over
  // the first, they are the write amplification.
  uint64_t appended_bytes = 0;
  uint64_t copied_bytes = 0;
  // Of Scrub since Open: what it read, how often it got through all there is, the places that it
  // found damaged, each once, and the keys that it quarantined.
  uint64_t scrubbed_bytes = 0;
  uint64_t scrub_pass_count = 0;
  uint64_t scrub_damaged_count = 0;
  uint64_t scrub_damaged_key_count = 0;
  // The index of keys: how much of it is built, 0 if there is none and 1 if it is whole; the length
  // of its files; its memory, which is part of memory_bytes.
  double key_index_share = 0;
  uint64_t key_index_bytes = 0;
  uint64_t key_index_memory_bytes = 0;
  // The observer has heard of all keys that this floor makes collectable.
  Floor swept_floor;
  // Of full segments, about: records of collected keys that stay until all older segments are gone.
  uint64_t remnant_bytes = 0;
  // False only if a higher floor would surely collect nothing more: all tombstones and entries that
  // expire, in memory or in runs, are collectable already. Maintain makes it false where it can be.
  bool may_have_mortals = true;
  LostValueStats lost_values;
  uint64_t reserved_bytes = 0;  // Of what the file system calls free, puts cannot take so much.
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_ENGINE_STATS_H_
