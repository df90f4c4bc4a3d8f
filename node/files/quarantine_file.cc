#include "node/files/quarantine_file.h"

#include <algorithm>
#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/coding.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "gossip/marks/token.h"
#include "gossip/members/epoch.h"
#include "node/files/sealed_file.h"
#include "storage/format/replace_file.h"

namespace slipstream::node {
namespace {

constexpr SealedFormat kQuarantineFormat{
    .name = kQuarantineFileName, .magic = "SLIPQUAR", .version = 1};
constexpr size_t kNameBytesMax = 256 << 10;

}  // namespace

std::string PackQuarantined(const QuarantinedKeys& keys) {
  std::string bytes;
  size_t name_bytes = 0;
  for (const storage::QuarantinedKey& each : keys) {
    bytes += std::string(each.key_id.view());
    gossip::AppendLittle(each.version.hlc, bytes);
    gossip::AppendLittle(each.version.actor, bytes);
    gossip::AppendLittle(each.ends_at_ms, bytes);
    name_bytes += each.key.size();
    gossip::AppendText(name_bytes <= kNameBytesMax ? each.key : "", bytes);
  }
  return bytes;
}

absl::StatusOr<QuarantinedKeys> UnpackQuarantined(absl::string_view bytes) {
  QuarantinedKeys keys;
  for (base::ByteReader reader(bytes); reader.remaining() > 0;) {
    if (keys.size() == kQuarantinedMax) return absl::InvalidArgumentError("it has too many keys");
    storage::QuarantinedKey& each = keys.emplace_back();
    const absl::string_view id = reader.ReadBytes(each.key_id.bytes.size());
    std::copy(id.begin(), id.end(), each.key_id.bytes.begin());
    each.version = {reader.ReadLittle<base::Hlc>(), reader.ReadLittle<base::ActorId>()};
    each.ends_at_ms = reader.ReadLittle<uint64_t>();
    each.key = std::string(gossip::ReadText(reader));
    if (!reader.ok()) return absl::InvalidArgumentError("it is cut short");
    if (!each.key.empty() && base::KeyIdOf(each.key) != each.key_id)
      return absl::InvalidArgumentError("a key does not have its id");
  }
  return keys;
}

absl::Status WriteQuarantineFile(storage::FileSystem* fs, absl::string_view directory,
                                 const QuarantinedKeys& keys) {
  return storage::ReplaceFile(fs, directory, kQuarantineFileName,
                              Seal(kQuarantineFormat, PackQuarantined(keys)));
}

absl::StatusOr<QuarantinedKeys> ReadQuarantineFile(storage::FileSystem* fs,
                                                   absl::string_view directory) {
  SLIP_ASSIGN_OR_RETURN(const std::string bytes, ReadSealedFile(kQuarantineFormat, fs, directory));
  SLIP_ASSIGN_OR_RETURN(const absl::string_view body, Unseal(kQuarantineFormat, bytes));
  absl::StatusOr<QuarantinedKeys> keys = UnpackQuarantined(body);
  if (!keys.ok()) return SealedFileDamaged(kQuarantineFormat, keys.status().message());
  return keys;
}

}  // namespace slipstream::node
