#include "node/files/members_file.h"

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "base/crc32c.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gossip/marks/token.h"
#include "gossip/members/epoch.h"
#include "gtest/gtest.h"
#include "storage/io/memory_file_system.h"

namespace slipstream::node {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using testing::HasSubstr;

constexpr absl::string_view kMagic = "SLIPMEMB";
constexpr size_t kCheckedOffset = kMagic.size() + sizeof(uint32_t);

MembersFile Example() {
  const gossip::Seat seat{.id = 128, .name = "n1", .endpoint = "host:1", .node_id = 9};
  const gossip::Epoch epoch{.cluster_id = 7, .number = 2, .seats = {seat}, .earlier = {seat}};
  return {.actor = base::ActorId{1},
          .lsn = 2,
          .ready_in = 3,
          .stable = 4,
          .confirmed = 5,
          .window_end = 9,
          .sure = {.term = 2, .node_id = 9, .actor = base::ActorId{10}},
          .deletes = {{6, base::ActorId{1}}},
          .epoch = epoch,
          .promise = {.promised = {.round = 8}, .accepted_in = {.round = 7}, .accepted = epoch},
          .aliases = {{.endpoint = "relay:1", .seat = 128, .was_listed = true}}};
}

// Returns `bytes` with a checksum that fits.
std::string Resealed(const std::string& bytes) {
  std::string head(kMagic);
  gossip::AppendLittle(base::Crc32c(bytes.substr(kCheckedOffset)), head);
  return head + bytes.substr(kCheckedOffset);
}

TEST(MembersFileTest, IsDecodedAsItWasEncoded) {
  EXPECT_THAT(DecodeMembersFile(EncodeMembersFile({})), IsOkAndHolds(MembersFile()));
  for (const auto flag : {&MembersFile::is_pristine, &MembersFile::is_merging,
                          &MembersFile::is_removed, &MembersFile::has_lost_epoch}) {
    MembersFile file = Example();
    file.*flag = true;
    EXPECT_THAT(DecodeMembersFile(EncodeMembersFile(file)), IsOkAndHolds(file));
  }
}

TEST(MembersFileTest, EveryFlippedBitAndEveryCutIsDataLoss) {
  const std::string bytes = EncodeMembersFile(Example());
  for (size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
    std::string flipped = bytes;
    flipped[bit / 8] ^= static_cast<char>(1 << bit % 8);
    ASSERT_THAT(DecodeMembersFile(flipped), StatusIs(absl::StatusCode::kDataLoss)) << bit;
  }
  for (size_t size = 0; size < bytes.size(); ++size) {
    ASSERT_THAT(DecodeMembersFile(bytes.substr(0, size)), StatusIs(absl::StatusCode::kDataLoss))
        << size;
  }
}

TEST(MembersFileTest, AFittingChecksumSavesNoFileThatIsWrong) {
  std::string bytes = EncodeMembersFile(Example());
  EXPECT_THAT(DecodeMembersFile(Resealed(bytes.substr(0, bytes.size() - 1))),
              StatusIs(absl::StatusCode::kDataLoss, HasSubstr("cut short")));
  bytes[kCheckedOffset] = 3;
  EXPECT_THAT(DecodeMembersFile(Resealed(bytes)),
              StatusIs(absl::StatusCode::kDataLoss, HasSubstr("format 3")));
  MembersFile file = Example();
  file.epoch.seats.clear();
  EXPECT_THAT(DecodeMembersFile(EncodeMembersFile(file)),
              StatusIs(absl::StatusCode::kDataLoss, HasSubstr("no voter")));
}

TEST(MembersFileTest, IsReadFromItsDirectory) {
  storage::MemoryFileSystem disk;
  ASSERT_OK(disk.CreateDirectory("data"));
  EXPECT_THAT(ReadMembersFile(&disk, "data"), StatusIs(absl::StatusCode::kNotFound));
  disk.Install("data/members", EncodeMembersFile(Example()));
  EXPECT_THAT(ReadMembersFile(&disk, "data"), IsOkAndHolds(Example()));
}

}  // namespace
}  // namespace slipstream::node
