#include "storage/background/live_scan.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/status_macros.h"
#include "storage/format/compression.h"
#include "storage/format/record.h"

namespace slipstream::storage {
namespace {

// What one call does at most: some tens of milliseconds.
constexpr size_t kWalksPerPage = base::kShardCount;
constexpr size_t kMarkedPerPage = 64 << 10;
constexpr uint64_t kScannedBytesPerPage = 8 << 20;
constexpr uint64_t kSegmentReaderBytes = 2 << 20;

// No two records begin within the length of a header.
size_t MarkAt(uint64_t offset) { return offset / kRecordHeaderBytes; }

absl::StatusOr<Record> CopyOf(const RecordView& view) {
  const RecordHeader& header = view.header;
  Record record{.key = std::string(view.key),
                .value = {},
                .version = view.version(),
                .sequence = header.sequence,
                .expires_at_ms = header.expires_at_ms,
                .tombstone = header.type == RecordType::kDelete,
                .dropped_digest = {}};
  if (HasDroppedValue(header)) record.dropped_digest = header.value_digest;
  if (header.codec == Codec::kNone) {
    record.value = std::string(view.value);
  } else {
    SLIP_ASSIGN_OR_RETURN(record.value, DecompressValue(header, view.value));
  }
  return record;
}

}  // namespace

LiveScan::LiveScan(const Log* log, const LogCut& cut, Walk walk, uint64_t mark_bytes_target)
    : log_(*log), walk_(std::move(walk)), mark_bytes_target_(mark_bytes_target) {
  for (const CutSegment& each : cut.segments) segments_.push_back(each.as_sealed);
}

absl::StatusOr<std::vector<Record>> LiveScan::Next(const PageLimits& limits) {
  if (has_ended()) return std::vector<Record>();
  if (marks_.empty()) BeginWindow();
  SLIP_RETURN_IF_ERROR(MarkSome());
  if (walks_from_.has_value()) return std::vector<Record>();
  return ReadSome(limits);
}

uint64_t LiveScan::memory_bytes() const {
  uint64_t bytes = kSegmentReaderBytes;
  for (const auto& [number, marks] : marks_) bytes += marks.size() / 8;
  return bytes;
}

void LiveScan::BeginWindow() {
  uint64_t bytes = 0;
  for (const SealedSegment& segment : segments_) {
    const size_t mark_count = MarkAt(segment.link.end_offset) + 1;
    marks_[segment.link.number].resize(mark_count);
    bytes += mark_count / 8;
    if (bytes >= mark_bytes_target_) break;
  }
  walks_from_.emplace();
}

absl::Status LiveScan::MarkSome() {
  size_t count = 0;
  const auto mark = [this, &count](const Location& location) {
    ++count;
    const auto found = marks_.find(location.segment_number);
    if (found != marks_.end() && MarkAt(location.offset) < found->second.size())
      found->second[MarkAt(location.offset)] = true;
  };
  for (size_t i = 0; i < kWalksPerPage && count < kMarkedPerPage && walks_from_.has_value(); ++i) {
    SLIP_ASSIGN_OR_RETURN(walks_from_, walk_(*walks_from_, mark));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Record>> LiveScan::ReadSome(const PageLimits& limits) {
  const auto& [number, marks] = *marks_.begin();
  std::vector<Record> records;
  if (!reader_.has_value()) {
    std::shared_ptr<const File> file = log_.FindFile(number);
    if (file == nullptr || std::find(marks.begin(), marks.end(), true) == marks.end()) {
      EndSegment();
      return records;
    }
    reader_.emplace(std::move(file), segments_.front());
  }
  const uint64_t scanned_bytes_max = reader_->scanned_bytes() + kScannedBytesPerPage;
  size_t bytes = 0;
  while (records.size() < limits.count_max && reader_->scanned_bytes() < scanned_bytes_max) {
    const absl::StatusOr<const LocatedRecord*> current = reader_->Current();
    // Damage is reported by the scrubber, and by whoever reads such a record by its key.
    if (absl::IsDataLoss(current.status()) || absl::IsOutOfRange(current.status())) {
      reader_->PassOver();
      continue;
    }
    SLIP_RETURN_IF_ERROR(current.status());
    if (*current == nullptr) {
      EndSegment();
      break;
    }
    const auto& [view, location] = **current;
    // Only its Commit knows the version of a streamed record.
    if (marks[MarkAt(location.offset)] && !IsStreamed(view.header)) {
      bytes += kRecordHeaderBytes + view.key.size() + view.header.raw_bytes;
      if (bytes > limits.bytes_max && !records.empty()) break;
      SLIP_ASSIGN_OR_RETURN(records.emplace_back(), CopyOf(view));
    }
    reader_->Advance();
  }
  return records;
}

void LiveScan::EndSegment() {
  reader_.reset();
  marks_.erase(marks_.begin());
  segments_.pop_front();
}

}  // namespace slipstream::storage
