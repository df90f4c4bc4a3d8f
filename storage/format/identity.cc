#include "storage/format/identity.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/check.h"
#include "base/coding.h"
#include "base/crc32c.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/format/replace_file.h"
#include "storage/io/disk_full.h"

namespace slipstream::storage {
namespace {

constexpr size_t kIdentityCrcedFrom = offsetof(Identity, format_version);

uint32_t IdentityCrc(const Identity& identity) {
  const absl::string_view bytes(reinterpret_cast<const char*>(&identity), sizeof(identity));
  return base::Crc32c(bytes.substr(kIdentityCrcedFrom));
}

absl::Status ForeignDirectory(absl::string_view what) {
  return base::WithReason(absl::FailedPreconditionError(what), base::kReasonDirectoryForeign);
}

absl::Status IdentityDamaged(absl::string_view what) {
  return base::WithReason(absl::DataLossError(what), base::kReasonLogDamaged);
}

bool HasMagic(absl::string_view bytes) {
  return bytes.size() >= sizeof(kIdentityMagic) &&
         base::LoadLittle<uint64_t>(bytes.data()) == kIdentityMagic;
}

absl::StatusOr<bool> HoldsSegments(FileSystem* fs, absl::string_view directory) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, fs->ListDirectory(directory));
  return std::any_of(names.begin(), names.end(), [](const std::string& name) {
    return ParseSegmentFileName(name).has_value();
  });
}

bool IsSyncPolicy(SyncPolicy policy) {
  return policy == SyncPolicy::kAlways || policy == SyncPolicy::kInterval ||
         policy == SyncPolicy::kNone;
}

}  // namespace

std::string ClusterNameOf(const Identity& identity) {
  const auto& name = identity.cluster_name;
  return std::string(name.begin(), std::find(name.begin(), name.end(), '\0'));
}

void SetClusterName(absl::string_view name, Identity& identity) {
  SLIP_CHECK(IsClusterName(name));
  identity.cluster_name = {};
  name.copy(identity.cluster_name.data(), identity.cluster_name.size());
}

std::string EncodeIdentity(Identity identity) {
  identity.crc32c = IdentityCrc(identity);
  return std::string(reinterpret_cast<const char*>(&identity), sizeof(identity));
}

absl::StatusOr<Identity> DecodeIdentity(absl::string_view bytes) {
  Identity identity;
  bytes.copy(reinterpret_cast<char*>(&identity), sizeof(identity));
  if (bytes.size() >= sizeof(identity.magic) && identity.magic != kIdentityMagic) {
    const std::string problem =
        absl::StrFormat("identity magic 0x%016x != 0x%016x", identity.magic, kIdentityMagic);
    const bool is_ours = bytes.size() == kIdentityBytes && IdentityCrc(identity) == identity.crc32c;
    return is_ours ? IdentityDamaged(problem)
                   : ForeignDirectory(absl::StrCat(problem, ": not a slipstream directory"));
  }
  if (bytes.size() != kIdentityBytes) {
    return IdentityDamaged(
        absl::StrFormat("identity of %d bytes, not %d", bytes.size(), kIdentityBytes));
  }
  if (const uint32_t crc = IdentityCrc(identity); crc != identity.crc32c) {
    return IdentityDamaged(absl::StrFormat("identity crc 0x%08x != 0x%08x", crc, identity.crc32c));
  }
  if (identity.format_version > kFormatVersion) {
    return ForeignDirectory(
        absl::StrFormat("format version %d; this program reads versions up to %d",
                        identity.format_version, kFormatVersion));
  }
  if (!IsSyncPolicy(identity.sync_policy)) {
    return IdentityDamaged(
        absl::StrFormat("identity with sync policy %d", static_cast<int>(identity.sync_policy)));
  }
  return identity;
}

absl::StatusOr<Identity> ReadIdentity(FileSystem* fs, absl::string_view directory) {
  const std::string path = JoinPath(directory, kIdentityFileName);
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, fs->Open(path, OpenMode::kRead));
  SLIP_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  // One byte more than there should be is enough to see that it is not ours.
  std::string bytes(std::min<uint64_t>(size, kIdentityBytes + 1), '\0');
  SLIP_RETURN_IF_ERROR(file->Read(0, bytes.size(), bytes.data()));
  absl::StatusOr<Identity> identity = DecodeIdentity(bytes);
  if (identity.ok()) return identity;
  if (absl::IsFailedPrecondition(identity.status()) && !HasMagic(bytes)) {
    SLIP_ASSIGN_OR_RETURN(const bool holds_segments, HoldsSegments(fs, directory));
    if (holds_segments) return IdentityDamaged(absl::StrCat(path, ": nothing of it can be read"));
  }
  return base::WithReason(
      absl::Status(identity.status().code(), absl::StrCat(path, ": ", identity.status().message())),
      base::ReasonOf(identity.status()));
}

absl::Status WriteIdentity(FileSystem* fs, absl::string_view directory, const Identity& identity) {
  const std::string bytes = EncodeIdentity(identity);
  const absl::Status replaced = ReplaceFile(fs, directory, kIdentityFileName, bytes);
  if (!IsDiskFull(replaced)) return replaced;
  // A node must start and stop on a disk without a free byte. A device writes one sector whole.
  static_assert(sizeof(Identity) <= 512);
  const absl::StatusOr<std::unique_ptr<File>> file =
      fs->Open(JoinPath(directory, kIdentityFileName), OpenMode::kReadWrite);
  if (!file.ok()) return replaced;
  SLIP_RETURN_IF_ERROR((*file)->Write(0, bytes));
  return (*file)->SyncData();
}

}  // namespace slipstream::storage
