#include "storage/format/key_run_format.h"

#include <cstring>
#include <string>
#include <vector>

#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "storage/format/frame.h"

namespace slipstream::storage {
namespace {

using base::testing::StatusIs;

KeyFences SomeFences() {
  KeyFences fences(kPageBytes);
  fences.Add(100, "");
  fences.Add(200, "c");
  fences.Add(300, "ca");
  return fences;
}

TEST(KeyFencesTest, FindTheBlockWhereAKeyWouldBe) {
  const KeyFences fences = SomeFences();
  EXPECT_EQ(fences.FindBlock(""), 0u);
  EXPECT_EQ(fences.FindBlock("b"), 0u);
  EXPECT_EQ(fences.FindBlock("c"), 1u);
  EXPECT_EQ(fences.FindBlock("c9"), 1u);
  EXPECT_EQ(fences.FindBlock("ca"), 2u);
  EXPECT_EQ(fences.FindBlock("z"), 2u);
}

TEST(KeyFencesTest, CountTheBlocksWithKeysBelowABound) {
  const KeyFences fences = SomeFences();
  EXPECT_EQ(fences.CountBelow(""), 0u);
  EXPECT_EQ(fences.CountBelow("a"), 1u);
  EXPECT_EQ(fences.CountBelow("c"), 1u);
  EXPECT_EQ(fences.CountBelow("ca"), 2u);
  EXPECT_EQ(fences.CountBelow("caa"), 3u);
}

TEST(KeyFencesTest, ComeBackFromTheirBytes) {
  const KeyFences fences = SomeFences();
  KeyFences decoded(kPageBytes);
  ASSERT_OK(decoded.Decode(fences.Encode(), 3));
  EXPECT_EQ(decoded.Encode(), fences.Encode());
  EXPECT_EQ(decoded.offset(2), kPageBytes + 300);
  EXPECT_EQ(decoded.end_offset(), kPageBytes + 600);
}

TEST(KeyFencesTest, OthersAreRefused) {
  const std::string good = SomeFences().Encode();
  const auto decode = [](const std::string& bytes, uint64_t count) {
    KeyFences fences(kPageBytes);
    return fences.Decode(bytes, count);
  };
  const auto refused = StatusIs(absl::StatusCode::kDataLoss);
  EXPECT_THAT(decode(good, 2), refused);
  EXPECT_THAT(decode(good, 4), refused);
  for (size_t size = 0; size < good.size(); ++size) {
    EXPECT_THAT(decode(good.substr(0, size), 3), refused) << size;
  }
  std::string falls = good;
  falls.back() = '\0';
  falls[falls.size() - 2] = 'b';
  EXPECT_THAT(decode(falls, 3), refused);
}

TEST(KeyRunFormatTest, AHeaderIsCheckedBitByBit) {
  const KeyRunHeader header{.node_id = 7,
                            .run_number = 3,
                            .key_count = 10,
                            .block_count = 2,
                            .fences_offset = kPageBytes + 300,
                            .fences_bytes = 40,
                            .file_bytes = 2 * kPageBytes};
  const std::string page = EncodeKeyRunHeader(header);
  ASSERT_OK_AND_ASSIGN(const KeyRunHeader decoded, DecodeKeyRunHeader(page));
  EXPECT_EQ(decoded.run_number, 3u);
  EXPECT_EQ(decoded.fences_offset, header.fences_offset);
  for (size_t bit = 0; bit < 8 * sizeof(header); ++bit) {
    std::string bad = page;
    bad[bit / 8] = static_cast<char>(bad[bit / 8] ^ (1 << bit % 8));
    EXPECT_THAT(DecodeKeyRunHeader(bad), StatusIs(absl::StatusCode::kDataLoss)) << bit;
  }
}

TEST(KeyRunFormatTest, AHeaderThatCannotBeIsRefused) {
  const KeyRunHeader good{.key_count = 10,
                          .block_count = 2,
                          .fences_offset = kPageBytes + 300,
                          .fences_bytes = 40,
                          .file_bytes = 2 * kPageBytes};
  ASSERT_OK(DecodeKeyRunHeader(EncodeKeyRunHeader(good)).status());
  std::vector<KeyRunHeader> bad(5, good);
  bad[0].file_bytes += kPageBytes;
  bad[1].fences_offset = 10;
  bad[2].fences_bytes = ~uint64_t{0};
  bad[3].key_count = 1;
  bad[4].block_count = 0;
  for (const KeyRunHeader& header : bad) {
    EXPECT_THAT(DecodeKeyRunHeader(EncodeKeyRunHeader(header)),
                StatusIs(absl::StatusCode::kDataLoss));
  }
  KeyRunHeader newer = good;
  newer.format_version = kKeyRunFormatVersion + 1;
  EXPECT_THAT(DecodeKeyRunHeader(EncodeKeyRunHeader(newer)),
              StatusIs(absl::StatusCode::kFailedPrecondition));
}

TEST(KeyRunFormatTest, ANumberHasOneFileName) {
  EXPECT_EQ(KeyRunFileName(26), "000000000000001a.keys");
  EXPECT_EQ(ParseKeyRunFileName("000000000000001a.keys"), 26u);
  for (const char* name : {"000000000000001A.keys", "1a.keys", "000000000000001a.run", "keys",
                           "0000000000000000.keys", "+00000000000001a.keys"}) {
    EXPECT_EQ(ParseKeyRunFileName(name), absl::nullopt) << name;
  }
}

}  // namespace
}  // namespace slipstream::storage
