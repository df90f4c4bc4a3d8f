#include "storage/log/log_inventory.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/coding.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/ceilings.h"
#include "storage/format/frame.h"
#include "storage/format/segment_scan.h"
#include "storage/log/segment_bytes.h"

namespace slipstream::storage {
namespace {

// A segment at the end that no frame ever reached, or whose file is all but gone.
struct UnusedSegment {
  FoundSegment found;
  bool is_ready = false;  // As it was prepared, and of the length that segments have now.

  uint64_t number() const { return found.segment->number; }
  bool is_gone() const { return found.segment->bytes == 0; }
};

bool HasFrameMagic(absl::string_view bytes) {
  for (uint64_t offset = 0; offset + kPageBytes <= bytes.size(); offset += kPageBytes) {
    if (base::LoadLittle<uint32_t>(bytes.data() + offset) == kFrameMagic) return true;
  }
  return false;
}

// Returns whether frames of its own may stand in a segment without a good header.
bool HoldsFrames(const FoundSegment& found, absl::string_view bytes) {
  const uint64_t number = found.segment->number;
  if (found.recycled_incarnation != 0) {
    uint64_t offset = kPageBytes;
    return FindFrameHeader(bytes, number, found.recycled_incarnation, offset).has_value();
  }
  const absl::string_view frames = bytes.substr(kPageBytes);
  // A header that was never written, and no frame: a bit has flipped where only zeros stood.
  if (IsZero(frames) || (IsZero(bytes.substr(0, kPageBytes)) && !HasFrameMagic(frames))) {
    return false;
  }
  // Where its first frame would be an old one stands, if it is recycled and lost its mark.
  const absl::StatusOr<FrameHeader> first = DecodeFrameHeader(frames);
  const bool is_old = first.ok() && first->segment_number < number;
  return !is_old;
}

// Returns whether the first page of a segment without a good header may have had one.
bool MayBeActivated(const FoundSegment& found, absl::string_view bytes) {
  const absl::string_view page = bytes.substr(0, kPageBytes);
  return !IsZero(page) &&
         page != EncodeRecycledPage(found.segment->number, found.recycled_incarnation);
}

// Returns whether a segment without frames is as it was prepared.
bool IsPrepared(const FoundSegment& found, absl::string_view bytes) {
  if (found.recycled_incarnation == 0) return IsZero(bytes);
  return bytes.substr(0, kPageBytes) ==
         EncodeRecycledPage(found.segment->number, found.recycled_incarnation);
}

class InventoryTaker {
 public:
  InventoryTaker(FileSystem* fs, absl::string_view directory, const LogRecoveryOptions& options,
                 absl::optional<AlignedBuffer>& buffer)
      : fs_(fs), directory_(directory), options_(options), buffer_(buffer) {}

  absl::StatusOr<LogInventory> Run(absl::Span<const uint64_t> numbers) && {
    inventory_.node_id = options_.node_id.value_or(0);
    for (const uint64_t number : numbers) {
      SLIP_RETURN_IF_ERROR(IsDropped(number) ? RemoveLeftover(number) : ReadHeader(number));
    }
    SLIP_RETURN_IF_ERROR(SetUnusedApart());
    SLIP_RETURN_IF_ERROR(KeepPrepared());
    // Of such a file in the middle as much is known as if it were not there.
    std::erase_if(inventory_.in_use,
                  [](const FoundSegment& found) { return found.segment->bytes == 0; });
    if (has_removed_leftovers_) SLIP_RETURN_IF_ERROR(fs_->SyncDirectory(directory_));
    return std::move(inventory_);
  }

 private:
  bool IsDropped(uint64_t number) const {
    return std::any_of(options_.gaps.begin(), options_.gaps.end(),
                       [number](const SegmentGap& gap) { return gap.Holds(number); });
  }

  // Removes the file of a segment that was dropped before it could be removed.
  absl::Status RemoveLeftover(uint64_t number) {
    has_removed_leftovers_ = true;
    return fs_->Remove(JoinPath(directory_, SegmentFileName(number)));
  }

  // Opens segment `number` and reads its header page.
  absl::Status ReadHeader(uint64_t number) {
    FoundSegment found{.segment = std::make_unique<LogSegment>(),
                       .path = JoinPath(directory_, SegmentFileName(number))};
    found.segment->number = number;
    SLIP_ASSIGN_OR_RETURN(const auto file, fs_->OpenDirect(found.path, OpenMode::kRead));
    SLIP_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
    found.segment->bytes = size / kPageBytes * kPageBytes;
    if (number > kSegmentNumberMax || found.segment->bytes > kSegmentBytesMax) {
      return ForeignSegment(found.path,
                            "a segment of a number or length that this program never writes");
    }
    if (found.segment->bytes != 0) SLIP_RETURN_IF_ERROR(ReadHeaderPage(*file, found));
    inventory_.in_use.push_back(std::move(found));
    return absl::OkStatus();
  }

  absl::Status ReadHeaderPage(const File& file, FoundSegment& found) {
    const uint64_t number = found.segment->number;
    AlignedBuffer buffer(kPageBytes);
    std::vector<uint64_t> lost;
    SLIP_RETURN_IF_ERROR(ReadWhatIsLeft(file, 0, kPageBytes, buffer.data(), &lost));
    found.is_header_unread = !lost.empty();
    const absl::string_view page = buffer.view();
    const absl::optional<RecycledMark> mark = ReadRecycledMark(page);
    if (mark.has_value() && mark->segment_number == number) {
      found.recycled_incarnation = mark->incarnation;
    }
    found.has_our_magic = base::LoadLittle<uint64_t>(page.data()) == kSegmentMagic ||
                          found.recycled_incarnation != 0 || IsZero(page);
    absl::StatusOr<SegmentHeader> header = DecodeSegmentHeader(page);
    if (absl::IsFailedPrecondition(header.status())) {
      return ForeignSegment(found.path, header.status().message());
    }
    if (found.is_header_unread) {
      found.header_problem = "the header cannot be read";
    } else if (!header.ok()) {
      found.header_problem = IsZero(page) ? "no header" : std::string(header.status().message());
    } else if (header->segment_number != number) {
      found.header_problem = absl::StrFormat("header of segment %d", header->segment_number);
    } else {
      SLIP_RETURN_IF_ERROR(CheckNode(found.path, *header));
      found.header = *header;
    }
    return absl::OkStatus();
  }

  absl::Status CheckNode(const std::string& path, const SegmentHeader& header) {
    uint64_t& node_id = inventory_.node_id;
    if (node_id == 0) node_id = header.node_id;
    if (header.node_id == node_id) return absl::OkStatus();
    return ForeignSegment(path, absl::StrFormat("belongs to node %016x, this directory to node "
                                                "%016x",
                                                header.node_id, node_id));
  }

  // Takes those segments at the end that no frame ever reached out of the log: prepared ones, and
  // one whose activation was torn by a crash.
  absl::Status SetUnusedApart() {
    std::vector<FoundSegment>& in_use = inventory_.in_use;
    while (!in_use.empty() && !in_use.back().header.has_value()) {
      const FoundSegment& last = in_use.back();
      bool is_ready = false;
      if (last.segment->bytes != 0) {
        std::vector<uint64_t> lost;
        SLIP_ASSIGN_OR_RETURN(
            const absl::string_view bytes,
            ReadSegmentBytes(fs_, last.path, last.segment->bytes, buffer_, &lost));
        const bool hides_frames = !lost.empty() && lost.back() != 0 && MayBeActivated(last, bytes);
        if (hides_frames || HoldsFrames(last, bytes)) return absl::OkStatus();
        const bool is_prepared = IsPrepared(last, bytes);
        if (!is_prepared && IsZero(bytes.substr(0, kPageBytes))) NoteRot(*last.segment);
        is_ready = is_prepared && options_.MayPrepare(last.segment->bytes);
      }
      unused_.push_back({.found = std::move(in_use.back()), .is_ready = is_ready});
      in_use.pop_back();
    }
    return absl::OkStatus();
  }

  // Says that a prepared segment is not as it was made: no crash does that.
  void NoteRot(const LogSegment& segment) {
    inventory_.damaged.push_back(
        {.segment_number = segment.number,
         .first_offset = kPageBytes,
         .end_offset = segment.bytes,
         .first_lsn = 1,
         .last_lsn = 0,
         .cause = absl::StrFormat("segment %d was never used, but it holds other bytes than zeros",
                                  segment.number)});
  }

  // Keeps the unused segments that go on where those in use end.
  absl::Status KeepPrepared() {
    const std::vector<FoundSegment>& in_use = inventory_.in_use;
    const uint64_t last_used = in_use.empty() ? 0 : in_use.back().segment->number;
    const uint64_t last_dropped = options_.gaps.empty() ? 0 : options_.gaps.back().last_number;
    uint64_t next = std::max(last_used, last_dropped) + 1;
    // The last segment in use is never dropped: one has followed a gap.
    const bool was_left_out =
        last_dropped > last_used || (!unused_.empty() && unused_.back().number() != next);
    const bool is_gone = !unused_.empty() && unused_.back().is_gone();
    if (is_gone || (was_left_out && options_.has_all_numbers)) inventory_.missing_number = next;
    while (!unused_.empty() && unused_.back().is_ready && unused_.back().number() == next) {
      std::unique_ptr<LogSegment> segment = std::move(unused_.back().found.segment);
      segment->incarnation = unused_.back().found.recycled_incarnation;
      SLIP_ASSIGN_OR_RETURN(segment->file,
                            fs_->OpenDirect(unused_.back().found.path, OpenMode::kReadWrite));
      inventory_.prepared.push_back(std::move(segment));
      unused_.pop_back();
      ++next;
    }
    for (const UnusedSegment& segment : unused_) {
      if (inventory_.missing_number.has_value()) {
        inventory_.witness_numbers.push_back(segment.number());
        continue;
      }
      // The last one first, and durably: else a crash could leave one out.
      SLIP_RETURN_IF_ERROR(fs_->Remove(segment.found.path));
      SLIP_RETURN_IF_ERROR(fs_->SyncDirectory(directory_));
    }
    return absl::OkStatus();
  }

  FileSystem* const fs_;
  const std::string directory_;
  const LogRecoveryOptions& options_;
  absl::optional<AlignedBuffer>& buffer_;
  std::vector<UnusedSegment> unused_;  // Descending.
  bool has_removed_leftovers_ = false;
  LogInventory inventory_;
};

}  // namespace

absl::StatusOr<LogInventory> TakeLogInventory(FileSystem* fs, absl::string_view directory,
                                              absl::Span<const uint64_t> numbers,
                                              const LogRecoveryOptions& options,
                                              absl::optional<AlignedBuffer>& buffer) {
  return InventoryTaker(fs, directory, options, buffer).Run(numbers);
}

absl::Status ForeignSegment(const std::string& path, absl::string_view problem) {
  return base::WithReason(absl::FailedPreconditionError(absl::StrCat(path, ": ", problem)),
                          base::kReasonDirectoryForeign);
}

}  // namespace slipstream::storage
