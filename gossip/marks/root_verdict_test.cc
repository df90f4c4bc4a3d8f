#include "gossip/marks/root_verdict.h"

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "base/digest.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

constexpr base::ActorId kWriter{7};

RootAnswer Node(NodeId node_id, absl::string_view root, base::Hlc mark) {
  return {.summary = {.node_id = node_id, .root = base::Sha256(root), .run = node_id},
          .heartbeat = Heartbeat{.heads = {{mark, kWriter}}}};
}

TEST(RootVerdictTest, EqualRootsAreAgreement) {
  const RootVerdict verdict = JudgeRoots(Node(1, "same", 5), {Node(2, "same", 5)});
  EXPECT_TRUE(verdict.is_converged);
  EXPECT_FALSE(verdict.is_traffic);
}

TEST(RootVerdictTest, OtherRootsWithOtherMarksAreWritesUnderWay) {
  const RootVerdict verdict = JudgeRoots(Node(1, "older", 5), {Node(2, "newer", 6)});
  EXPECT_FALSE(verdict.is_converged);
  EXPECT_TRUE(verdict.is_traffic);
  EXPECT_EQ(verdict.held.Of(kWriter), 6);
}

TEST(RootVerdictTest, OtherRootsWithEqualMarksAreADifference) {
  const RootVerdict verdict = JudgeRoots(Node(1, "one", 5), {Node(2, "other", 5)});
  EXPECT_FALSE(verdict.is_converged);
  EXPECT_FALSE(verdict.is_traffic);
}

TEST(RootVerdictTest, ASilentMemberLeavesNoVerdictButItsError) {
  const RootVerdict verdict = JudgeRoots(
      Node(1, "same", 5), {Node(2, "same", 6), {.error = absl::UnavailableError("gone")}});
  EXPECT_THAT(verdict.errors,
              testing::ElementsAre(absl::OkStatus(), absl::UnavailableError("gone")));
  EXPECT_FALSE(verdict.is_converged);
  EXPECT_FALSE(verdict.is_traffic);
}

TEST(RootVerdictTest, ACopyOfAMemberIsNoAgreementThoughItHasItsRoot) {
  RootAnswer copy = Node(2, "same", 5);
  ++copy.summary.run;
  const RootVerdict verdict = JudgeRoots(Node(1, "same", 5), {Node(2, "same", 5), copy});
  EXPECT_THAT(verdict.errors, testing::Each(testing::Truly(absl::IsFailedPrecondition)));
  EXPECT_FALSE(verdict.is_converged);
}

}  // namespace
}  // namespace slipstream::gossip
