// ReservePolicy: when a segment is only reserved, and not filled with zeros. That halves the bytes
// that are written, but each sync into it also waits for the file system's journal.

#ifndef SLIPSTREAM_STORAGE_LOG_RESERVE_POLICY_H_
#define SLIPSTREAM_STORAGE_LOG_RESERVE_POLICY_H_

#include <atomic>
#include <cstdint>

#include "storage/log/log_options.h"

namespace slipstream::storage {

// Thread-safe.
class ReservePolicy {
 public:
  // Whether the frames have been long before each of the last two calls: no short burst does
  // that.
  bool Wants(const LogCounts& counts) {
    long_count_ = making_.MeanBytes(counts, 64) >= kLongFrameBytes ? long_count_ + 1 : 0;
    return !is_refused_ && long_count_ >= 2;
  }
  // Whether the last few hundred have been short, so that the log should leave such a segment.
  bool Regrets(const LogCounts& counts) {
    const uint64_t bytes = using_.MeanBytes(counts, 256);
    return bytes != 0 && bytes < kShortFrameBytes;
  }
  void OnRefused() { is_refused_ = true; }

 private:
  static constexpr uint64_t kLongFrameBytes = 32 << 10;
  static constexpr uint64_t kShortFrameBytes = 8 << 10;

  struct Meter {
    // Of the frames since it last gave a result; 0 while they are fewer than `frames_min`.
    uint64_t MeanBytes(const LogCounts& counts, uint64_t frames_min) {
      const uint64_t count = counts.frames - frames;
      if (count < frames_min) return 0;
      frames += count;
      const uint64_t all_bytes = counts.appended_bytes + counts.copied_bytes;
      return (all_bytes - bytes.exchange(all_bytes)) / count;
    }

    std::atomic<uint64_t> frames = 0;
    std::atomic<uint64_t> bytes = 0;
  };

  Meter making_;
  Meter using_;
  std::atomic<uint64_t> long_count_ = 0;
  std::atomic<bool> is_refused_ = false;  // By the file system.
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_LOG_RESERVE_POLICY_H_
