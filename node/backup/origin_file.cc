#include "node/backup/origin_file.h"

#include "base/coding.h"
#include "base/status_macros.h"
#include "gossip/marks/token.h"
#include "gossip/members/epoch.h"
#include "node/files/sealed_file.h"

namespace slipstream::node {
namespace {

constexpr SealedFormat kFormat{.name = kOriginFileName, .magic = kOriginMagic, .version = 1};

}  // namespace

std::string EncodeOriginFile(const OriginFile& file) {
  std::string body;
  gossip::AppendLittle(file.cluster_id, body);
  gossip::AppendText(file.host_name, body);
  gossip::AppendText(file.endpoint, body);
  gossip::AppendText(file.problem, body);
  return Seal(kFormat, body);
}

absl::StatusOr<OriginFile> DecodeOriginFile(absl::string_view bytes) {
  SLIP_ASSIGN_OR_RETURN(const absl::string_view body, Unseal(kFormat, bytes));
  base::ByteReader reader(body);
  OriginFile file{.cluster_id = reader.ReadLittle<uint64_t>(),
                  .host_name = std::string(gossip::ReadText(reader)),
                  .endpoint = std::string(gossip::ReadText(reader)),
                  .problem = std::string(gossip::ReadText(reader))};
  if (reader.ok() && reader.remaining() == 0) return file;
  return SealedFileDamaged(kFormat, "its fields do not end where it does");
}

absl::StatusOr<OriginFile> ReadOriginFile(storage::FileSystem* fs, absl::string_view directory) {
  SLIP_ASSIGN_OR_RETURN(const std::string bytes, ReadSealedFile(kFormat, fs, directory));
  return DecodeOriginFile(bytes);
}

}  // namespace slipstream::node
