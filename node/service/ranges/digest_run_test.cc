#include "node/service/ranges/digest_run.h"

#include "absl/strings/str_cat.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "node/testing/replica_cluster.h"

namespace slipstream::node {
namespace {

class DigestRunTest : public ::testing::Test, private Client {
 protected:
  DigestRunTest() {
    cluster_.Run(absl::Seconds(1));
    for (int number = 100; number < 200; ++number) cluster_.Put(0, absl::StrCat("k", number), "v");
  }

  DigestRun Begin(std::vector<storage::ListRange> ranges) {
    DigestRun run = DigestRun::Open(&consistency_, std::move(ranges), &passes_).value();
    EXPECT_OK(run.Next(10).status());
    return run;
  }

  static std::vector<RangeDigest> Finish(DigestRun run) {
    while (!run.Next(10).value().is_last) continue;
    return run.Result().digests;
  }

  ReplicaCluster cluster_{1};

 private:
  const Grants& grants() const override { return all_; }
  absl::Time deadline() const override { return absl::InfiniteFuture(); }
  bool is_gone() const override { return false; }
  absl::Status Hold(size_t) override { return absl::OkStatus(); }

  const Grants all_;
  Consistency consistency_{&cluster_.service(0), this};
  DigestPasses passes_;
};

TEST_F(DigestRunTest, RunsShareAPassButNoneThatBeganBeforeThem) {
  const DigestRun early = Begin({{"k", "l"}});
  cluster_.Put(0, "k0", "behind that pass");
  const DigestRun late = Begin({{"k", "l"}});
  DigestRun later = Begin({{"k", "l"}});
  EXPECT_EQ(Finish(early)[0].count, 100U);
  EXPECT_EQ(Finish(late)[0].count, 101U);
  ASSERT_TRUE(later.Next(1).value().is_last);
  EXPECT_EQ(later.Result().digests[0].count, 101U);
}

TEST_F(DigestRunTest, RangesHaveTheSameDigestsTogetherAsAlone) {
  const std::vector<storage::ListRange> ranges = {{"a", "b"},       {"b", "k130"}, {"k130", "k150"},
                                                  {"k150", "k110"}, {"k110", "l"}, {"l", {}},
                                                  {"", {}}};
  const std::vector<RangeDigest> together = Finish(Begin(ranges));
  for (size_t index = 0; index < ranges.size(); ++index)
    EXPECT_EQ(together.at(index), Finish(Begin({ranges[index]}))[0]) << index;
}

}  // namespace
}  // namespace slipstream::node
