// The file `floor`: up to where a directory has forgotten keys. Layout:
// docs/internals/storage_format.md.
#ifndef SLIPSTREAM_STORAGE_FORMAT_FLOOR_FILE_H_
#define SLIPSTREAM_STORAGE_FORMAT_FLOOR_FILE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <type_traits>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/floor.h"
#include "storage/io/file_system.h"

namespace slipstream::storage {

inline constexpr absl::string_view kFloorFileName = "floor";
inline constexpr uint64_t kFloorMagic = 0x524f4c46'50494c53;  // "SLIPFLOR"
// A file without an earlier pair has the first version, which earlier programs read too.
inline constexpr uint32_t kFirstFloorFormatVersion = 1;
inline constexpr uint32_t kFloorFormatVersion = 2;

// The file as it stands on disk.
struct FloorFile {
  uint64_t magic = kFloorMagic;
  uint32_t crc32c = 0;  // Of all that follows.
  uint32_t format_version = kFirstFloorFormatVersion;
  uint64_t hlc = 0;
  uint64_t expiry_horizon_ms = 0;
  uint64_t earlier_hlc = 0;
  uint64_t earlier_horizon_ms = 0;
  std::array<uint8_t, 16> reserved = {};
};
inline constexpr size_t kFloorFileBytes = 64;
// A later version may be longer, and is to be told from damage by its checksum.
inline constexpr uint64_t kFloorFileBytesMax = 4096;

static_assert(sizeof(FloorFile) == kFloorFileBytes);
static_assert(std::has_unique_object_representations_v<FloorFile>, "no padding on disk");
static_assert(offsetof(FloorFile, format_version) == 12);
static_assert(offsetof(FloorFile, hlc) == 16);
static_assert(offsetof(FloorFile, expiry_horizon_ms) == 24);
static_assert(offsetof(FloorFile, earlier_hlc) == 32);
static_assert(offsetof(FloorFile, earlier_horizon_ms) == 40);

// Returns the file's bytes, with the checksum.
std::string EncodeFloor(const Floor& floor);

// FAILED_PRECONDITION (DIRECTORY_FOREIGN) for a newer version; DATA_LOSS (LOG_DAMAGED) if it fails
// its checks otherwise.
absl::StatusOr<Floor> DecodeFloor(absl::string_view bytes);

// Returns the floor of `directory`, the default one if it has no such file. Errors as DecodeFloor.
absl::StatusOr<Floor> ReadFloor(FileSystem* fs, absl::string_view directory);

// Replaces the file in one atomic, durable step.
absl::Status WriteFloor(FileSystem* fs, absl::string_view directory, const Floor& floor);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_FORMAT_FLOOR_FILE_H_
