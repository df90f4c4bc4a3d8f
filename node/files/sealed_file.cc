#include "node/files/sealed_file.h"

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/coding.h"
#include "base/crc32c.h"
#include "base/status_macros.h"
#include "gossip/marks/token.h"
#include "storage/io/file_system.h"

namespace slipstream::node {
namespace {

constexpr uint64_t kFileBytesMax = 64 << 20;

}  // namespace

std::string Seal(const SealedFormat& format, absl::string_view body) {
  std::string checked;
  gossip::AppendLittle(format.version, checked);
  absl::StrAppend(&checked, body);
  std::string head(format.magic);
  gossip::AppendLittle(base::Crc32c(checked), head);
  return head + checked;
}

absl::StatusOr<absl::string_view> Unseal(const SealedFormat& format, absl::string_view bytes) {
  base::ByteReader reader(bytes);
  if (reader.ReadBytes(format.magic.size()) != format.magic) {
    return SealedFileDamaged(format, absl::StrCat("it does not begin with ", format.magic));
  }
  const uint32_t crc = reader.ReadLittle<uint32_t>();
  if (crc != base::Crc32c(bytes.substr(bytes.size() - reader.remaining()))) {
    return SealedFileDamaged(format, "it fails its checksum");
  }
  if (const uint32_t version = reader.ReadLittle<uint32_t>();
      version == 0 || version > format.version) {
    return SealedFileDamaged(format, absl::StrCat("format ", version, ", not ", format.version));
  }
  return reader.ReadBytes(reader.remaining());
}

absl::StatusOr<std::string> ReadSealedFile(const SealedFormat& format, storage::FileSystem* fs,
                                           absl::string_view directory) {
  SLIP_ASSIGN_OR_RETURN(
      const std::unique_ptr<storage::File> file,
      fs->Open(storage::JoinPath(directory, format.name), storage::OpenMode::kRead));
  SLIP_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  if (size > kFileBytesMax) {
    return SealedFileDamaged(format, absl::StrCat(size, " bytes, of at most ", kFileBytesMax));
  }
  std::string bytes(size, '\0');
  SLIP_RETURN_IF_ERROR(file->Read(0, bytes.size(), bytes.data()));
  return bytes;
}

absl::Status SealedFileDamaged(const SealedFormat& format, absl::string_view what) {
  return absl::DataLossError(absl::StrCat(format.name, ": ", what));
}

}  // namespace slipstream::node
