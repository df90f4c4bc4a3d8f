// Slack: how many dead bytes may wait for compaction because much is being written.
//
// Under a heavy load the rest of a segment is often dead some seconds later, and copying it now
// would be wasted. The slack is about what was written lately, so a light load gets next to none.
// The figures: docs/internals/storage_format.md, "Which segment".
#ifndef SLIPSTREAM_STORAGE_BACKGROUND_SLACK_H_
#define SLIPSTREAM_STORAGE_BACKGROUND_SLACK_H_

#include <algorithm>
#include <cstdint>

namespace slipstream::storage {

// Thread-compatible.
class Slack {
 public:
  explicit Slack(uint64_t bytes_max) : bytes_max_(bytes_max) {}

  void OnWritten(uint64_t bytes) { bytes_ = std::min(bytes_ + bytes, bytes_max_); }
  // The disk has `free_bytes`. The slack must never be what fills it.
  void FitInto(uint64_t free_bytes) { bytes_ = std::min(bytes_, free_bytes / kFreeDivisor); }
  // The background has found nothing to do. Such calls are the engine's only measure of time.
  void OnIdle() { bytes_ -= (bytes_ + kFadeDivisor - 1) / kFadeDivisor; }
  void OnRest() { bytes_ = 0; }

  uint64_t bytes() const { return bytes_; }

 private:
  static constexpr uint64_t kFreeDivisor = 4;
  static constexpr uint64_t kFadeDivisor = 1024;

  const uint64_t bytes_max_;
  uint64_t bytes_ = 0;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_BACKGROUND_SLACK_H_
