#include "node/files/restored_file.h"

#include "base/coding.h"
#include "base/status_macros.h"
#include "gossip/marks/token.h"
#include "node/files/sealed_file.h"
#include "storage/format/replace_file.h"

namespace slipstream::node {
namespace {

constexpr SealedFormat kRestoredFormat{
    .name = kRestoredFileName, .magic = kRestoredMagic, .version = 1};

}  // namespace

std::string EncodeRestoredFile(const RestoredFile& file) {
  std::string body;
  for (const uint64_t field : {file.snapshot_at_ms, file.snapshot_hlc, file.restored_at_ms,
                               file.ends_at_ms, file.deleted_key_count, file.replaced_key_count}) {
    gossip::AppendLittle(field, body);
  }
  return Seal(kRestoredFormat, body);
}

absl::StatusOr<RestoredFile> DecodeRestoredFile(absl::string_view bytes) {
  SLIP_ASSIGN_OR_RETURN(const absl::string_view body, Unseal(kRestoredFormat, bytes));
  base::ByteReader reader(body);
  const RestoredFile file{.snapshot_at_ms = reader.ReadLittle<uint64_t>(),
                          .snapshot_hlc = reader.ReadLittle<base::Hlc>(),
                          .restored_at_ms = reader.ReadLittle<uint64_t>(),
                          .ends_at_ms = reader.ReadLittle<uint64_t>(),
                          .deleted_key_count = reader.ReadLittle<uint64_t>(),
                          .replaced_key_count = reader.ReadLittle<uint64_t>()};
  if (reader.ok() && reader.remaining() == 0) return file;
  return SealedFileDamaged(kRestoredFormat, "its fields do not end where it does");
}

absl::StatusOr<RestoredFile> ReadRestoredFile(storage::FileSystem* fs,
                                              absl::string_view directory) {
  SLIP_ASSIGN_OR_RETURN(const std::string bytes, ReadSealedFile(kRestoredFormat, fs, directory));
  return DecodeRestoredFile(bytes);
}

absl::Status WriteRestoredFile(storage::FileSystem* fs, absl::string_view directory,
                               const RestoredFile& file) {
  return storage::ReplaceFile(fs, directory, kRestoredFileName, EncodeRestoredFile(file));
}

}  // namespace slipstream::node
