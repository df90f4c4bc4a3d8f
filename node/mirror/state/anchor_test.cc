#include "node/mirror/state/anchor.h"

#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

TEST(AnchorTest, ReadsFormatOne) {
  const Anchor anchor{MirrorDirection::kUpload, 7, {.count = 2, .tag = UINT64_MAX}};
  EXPECT_EQ(ParseAnchor("m1 upload 7 2 18446744073709551615"), anchor);
  EXPECT_EQ(ParsePairing("m1 download 7 0 0 9 1800000000000"),
            (Pairing{{.id = 7}, 9, 1'800'000'000'000}));
}

TEST(AnchorTest, ReadsThePairingOfAnUploadInFormatOne) {
  EXPECT_EQ(ParsePairing("m1 upload 7 2 3 9 1800000000000"),
            (Pairing{{MirrorDirection::kUpload, 7, {2, 3}}, 9, 1'800'000'000'000}));
}

TEST(AnchorTest, WritesFormatOneUnlessTheHubKeepsTheHistory) {
  Anchor anchor{MirrorDirection::kUpload, 7, {2, 3}};
  EXPECT_EQ(ToString(anchor), "m1 upload 7 2 3");
  EXPECT_EQ(ToString(Pairing{{.id = 7}, 9, 5}), "m1 download 7 0 0 9 5");
  anchor.keeps = true;
  EXPECT_EQ(ToString(anchor), "m2 keep 7 2 3");
  EXPECT_EQ(ParseAnchor("m2 keep 7 2 3"), anchor);
}

TEST(AnchorTest, ReadsHowFarAnUploadIs) {
  const Anchor anchor{MirrorDirection::kUpload, 7, {2, 3}};
  EXPECT_EQ(ParsePairing("m1 upload 7 2 3 9 5 11 confirmed copying"),
            (Pairing{anchor, 9, 5, 11, true, MirrorStage::kCopying}));
  EXPECT_EQ(ParsePairing("m1 upload 7 2 3 9 5 0 sent filling"),
            (Pairing{anchor, 9, 5, 0, false, MirrorStage::kFilling}));
  EXPECT_EQ(ParsePairing("m1 upload 7 2 3 9 5 0 sent pruning"),
            (Pairing{anchor, 9, 5, 0, false, MirrorStage::kPruning}));
}

TEST(AnchorTest, ReadsThatAnUploadIsSuspectAndWhenItWasResumed) {
  const Anchor anchor{MirrorDirection::kUpload, 7, {2, 3}};
  EXPECT_EQ(ParsePairing("m1 upload 7 2 3 9 5 11 sent fetched suspect 0"),
            (Pairing{anchor, 9, 5, 11, false, MirrorStage::kFetched, true}));
  EXPECT_EQ(ParsePairing("m1 upload 7 2 3 9 5 11 sent fetching sound 13"),
            (Pairing{anchor, 9, 5, 11, false, MirrorStage::kFetching, false, 13}));
  EXPECT_EQ(ParsePairing("m1 upload 7 2 3 9 5 11 sent copying sound 0"), absl::nullopt);
}

TEST(AnchorTest, SaysThatADownloadFills) {
  const Pairing filling{{.id = 7}, 9, 5, 0, false, MirrorStage::kFilling};
  EXPECT_EQ(ToString(filling), "m1 download 7 0 0 9 5 0 sent filling");
  EXPECT_EQ(ParsePairing(ToString(filling)), filling);
}

TEST(AnchorTest, TellsARemovedAnchorFromAnActiveOne) {
  const Anchor anchor{MirrorDirection::kUpload, 7, {2, 3}};
  EXPECT_EQ(ParseRemoved("removed m1 upload 7 2 3"), anchor);
  EXPECT_EQ(ParseAnchor(RemovedToString(anchor)), absl::nullopt);
  EXPECT_EQ(ParseRemoved(ToString(anchor)), absl::nullopt);
}

TEST(AnchorTest, TakesNothingElseForAPairing) {
  for (const char* text :
       {"m1 upload 7 2 3", "m1 upload 7 2 3 9 5 11", "m1 upload 7 2 3 9 5 11 lost copying",
        "m1 upload 7 2 3 9 5 11 sent resting", "m1 upload 7 2 3 9 5 11 sent copying 0",
        "m1 download 7 0 0 9 5 11 sent copying"}) {
    EXPECT_EQ(ParsePairing(text), absl::nullopt) << text;
  }
}

TEST(AnchorTest, TakesNothingElseForAnAnchor) {
  for (const char* text : {"", "m2 upload 7 2 3", "m1 sideways 7 2 3", "m1 upload 7 2",
                           "m1 keep 7 2 3", "m1 upload 07 2 3", "m1 upload 7 2 3 0 0"}) {
    EXPECT_EQ(ParseAnchor(text), absl::nullopt) << text;
  }
}

}  // namespace
}  // namespace slipstream::node
