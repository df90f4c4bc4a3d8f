#include "node/mirror/anchor.h"

#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

TEST(AnchorTest, ReadsFormatOne) {
  const Anchor anchor{MirrorDirection::kUpload, 7, {.count = 2, .tag = UINT64_MAX}};
  EXPECT_EQ(ParseAnchor("m1 upload 7 2 18446744073709551615"), anchor);
  EXPECT_EQ(ParsePairing("m1 download 7 0 0 9 1800000000000"),
            (Pairing{{.id = 7}, 9, 1'800'000'000'000}));
}

TEST(AnchorTest, TakesNothingElseForAnAnchor) {
  for (const char* text : {"", "m2 upload 7 2 3", "m1 sideways 7 2 3", "m1 upload 7 2",
                           "m1 upload 07 2 3", "m1 upload 7 2 3 0 0"}) {
    EXPECT_EQ(ParseAnchor(text), absl::nullopt) << text;
  }
}

}  // namespace
}  // namespace slipstream::node
