#include "node/mirror/start_check.h"

#include <cstdint>
#include <utility>

#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

// The edge has ten keys, from the anchor 1 of the cluster 1.
MirrorStart DownloadFrom(uint64_t anchor_id, uint64_t cluster_id, uint64_t hub_count) {
  return {.anchor = {.id = anchor_id},
          .pairing = Pairing{{.id = 1}, 1},
          .roots = {.edge = {10, {}}, .hub = {hub_count, {}}, .cluster_id = cluster_id},
          .doomed_count = hub_count < 10 ? 10 - hub_count : 0};
}

// The edge has ten keys too, and is paired with the hub.
MirrorStart UploadWith(Generation own, Generation at_hub) {
  return {.direction = MirrorDirection::kUpload,
          .anchor = {MirrorDirection::kUpload, 1, at_hub},
          .pairing = Pairing{{MirrorDirection::kUpload, 1, own}, 1},
          .roots = {.edge = {10, {}}, .hub = {10, {}}, .cluster_id = 1}};
}

TEST(StartCheckTest, LetsOnlyTheKnownHubTakeMostKeysOfADownload) {
  EXPECT_OK(CheckStart(DownloadFrom(1, 1, 0)));
  for (const auto& [anchor_id, cluster_id] : {std::pair(1, 2), std::pair(2, 1)}) {
    EXPECT_OK(CheckStart(DownloadFrom(anchor_id, cluster_id, 5)));
    EXPECT_TRUE(absl::IsFailedPrecondition(CheckStart(DownloadFrom(anchor_id, cluster_id, 4))));
  }
  EXPECT_TRUE(absl::IsFailedPrecondition(CheckStart(DownloadFrom(2, 2, 11))));
  EXPECT_OK(CheckStart(DownloadFrom(2, 2, 10)));
}

TEST(StartCheckTest, CountsTheKeysThatWouldGoAndNotTheTotals) {
  MirrorStart start = DownloadFrom(1, 2, 100);
  start.doomed_count.reset();
  EXPECT_TRUE(NeedsDoomedCount(start));
  start.doomed_count = 6;
  EXPECT_FALSE(NeedsDoomedCount(start));
  EXPECT_TRUE(absl::IsFailedPrecondition(CheckStart(start)));
}

TEST(StartCheckTest, LetsAChangedDownloadGoOnWithKeysFromTheSameCluster) {
  MirrorStart start = DownloadFrom(2, 1, 20);
  start.pairing.reset();
  EXPECT_TRUE(absl::IsFailedPrecondition(CheckStart(start)));
  start.is_inherited = true;
  EXPECT_OK(CheckStart(start));
}

TEST(StartCheckTest, EndsTheStopOfADownloadOnlyWhenTheHubHasAllAgain) {
  MirrorStart start = DownloadFrom(1, 2, 9);
  start.was_stopped = true;
  EXPECT_TRUE(absl::IsFailedPrecondition(CheckStart(start)));
  start.roots.hub = start.roots.edge;
  EXPECT_OK(CheckStart(start));
}

TEST(StartCheckTest, LetsAFirstUploadDestroyNothingAndTakeNobodysPlace) {
  const auto begins = [](Generation at_hub, uint64_t hub_count) {
    return CheckStart({.direction = MirrorDirection::kUpload,
                       .anchor = {.generation = at_hub},
                       .roots = {{10, {}}, {hub_count, {}}}})
        .ok();
  };
  EXPECT_TRUE(begins({0, 0}, 0));
  EXPECT_TRUE(begins({1, 0}, 10));
  EXPECT_FALSE(begins({0, 0}, 1));
  EXPECT_FALSE(begins({1, 7}, 0));
  EXPECT_FALSE(begins({1, 7}, 10));
}

TEST(StartCheckTest, StopsAnUploadWhoseHubHasAGenerationThatItDoesNotKnow) {
  EXPECT_OK(CheckStart(UploadWith({5, 7}, {5, 7})));
  EXPECT_OK(CheckStart(UploadWith({5, 7}, {4, 8})));
  for (const Generation own : {Generation{5, 8}, Generation{4, 7}, Generation()})
    EXPECT_TRUE(absl::IsFailedPrecondition(CheckStart(UploadWith(own, {5, 7}))));
}

TEST(StartCheckTest, TellsARestoredHubFromALostSwap) {
  MirrorStart start = UploadWith({5, 7}, {4, 8});
  EXPECT_FALSE(HasHubGoneBack(start));
  start.pairing->is_confirmed = true;
  EXPECT_TRUE(HasHubGoneBack(start));
  EXPECT_TRUE(HasHubGoneBack(UploadWith({5, 7}, {3, 8})));
  EXPECT_FALSE(HasHubGoneBack(UploadWith({5, 7}, {5, 7})));
}

TEST(StartCheckTest, DoesNotTakeTheLastGenerationInASnapshotForItsBatch) {
  MirrorStart start = UploadWith({5, 7}, {5, 7});
  start.roots.cluster_id = 2;
  EXPECT_TRUE(HasHubGoneBack(start));
}

TEST(StartCheckTest, StopsASuspectUploadWhateverItsGeneration) {
  MirrorStart start = UploadWith({5, 7}, {5, 7});
  start.pairing.value().is_suspect = true;
  EXPECT_TRUE(absl::IsFailedPrecondition(CheckStart(start)));
}

TEST(StartCheckTest, TakesNoOldCopyForAHubThatHasGoneBack) {
  MirrorStart start = UploadWith({4, 7}, {5, 7});
  start.pairing.value().is_confirmed = true;
  EXPECT_FALSE(HasHubGoneBack(start));
}

TEST(StartCheckTest, AStoppedUploadFetchesOnceUnlessItKnowsAnotherAnchor) {
  EXPECT_FALSE(NeedsFetch(UploadWith({5, 7}, {5, 7})));
  MirrorStart start = UploadWith({4, 7}, {5, 7});
  EXPECT_TRUE(NeedsFetch(start));
  EXPECT_EQ(FetchStageOf(start), MirrorStage::kFetching);
  start.pairing.value().stage = MirrorStage::kFetched;
  EXPECT_FALSE(NeedsFetch(start));
  start = UploadWith({4, 7}, {5, 7});
  start.anchor.id = 2;
  EXPECT_FALSE(NeedsFetch(start));
}

TEST(StartCheckTest, FillsAnEmptyDiskToTheEndUnlessTheHubKeepsTheHistory) {
  MirrorStart start = UploadWith({}, {5, 7});
  start.pairing.value().stage = MirrorStage::kFilling;
  EXPECT_TRUE(NeedsFetch(start));
  EXPECT_EQ(FetchStageOf(start), MirrorStage::kFilling);
  start.pairing.reset();
  start.roots.edge = {};
  EXPECT_EQ(FetchStageOf(start), MirrorStage::kFilling);
  start.anchor.keeps = true;
  EXPECT_EQ(FetchStageOf(start), MirrorStage::kCopying);
}

TEST(StartCheckTest, NamesAStopByItsDiskAndNotByWhatOthersUpload) {
  const uint64_t id = StopIdOf(UploadWith({4, 7}, {5, 7}), "e/", 1);
  EXPECT_EQ(StopIdOf(UploadWith({4, 7}, {6, 8}), "e/", 1), id);
  EXPECT_NE(StopIdOf(UploadWith({4, 7}, {5, 7}), "e/", 2), id);
  EXPECT_NE(StopIdOf(UploadWith({6, 9}, {7, 7}), "e/", 1), id);
}

}  // namespace
}  // namespace slipstream::node
