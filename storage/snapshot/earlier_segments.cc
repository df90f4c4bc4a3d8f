#include "storage/snapshot/earlier_segments.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/status_macros.h"
#include "storage/format/frame.h"
#include "storage/format/segment.h"

namespace slipstream::storage {
namespace {

// Returns the length of the file `path`, if its header page is that of `segment`.
absl::StatusOr<uint64_t> MeasureCopy(FileSystem* fs, const std::string& path, uint64_t node_id,
                                     const PlannedSegment& segment) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, fs->Open(path, OpenMode::kRead));
  std::string page(kPageBytes, '\0');
  SLIP_RETURN_IF_ERROR(file->Read(0, page.size(), page.data()));
  SLIP_ASSIGN_OR_RETURN(const SegmentHeader header, DecodeSegmentHeader(page));
  SLIP_ASSIGN_OR_RETURN(const uint64_t bytes, file->Size());
  if (header.node_id == node_id && header.segment_number == segment.number &&
      header.incarnation == segment.incarnation && bytes <= segment.file_bytes) {
    return bytes;
  }
  return absl::NotFoundError("another segment");
}

// Adds to `found` what `directory` has better.
void Search(FileSystem* fs, const SnapshotPlan& plan, const Identity& identity,
            const std::string& directory, EarlierSegments& found) {
  const absl::StatusOr<Identity> earlier = ReadIdentity(fs, directory);
  const absl::StatusOr<std::vector<std::string>> names = fs->ListDirectory(directory);
  if (!earlier.ok() || !names.ok() || earlier->node_id != identity.node_id) return;
  uint64_t last_number = 0;
  for (const std::string& name : *names) {
    last_number = std::max(last_number, ParseSegmentFileName(name).value_or(0));
  }
  // Between two lives the node's disk may have been set back to an older image. The segment that
  // was open in the image has then gone on in two ways under one incarnation, and is the newest
  // that the two logs have in common.
  bool may_have_forked =
      earlier->life_count != identity.life_count || earlier->actor != identity.actor;
  for (auto segment = plan.segments.rbegin(); segment != plan.segments.rend(); ++segment) {
    const std::string name = SegmentFileName(segment->number);
    if (!std::binary_search(names->begin(), names->end(), name)) continue;
    const auto best = found.find(segment->number);
    const bool has_whole = best != found.end() && best->second.is_whole;
    if (has_whole && !may_have_forked) continue;
    const std::string path = JoinPath(directory, name);
    const absl::StatusOr<uint64_t> bytes = MeasureCopy(fs, path, identity.node_id, *segment);
    if (!bytes.ok() || std::exchange(may_have_forked, false) || has_whole) continue;
    // The last one of a directory may have been open.
    const bool is_whole =
        !segment->is_open && segment->number < last_number && *bytes == segment->file_bytes;
    if (is_whole || best == found.end()) {
      found[segment->number] = {.path = path, .is_whole = is_whole};
    }
  }
}

}  // namespace

EarlierSegments FindEarlierSegments(FileSystem* fs, const SnapshotPlan& plan,
                                    const Identity& identity,
                                    absl::Span<const std::string> directories) {
  EarlierSegments found;
  for (const std::string& directory : directories) Search(fs, plan, identity, directory, found);
  return found;
}

absl::string_view SoundStartOf(absl::string_view segment) {
  uint64_t end = kPageBytes;
  while (end < segment.size()) {
    const absl::string_view rest = segment.substr(end);
    const absl::StatusOr<FrameHeader> header = DecodeFrameHeader(rest);
    if (!header.ok() || !DecodeFramePayload(*header, rest).ok()) break;
    end += FrameBytes(header->payload_bytes);
  }
  return segment.substr(0, end);
}

}  // namespace slipstream::storage
