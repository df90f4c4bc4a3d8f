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
          .roots = {.edge = {10, {}}, .hub = {hub_count, {}}, .cluster_id = cluster_id}};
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

}  // namespace
}  // namespace slipstream::node
