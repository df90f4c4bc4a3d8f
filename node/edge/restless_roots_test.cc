#include "node/edge/restless_roots.h"

#include <string>

#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

class RestlessRootsTest : public testing::Test {
 protected:
  // Returns what the hub is told of a mirror that has `root` at that second.
  std::string Look(int second, const std::string& root, bool uploads = false) {
    v1::EdgeReport report;
    v1::MirrorStatus& mirror = *report.add_mirrors();
    mirror.set_root(root);
    mirror.set_uploads(uploads);
    roots_.Drop(report, absl::Seconds(second));
    return mirror.root();
  }

  RestlessRoots roots_;
};

TEST_F(RestlessRootsTest, TellsOfOneChangeAtOnceAndOfTheNextWhenItHasLasted) {
  EXPECT_EQ(Look(0, "a"), "a");
  EXPECT_EQ(Look(60, "a"), "a");
  EXPECT_EQ(Look(61, "b"), "b");
  EXPECT_EQ(Look(62, "c"), "");
  EXPECT_EQ(Look(64, "c"), "");
  EXPECT_EQ(Look(65, "c"), "c");
  EXPECT_EQ(Look(66, "d"), "d");
}

TEST_F(RestlessRootsTest, TellsOfNoRootThatABusyDownloadHasOnlyNowAndThen) {
  EXPECT_EQ(Look(0, "first"), "first");
  for (int second = 1; second < 60; ++second)
    EXPECT_EQ(Look(second, second % 5 == 0 ? std::to_string(second) : ""), "") << second;
}

TEST_F(RestlessRootsTest, LeavesTheRootsOfAnUpload) {
  for (const std::string root : {"a", "b", "c"}) EXPECT_EQ(Look(0, root, /*uploads=*/true), root);
}

}  // namespace
}  // namespace slipstream::node
