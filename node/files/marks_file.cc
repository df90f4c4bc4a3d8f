#include "node/files/marks_file.h"

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "base/coding.h"
#include "base/status_macros.h"
#include "node/files/sealed_file.h"

namespace slipstream::node {
namespace {

constexpr SealedFormat kMarksFormat{.name = kMarksFileName, .magic = "SLIPMARK", .version = 1};
constexpr uint32_t kFlagVotes = 1;
constexpr uint32_t kFlagExact = 2;

absl::StatusOr<MarksFile> ReadMarksFields(base::ByteReader& reader) {
  MarksFile file;
  file.actor = reader.ReadLittle<base::ActorId>();
  file.lsn = reader.ReadLittle<storage::Lsn>();
  const uint32_t flags = reader.ReadLittle<uint32_t>();
  file.votes = (flags & kFlagVotes) != 0;
  file.is_exact = (flags & kFlagExact) != 0;
  SLIP_ASSIGN_OR_RETURN(file.base, gossip::ReadToken(reader));
  SLIP_ASSIGN_OR_RETURN(file.line, gossip::ReadToken(reader));
  SLIP_ASSIGN_OR_RETURN(file.ahead, gossip::ReadToken(reader));
  for (uint32_t left = reader.ReadLittle<uint32_t>(); left > 0 && reader.ok(); --left) {
    file.others.push_back({.node_id = reader.ReadLittle<uint64_t>(),
                           .actor = reader.ReadLittle<base::ActorId>(),
                           .lsn = reader.ReadLittle<storage::Lsn>(),
                           .is_rolled_back = reader.ReadLittle<uint8_t>() != 0});
  }
  if (!reader.ok()) return absl::InvalidArgumentError("the list of peers is cut short");
  SLIP_ASSIGN_OR_RETURN(file.marks, gossip::Marks::Unpack(reader.ReadBytes(reader.remaining())));
  return file;
}

}  // namespace

std::string EncodeMarksFile(const MarksFile& file) {
  std::string body;
  gossip::AppendLittle(file.actor, body);
  gossip::AppendLittle(file.lsn, body);
  gossip::AppendLittle<uint32_t>((file.votes ? kFlagVotes : 0) | (file.is_exact ? kFlagExact : 0),
                                 body);
  body += gossip::PackToken(file.base);
  body += gossip::PackToken(file.line);
  body += gossip::PackToken(file.ahead);
  gossip::AppendLittle(static_cast<uint32_t>(file.others.size()), body);
  for (const gossip::Sighting& other : file.others) {
    gossip::AppendLittle(other.node_id, body);
    gossip::AppendLittle(other.actor, body);
    gossip::AppendLittle(other.lsn, body);
    gossip::AppendLittle<uint8_t>(other.is_rolled_back ? 1 : 0, body);
  }
  body += file.marks.Pack();
  return Seal(kMarksFormat, body);
}

absl::StatusOr<MarksFile> DecodeMarksFile(absl::string_view bytes) {
  SLIP_ASSIGN_OR_RETURN(const absl::string_view body, Unseal(kMarksFormat, bytes));
  base::ByteReader reader(body);
  absl::StatusOr<MarksFile> file = ReadMarksFields(reader);
  if (!file.ok()) return SealedFileDamaged(kMarksFormat, file.status().message());
  return file;
}

absl::StatusOr<MarksFile> ReadMarksFile(storage::FileSystem* fs, absl::string_view directory) {
  SLIP_ASSIGN_OR_RETURN(const std::string bytes, ReadSealedFile(kMarksFormat, fs, directory));
  return DecodeMarksFile(bytes);
}

}  // namespace slipstream::node
