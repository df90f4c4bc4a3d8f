#include "node/backup/snapshot_info.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/format/identity.h"
#include "storage/snapshot/snapshot_reader.h"

namespace slipstream::node {
namespace {

constexpr absl::string_view kNamePrefix = "slip-";

absl::Status Damaged(absl::string_view what) {
  return base::WithReason(absl::DataLossError(what), base::kReasonSnapshotDamaged);
}

// Whether the entry `name`, at `path`, is meant to be a snapshot.
bool LooksLikeSnapshot(storage::FileSystem* fs, absl::string_view name, const std::string& path) {
  const absl::StatusOr<std::vector<std::string>> names = fs->ListDirectory(path);
  // It is no directory: an archive of a snapshot, for example.
  if (absl::IsInvalidArgument(names.status())) return false;
  if (absl::StartsWith(name, kNamePrefix)) return true;
  return names.ok() && std::binary_search(names->begin(), names->end(), storage::kSnapshotFileName);
}

}  // namespace

absl::Time SnapshotInfo::created_at() const {
  return absl::FromUnixMillis(static_cast<int64_t>(file.header.created_at_ms));
}

uint64_t SnapshotInfo::bytes() const {
  uint64_t sum = 0;
  for (const storage::SnapshotMember& member : file.members) sum += member.bytes;
  return sum;
}

absl::StatusOr<SnapshotInfo> ReadSnapshotInfoButOrigin(storage::FileSystem* fs,
                                                       absl::string_view path) {
  SnapshotInfo info{.path = std::string(path)};
  SLIP_ASSIGN_OR_RETURN(info.file, storage::CheckSnapshotFiles(fs, path));

  const absl::StatusOr<storage::Identity> identity = storage::ReadIdentity(fs, path);
  if (absl::IsDataLoss(identity.status()) || absl::IsFailedPrecondition(identity.status())) {
    return Damaged(identity.status().message());
  }
  SLIP_RETURN_IF_ERROR(identity.status());
  info.cluster_name = storage::ClusterNameOf(*identity);
  return info;
}

absl::StatusOr<SnapshotInfo> ReadSnapshotInfo(storage::FileSystem* fs, absl::string_view path) {
  SLIP_ASSIGN_OR_RETURN(SnapshotInfo info, ReadSnapshotInfoButOrigin(fs, path));
  absl::StatusOr<OriginFile> origin = ReadOriginFile(fs, path);
  if (absl::IsNotFound(origin.status())) return info;
  if (absl::IsDataLoss(origin.status())) {
    return Damaged(absl::StrCat(path, "/", origin.status().message()));
  }
  SLIP_ASSIGN_OR_RETURN(info.origin, std::move(origin));
  return info;
}

absl::StatusOr<SnapshotList> ListSnapshots(storage::FileSystem* fs, absl::string_view directory) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, fs->ListDirectory(directory));
  SnapshotList list;
  for (const std::string& name : names) {
    const std::string path = storage::JoinPath(directory, name);
    if (!LooksLikeSnapshot(fs, name, path)) continue;
    absl::StatusOr<SnapshotInfo> info = ReadSnapshotInfo(fs, path);
    if (info.ok()) {
      list.snapshots.push_back(*std::move(info));
    } else {
      list.unusable.push_back(
          {.path = path,
           .is_unfinished = absl::EndsWith(name, storage::kSnapshotPartialSuffix),
           .error = info.status()});
    }
  }
  std::sort(list.snapshots.begin(), list.snapshots.end(),
            [](const SnapshotInfo& a, const SnapshotInfo& b) {
              return std::tie(a.file.header.created_at_ms, a.path) <
                     std::tie(b.file.header.created_at_ms, b.path);
            });
  return list;
}

}  // namespace slipstream::node
