#include "node/store/marks_file.h"

#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/coding.h"
#include "base/crc32c.h"
#include "base/status_macros.h"

namespace slipstream::node {
namespace {

constexpr absl::string_view kMagic = "SLIPMARK";
constexpr uint32_t kFormat = 1;
constexpr uint32_t kFlagVotes = 1;
constexpr uint32_t kFlagExact = 2;
constexpr uint64_t kFileBytesMax = 64 << 20;

absl::Status Damaged(absl::string_view what) {
  return absl::DataLossError(absl::StrCat(kMarksFileName, ": ", what));
}

absl::StatusOr<MarksFile> ReadFields(base::ByteReader& reader) {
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
  gossip::AppendLittle(kFormat, body);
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
  std::string head(kMagic);
  gossip::AppendLittle(base::Crc32c(body), head);
  return head + body;
}

absl::StatusOr<MarksFile> DecodeMarksFile(absl::string_view bytes) {
  base::ByteReader reader(bytes);
  if (reader.ReadBytes(kMagic.size()) != kMagic) return Damaged("it does not begin with SLIPMARK");
  const uint32_t crc = reader.ReadLittle<uint32_t>();
  if (crc != base::Crc32c(bytes.substr(bytes.size() - reader.remaining()))) {
    return Damaged("it fails its checksum");
  }
  if (const uint32_t format = reader.ReadLittle<uint32_t>(); format != kFormat) {
    return Damaged(absl::StrCat("format ", format, ", not ", kFormat));
  }
  absl::StatusOr<MarksFile> file = ReadFields(reader);
  if (!file.ok()) return Damaged(file.status().message());
  return file;
}

absl::StatusOr<MarksFile> ReadMarksFile(storage::FileSystem* fs, absl::string_view directory) {
  SLIP_ASSIGN_OR_RETURN(
      const std::unique_ptr<storage::File> file,
      fs->Open(storage::JoinPath(directory, kMarksFileName), storage::OpenMode::kRead));
  SLIP_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  if (size > kFileBytesMax)
    return Damaged(absl::StrCat(size, " bytes, of at most ", kFileBytesMax));
  std::string bytes(size, '\0');
  SLIP_RETURN_IF_ERROR(file->Read(0, bytes.size(), bytes.data()));
  return DecodeMarksFile(bytes);
}

}  // namespace slipstream::node
