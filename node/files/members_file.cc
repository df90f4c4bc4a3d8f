#include "node/files/members_file.h"

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/coding.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/contact.h"
#include "gossip/marks/token.h"
#include "gossip/members/address_book.h"
#include "gossip/members/epoch.h"
#include "gossip/members/paxos.h"
#include "node/files/sealed_file.h"
#include "storage/io/file_system.h"

namespace slipstream::node {
namespace {

constexpr SealedFormat kMembersFormat{.name = kMembersFileName, .magic = "SLIPMEMB", .version = 2};
constexpr uint32_t kFlagPristine = 1;
constexpr uint32_t kFlagMerging = 2;
constexpr uint32_t kFlagRemoved = 4;
constexpr uint32_t kFlagLostEpoch = 8;
constexpr uint32_t kFlagWindow = 16;
constexpr uint32_t kFlagSure = 32;
constexpr uint32_t kFlagExpectsCluster = 64;
constexpr uint32_t kFlagPooled = 128;
constexpr uint32_t kFlagStartOver = 256;
constexpr uint32_t kFlagDropFloor = 512;
constexpr uint32_t kFlagAdopted = 1024;
constexpr uint32_t kFlagBlank = 2048;

absl::StatusOr<MembersFile> ReadMembersFields(base::ByteReader& reader) {
  MembersFile file;
  file.actor = reader.ReadLittle<base::ActorId>();
  file.lsn = reader.ReadLittle<base::Lsn>();
  const uint32_t flags = reader.ReadLittle<uint32_t>();
  file.is_pristine = (flags & kFlagPristine) != 0;
  file.is_merging = (flags & kFlagMerging) != 0;
  file.is_removed = (flags & kFlagRemoved) != 0;
  file.has_lost_epoch = (flags & kFlagLostEpoch) != 0;
  file.expects_cluster = (flags & kFlagExpectsCluster) != 0;
  file.is_adopted = (flags & kFlagAdopted) != 0;
  file.is_pooled = (flags & kFlagPooled) != 0;
  file.is_blank = (flags & kFlagBlank) != 0;
  if ((flags & kFlagDropFloor) != 0) file.reopening = Reopening::kDropFloor;
  if ((flags & kFlagStartOver) != 0) file.reopening = Reopening::kStartOver;
  file.ready_in = reader.ReadLittle<uint64_t>();
  file.stable = reader.ReadLittle<base::Hlc>();
  file.confirmed = reader.ReadLittle<base::Hlc>();
  if ((flags & kFlagWindow) != 0) file.window_end = reader.ReadLittle<base::Hlc>();
  if ((flags & kFlagSure) != 0) file.sure = gossip::ReadLeader(reader);
  SLIP_ASSIGN_OR_RETURN(file.deletes, gossip::ReadToken(reader));
  SLIP_ASSIGN_OR_RETURN(file.epoch, gossip::UnpackEpoch(gossip::ReadText(reader)));
  SLIP_ASSIGN_OR_RETURN(file.promise, gossip::UnpackPromise(gossip::ReadText(reader)));
  while (reader.remaining() > 0) {
    gossip::Alias& alias = file.aliases.emplace_back();
    alias.seat = reader.ReadLittle<gossip::SeatId>();
    alias.was_listed = reader.ReadLittle<uint8_t>() != 0;
    alias.endpoint = std::string(gossip::ReadText(reader));
  }
  if (!reader.ok()) return absl::InvalidArgumentError("it is cut short");
  return file;
}

}  // namespace

std::string EncodeMembersFile(const MembersFile& file) {
  std::string body;
  gossip::AppendLittle(file.actor, body);
  gossip::AppendLittle(file.lsn, body);
  gossip::AppendLittle<uint32_t>(
      (file.is_pristine ? kFlagPristine : 0) | (file.is_merging ? kFlagMerging : 0) |
          (file.is_removed ? kFlagRemoved : 0) | (file.has_lost_epoch ? kFlagLostEpoch : 0) |
          (file.expects_cluster ? kFlagExpectsCluster : 0) | (file.is_adopted ? kFlagAdopted : 0) |
          (file.is_pooled ? kFlagPooled : 0) | (file.is_blank ? kFlagBlank : 0) |
          (file.reopening == Reopening::kStartOver ? kFlagStartOver : 0) |
          (file.reopening == Reopening::kDropFloor ? kFlagDropFloor : 0) |
          (file.window_end != 0 ? kFlagWindow : 0) | (file.sure.term != 0 ? kFlagSure : 0),
      body);
  gossip::AppendLittle(file.ready_in, body);
  gossip::AppendLittle(file.stable, body);
  gossip::AppendLittle(file.confirmed, body);
  if (file.window_end != 0) gossip::AppendLittle(file.window_end, body);
  if (file.sure.term != 0) gossip::AppendLeader(file.sure, body);
  body += gossip::PackToken(file.deletes);
  gossip::AppendText(gossip::PackEpoch(file.epoch), body);
  gossip::AppendText(gossip::PackPromise(file.promise), body);
  for (const gossip::Alias& alias : file.aliases) {
    gossip::AppendLittle(alias.seat, body);
    gossip::AppendLittle<uint8_t>(alias.was_listed ? 1 : 0, body);
    gossip::AppendText(alias.endpoint, body);
  }
  // Until there is a lineage, the node may go back to a version that reads only format 1.
  SealedFormat format = kMembersFormat;
  if (!file.epoch.has_lineage() && !file.promise.accepted.has_lineage()) format.version = 1;
  return Seal(format, body);
}

absl::StatusOr<MembersFile> DecodeMembersFile(absl::string_view bytes) {
  SLIP_ASSIGN_OR_RETURN(const absl::string_view body, Unseal(kMembersFormat, bytes));
  base::ByteReader reader(body);
  absl::StatusOr<MembersFile> file = ReadMembersFields(reader);
  if (!file.ok()) return SealedFileDamaged(kMembersFormat, file.status().message());
  return file;
}

absl::StatusOr<MembersFile> ReadMembersFile(storage::FileSystem* fs, absl::string_view directory) {
  SLIP_ASSIGN_OR_RETURN(const std::string bytes, ReadSealedFile(kMembersFormat, fs, directory));
  return DecodeMembersFile(bytes);
}

}  // namespace slipstream::node
