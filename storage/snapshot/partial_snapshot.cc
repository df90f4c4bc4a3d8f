#include "storage/snapshot/partial_snapshot.h"

#include <algorithm>
#include <cstring>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/digest.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/format/frame.h"
#include "storage/format/identity.h"
#include "storage/format/replace_file.h"
#include "storage/io/aligned_buffer.h"
#include "storage/snapshot/own_files.h"

namespace slipstream::storage {
namespace {

absl::Status NoSnapshot(absl::string_view why) {
  return base::WithReason(absl::DataLossError(absl::StrCat("no snapshot was made: ", why)),
                          base::kReasonSnapshotDamaged);
}

absl::Status CheckContent(const SnapshotPlan& plan, Lsn last_lsn, const SnapshotContent& content,
                          NewDamage new_damage) {
  const bool has_new_damage = content.lost_record_count > plan.lost_record_count;
  const bool root_differs = plan.root.has_value() && content.root != *plan.root;
  const bool is_accepted = new_damage == NewDamage::kAccept ||
                           (new_damage == NewDamage::kAcceptUnlessRootDiffers && !root_differs);
  if (has_new_damage && is_accepted) return absl::OkStatus();
  if (content.lost_record_count != plan.lost_record_count || content.last_lsn != last_lsn) {
    return NoSnapshot(absl::StrFormat(
        "the log has damage that was not there when the node was started, which cost %d records: "
        "%s",
        content.lost_record_count - std::min(content.lost_record_count, plan.lost_record_count),
        content.damage));
  }
  if (root_differs) {
    return NoSnapshot(absl::StrCat("the root of the log is ", base::ToHex(content.root),
                                   ", that of the node ", base::ToHex(*plan.root)));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<SnapshotMember>> ListMembers(FileSystem* fs, absl::string_view path) {
  std::vector<SnapshotMember> members;
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, fs->ListDirectory(path));
  for (const std::string& name : names) {
    if (!IsOwnFileName(name)) continue;
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> file,
                          fs->Open(JoinPath(path, name), OpenMode::kRead));
    SLIP_ASSIGN_OR_RETURN(const uint64_t bytes, file->Size());
    members.push_back(MakeSnapshotMember(name, bytes));
  }
  return members;
}

}  // namespace

absl::Status WritePlannedFiles(FileSystem* fs, absl::string_view path, const SnapshotPlan& plan) {
  for (const auto& [name, bytes] : plan.files) {
    SLIP_RETURN_IF_ERROR(ReplaceFile(fs, path, name, bytes));
  }
  return absl::OkStatus();
}

absl::Status EndSegment(File& file, uint64_t used_bytes, uint64_t file_bytes) {
  if (used_bytes < file_bytes) {
    // The rest is zero, and no more than its last page need be written for that.
    AlignedBuffer page(kPageBytes);
    std::memset(page.data(), 0, kPageBytes);
    SLIP_RETURN_IF_ERROR(file.Write(file_bytes - kPageBytes, page.view()));
  }
  return file.SyncData();
}

absl::StatusOr<SnapshotFile> DescribeSnapshot(FileSystem* fs, absl::string_view path,
                                              const SnapshotPlan& plan,
                                              const SnapshotContent& content,
                                              NewDamage new_damage) {
  SLIP_ASSIGN_OR_RETURN(const Identity identity, ReadIdentity(fs, path));
  SLIP_RETURN_IF_ERROR(CheckContent(plan, identity.durable_lsn, content, new_damage));
  SnapshotFile file{.header = {.root = content.root,
                               .node_id = identity.node_id,
                               .actor = identity.actor,
                               .key_count = content.key_count,
                               .tombstone_count = content.tombstone_count,
                               .last_hlc = identity.last_hlc,
                               .last_lsn = content.last_lsn,
                               .created_at_ms = plan.created_at_ms,
                               .damaged_count = content.damaged_count,
                               .lost_record_count = content.lost_record_count},
                    .node_name = plan.node_name};
  SLIP_ASSIGN_OR_RETURN(file.members, ListMembers(fs, path));
  return file;
}

absl::Status NameSnapshot(FileSystem* fs, absl::string_view path, const SnapshotFile& file,
                          absl::string_view final_path) {
  SLIP_RETURN_IF_ERROR(WriteSnapshotFile(fs, path, file));
  SLIP_RETURN_IF_ERROR(fs->SyncDirectory(path));
  return fs->RenameDirectory(path, final_path);
}

absl::Status RemovePartial(FileSystem* fs, absl::string_view path) {
  const absl::StatusOr<std::vector<std::string>> names = fs->ListDirectory(path);
  if (absl::IsNotFound(names.status())) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(names.status());
  for (const std::string& name : *names) SLIP_RETURN_IF_ERROR(fs->Remove(JoinPath(path, name)));
  return fs->RemoveDirectory(path);
}

}  // namespace slipstream::storage
