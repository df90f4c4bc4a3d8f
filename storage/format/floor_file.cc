#include "storage/format/floor_file.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/coding.h"
#include "base/crc32c.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/ceilings.h"
#include "storage/format/replace_file.h"

namespace slipstream::storage {
namespace {

constexpr size_t kFloorCrcedFrom = offsetof(FloorFile, format_version);

absl::Status FloorDamaged(absl::string_view what) {
  return base::WithReason(absl::DataLossError(what), base::kReasonLogDamaged);
}

}  // namespace

std::string EncodeFloor(const Floor& floor) {
  const FloorFile file{.format_version = floor.earlier_horizon_ms == 0 ? kFirstFloorFormatVersion
                                                                       : kFloorFormatVersion,
                       .hlc = floor.hlc,
                       .expiry_horizon_ms = floor.expiry_horizon_ms,
                       .earlier_hlc = floor.earlier_hlc,
                       .earlier_horizon_ms = floor.earlier_horizon_ms};
  std::string bytes(reinterpret_cast<const char*>(&file), sizeof(file));
  base::StoreLittle(base::Crc32c(absl::string_view(bytes).substr(kFloorCrcedFrom)),
                    bytes.data() + offsetof(FloorFile, crc32c));
  return bytes;
}

absl::StatusOr<Floor> DecodeFloor(absl::string_view bytes) {
  const absl::Status wrong_size =
      FloorDamaged(absl::StrFormat("floor of %d bytes, not %d", bytes.size(), kFloorFileBytes));
  if (bytes.size() < kFloorFileBytes) return wrong_size;
  FloorFile file;
  bytes.copy(reinterpret_cast<char*>(&file), sizeof(file));
  if (file.magic != kFloorMagic) {
    return FloorDamaged(absl::StrFormat("floor magic 0x%016x != 0x%016x", file.magic, kFloorMagic));
  }
  if (const uint32_t crc = base::Crc32c(bytes.substr(kFloorCrcedFrom)); crc != file.crc32c) {
    return FloorDamaged(absl::StrFormat("floor crc 0x%08x != 0x%08x", crc, file.crc32c));
  }
  if (file.format_version > kFloorFormatVersion) {
    return base::WithReason(absl::FailedPreconditionError(absl::StrFormat(
                                "floor of format version %d; this program reads versions up to %d",
                                file.format_version, kFloorFormatVersion)),
                            base::kReasonDirectoryForeign);
  }
  if (bytes.size() != kFloorFileBytes) return wrong_size;
  if (file.hlc > kClockCeiling)
    return FloorDamaged(absl::StrFormat("floor at HLC 0x%016x", file.hlc));
  Floor floor{.hlc = file.hlc, .expiry_horizon_ms = file.expiry_horizon_ms};
  if (file.format_version <= kFirstFloorFormatVersion) return floor;
  floor.earlier_hlc = file.earlier_hlc;
  floor.earlier_horizon_ms = file.earlier_horizon_ms;
  if (!floor.is_valid()) return FloorDamaged("floor with an earlier pair that is none");
  return floor;
}

absl::StatusOr<Floor> ReadFloor(FileSystem* fs, absl::string_view directory) {
  const std::string path = JoinPath(directory, kFloorFileName);
  const absl::StatusOr<std::unique_ptr<File>> file = fs->Open(path, OpenMode::kRead);
  if (absl::IsNotFound(file.status())) return Floor{};
  SLIP_RETURN_IF_ERROR(file.status());
  SLIP_ASSIGN_OR_RETURN(const uint64_t size, (*file)->Size());
  std::string bytes(std::min(size, kFloorFileBytesMax), '\0');
  SLIP_RETURN_IF_ERROR((*file)->Read(0, bytes.size(), bytes.data()));
  absl::StatusOr<Floor> floor = DecodeFloor(bytes);
  if (floor.ok()) return floor;
  return base::WithReason(
      absl::Status(floor.status().code(), absl::StrCat(path, ": ", floor.status().message())),
      base::ReasonOf(floor.status()));
}

absl::Status WriteFloor(FileSystem* fs, absl::string_view directory, const Floor& floor) {
  return ReplaceFile(fs, directory, kFloorFileName, EncodeFloor(floor));
}

}  // namespace slipstream::storage
