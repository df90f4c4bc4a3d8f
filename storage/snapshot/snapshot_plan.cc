#include "storage/snapshot/snapshot_plan.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/ceilings.h"
#include "storage/format/floor_file.h"
#include "storage/format/frame.h"
#include "storage/format/manifest.h"
#include "storage/format/snapshot_file.h"
#include "storage/log/log_segment.h"
#include "storage/options.h"
#include "storage/snapshot/own_files.h"

namespace slipstream::storage {
namespace {

constexpr size_t kNameBytesMax = sizeof(SnapshotMember::name) - 1;
// The start of the year 10000.
constexpr uint64_t kCreatedAtMsEnd = 253'402'300'800'000;

// The snapshot's identity. Whoever opens the files as they are becomes a new actor, as after a
// crash of a life that forgets: the node itself goes on giving versions and dots.
Identity IdentityFor(const SnapshotSource& source) {
  Identity identity = source.identity;
  identity.durable_lsn = source.log.last_lsn;
  identity.last_hlc = source.last_hlc;
  identity.flags = 0;
  identity.sync_policy = SyncPolicy::kNone;
  return identity;
}

bool Drops(const absl::optional<Manifest>& manifest, uint64_t segment_number) {
  if (!manifest.has_value()) return false;
  return std::any_of(manifest->gaps.begin(), manifest->gaps.end(),
                     [segment_number](const SegmentGap& gap) { return gap.Holds(segment_number); });
}

absl::Status BadPlan(absl::string_view what) {
  return base::WithReason(absl::DataLossError(absl::StrCat("the plan of the snapshot has ", what)),
                          base::kReasonSnapshotDamaged);
}

absl::Status CheckName(absl::string_view name) {
  if (IsSmallFileName(name) && name != kSnapshotFileName) return absl::OkStatus();
  return BadPlan(absl::StrCat("a file name that no node gives: \"",
                              absl::CHexEscape(name.substr(0, 2 * kNameBytesMax)), "\""));
}

absl::Status CheckSegment(const PlannedSegment& segment, uint64_t previous_number) {
  if (segment.number <= previous_number || segment.number > kSegmentNumberMax) {
    return BadPlan(absl::StrFormat("segment %d after segment %d", segment.number, previous_number));
  }
  const bool are_pages =
      segment.file_bytes % kPageBytes == 0 && segment.used_bytes % kPageBytes == 0;
  const bool fits = segment.is_open ? segment.used_bytes <= segment.file_bytes
                                    : segment.used_bytes == segment.file_bytes;
  if (are_pages && fits && segment.file_bytes <= kSegmentBytesMax) return absl::OkStatus();
  return BadPlan(absl::StrFormat("segment %d with %d of %d bytes", segment.number,
                                 segment.used_bytes, segment.file_bytes));
}

}  // namespace

SnapshotPlan PlanSnapshot(const SnapshotSource& source, const SnapshotOptions& options) {
  SnapshotPlan plan{.node_name = options.node_name,
                    .created_at_ms = static_cast<uint64_t>(absl::ToUnixMillis(options.now)),
                    .files = options.attachments,
                    .lost_record_count = source.lost_record_count};
  const auto add = [&plan](absl::string_view name, std::string bytes) {
    plan.files[std::string(name)] = std::move(bytes);
  };
  add(kIdentityFileName, EncodeIdentity(IdentityFor(source)));
  if (source.manifest.has_value()) add(kManifestFileName, EncodeManifest(*source.manifest));
  if (source.floor != Floor{}) add(kFloorFileName, EncodeFloor(source.floor));
  for (const CutSegment& segment : source.log.segments) {
    // On a full disk the manifest may be ahead of the log: recovery removes such a segment.
    if (Drops(source.manifest, segment.number)) continue;
    plan.segments.push_back({.number = segment.number,
                             .incarnation = segment.as_sealed.link.incarnation,
                             .file_bytes = segment.bytes,
                             .used_bytes = segment.end_offset,
                             .is_open = segment.is_open});
  }
  return plan;
}

const CutSegment* FindSegment(const SnapshotSource& source, uint64_t number) {
  const std::vector<CutSegment>& segments = source.log.segments;
  const auto found = std::lower_bound(
      segments.begin(), segments.end(), number,
      [](const CutSegment& segment, uint64_t wanted) { return segment.number < wanted; });
  return found == segments.end() || found->number != number ? nullptr : &*found;
}

absl::StatusOr<Identity> CheckSnapshotPlan(const SnapshotPlan& plan) {
  if (plan.files.size() > kPlannedFilesMax ||
      plan.files.size() + plan.segments.size() > kSnapshotFilesMax) {
    return BadPlan(
        absl::StrFormat("%d files and %d segments", plan.files.size(), plan.segments.size()));
  }
  if (plan.created_at_ms >= kCreatedAtMsEnd) {
    return BadPlan(absl::StrCat("the time ", plan.created_at_ms));
  }
  for (const auto& [name, bytes] : plan.files) SLIP_RETURN_IF_ERROR(CheckName(name));
  uint64_t previous_number = 0;
  for (const PlannedSegment& segment : plan.segments) {
    SLIP_RETURN_IF_ERROR(CheckSegment(segment, previous_number));
    previous_number = segment.number;
  }
  const auto file = plan.files.find(std::string(kIdentityFileName));
  if (file == plan.files.end()) return BadPlan("no identity");
  absl::StatusOr<Identity> identity = DecodeIdentity(file->second);
  if (!absl::IsDataLoss(identity.status())) return identity;
  return BadPlan(absl::StrCat("a damaged identity: ", identity.status().message()));
}

}  // namespace slipstream::storage
