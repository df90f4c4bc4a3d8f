#include "storage/format/floor_file.h"

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/string_view.h"
#include "base/coding.h"
#include "base/crc32c.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/ceilings.h"
#include "storage/floor.h"

namespace slipstream::storage {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;

constexpr Floor kFloor{.hlc = 0x018bcfe5'68000021, .expiry_horizon_ms = 0x018b'cfe56801};

std::string WithChecksum(std::string bytes) {
  base::StoreLittle(base::Crc32c(absl::string_view(bytes).substr(12)), bytes.data() + 8);
  return bytes;
}

// By the table in docs/internals/storage_format.md. Every later version must read this.
std::string VersionOne() {
  return WithChecksum("SLIPFLOR" +
                      absl::HexStringToBytes("00000000"
                                             "01000000"
                                             "21000068e5cf8b01"
                                             "0168e5cf8b010000") +
                      std::string(32, '\0'));
}

TEST(FloorFileTest, IsWhatTheManualSays) {
  EXPECT_EQ(EncodeFloor(kFloor), VersionOne());
  EXPECT_THAT(DecodeFloor(VersionOne()), IsOkAndHolds(kFloor));
}

TEST(FloorFileTest, OnlyAnEarlierPairTakesTheSecondVersion) {
  const Floor floor{.hlc = 9, .expiry_horizon_ms = 2, .earlier_hlc = 5, .earlier_horizon_ms = 7};
  const std::string bytes = WithChecksum("SLIPFLOR" +
                                         absl::HexStringToBytes("00000000"
                                                                "02000000"
                                                                "0900000000000000"
                                                                "0200000000000000"
                                                                "0500000000000000"
                                                                "0700000000000000") +
                                         std::string(16, '\0'));
  EXPECT_EQ(EncodeFloor(floor), bytes);
  EXPECT_THAT(DecodeFloor(bytes), IsOkAndHolds(floor));
  EXPECT_THAT(DecodeFloor(EncodeFloor({.hlc = 5, .earlier_hlc = 5, .earlier_horizon_ms = 7})),
              StatusIs(absl::StatusCode::kDataLoss));
}

TEST(FloorFileTest, EveryFlippedBitAndEveryOtherLengthIsDamage) {
  const auto is_damage = StatusIs(absl::StatusCode::kDataLoss);
  for (size_t bit = 0; bit < 8 * kFloorFileBytes; ++bit) {
    std::string bytes = VersionOne();
    bytes[bit / 8] ^= static_cast<char>(1 << bit % 8);
    EXPECT_THAT(DecodeFloor(bytes), is_damage) << bit;
  }
  for (size_t size = 0; size < kFloorFileBytes; ++size) {
    EXPECT_THAT(DecodeFloor(VersionOne().substr(0, size)), is_damage) << size;
  }
  EXPECT_THAT(DecodeFloor(WithChecksum(VersionOne() + '\0')), is_damage);
  EXPECT_THAT(DecodeFloor(EncodeFloor({.hlc = kClockCeiling + 1})), is_damage);
}

TEST(FloorFileTest, ALaterVersionIsNoDamageWhateverItsLength) {
  std::string bytes = VersionOne() + "more";
  bytes[12] = kFloorFormatVersion + 1;
  EXPECT_THAT(DecodeFloor(WithChecksum(bytes)), StatusIs(absl::StatusCode::kFailedPrecondition));
}

}  // namespace
}  // namespace slipstream::storage
