// LiveScan: the RecordScan of an engine.
//
// To look up each record's entry would cost a read of the disk for every cold key. So the scan
// takes a window of segments, and marks their current records in one walk over the entries. Then it
// reads those segments from front to back. The marks take a 640th of the window's size.
#ifndef SLIPSTREAM_STORAGE_BACKGROUND_LIVE_SCAN_H_
#define SLIPSTREAM_STORAGE_BACKGROUND_LIVE_SCAN_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "storage/location.h"
#include "storage/log/log.h"
#include "storage/log/segment_reader.h"
#include "storage/record_scan.h"

namespace slipstream::storage {

// Not thread-safe. It keeps no segment from being dropped.
class LiveScan final : public RecordScan {
 public:
  // Visits the locations of some current records, from the key_id `first` on. Returns where to go
  // on; nullopt at the end.
  using Walk = absl::AnyInvocable<absl::StatusOr<absl::optional<base::KeyId>>(
      const base::KeyId& first, absl::FunctionRef<void(const Location&)> visit)>;

  // Scans `cut` of `log`, which must outlive the scan. A window ends when its marks have reached
  // `mark_bytes_target`.
  LiveScan(const Log* log, const LogCut& cut, Walk walk, uint64_t mark_bytes_target);

  absl::StatusOr<std::vector<Record>> Next(const PageLimits& limits) override;
  bool has_ended() const override { return segments_.empty(); }
  uint64_t memory_bytes() const override;

 private:
  void BeginWindow();
  absl::Status MarkSome();
  // Reads on in the first segment.
  absl::StatusOr<std::vector<Record>> ReadSome(const PageLimits& limits);
  void EndSegment();

  const Log& log_;
  Walk walk_;
  const uint64_t mark_bytes_target_;
  std::deque<SealedSegment> segments_;           // Those that are yet to be read to their end.
  std::map<uint64_t, std::vector<bool>> marks_;  // Of the window, by segment number.
  absl::optional<base::KeyId> walks_from_;       // Set until the window is marked.
  absl::optional<SegmentReader> reader_;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_BACKGROUND_LIVE_SCAN_H_
