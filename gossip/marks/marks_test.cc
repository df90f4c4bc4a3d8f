#include "gossip/marks/marks.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gossip/marks/token.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

constexpr base::ActorId kA{1};
constexpr base::ActorId kB{2};
constexpr base::ActorId kC{3};

TEST(TokenTest, KeepsTheGreatestOfEachActor) {
  const Token token = {{5, kB}, {7, kA}, {3, kB}, {0, kC}};
  EXPECT_THAT(std::vector(token.begin(), token.end()),
              testing::ElementsAre(base::Version{7, kA}, base::Version{5, kB}));
}

TEST(TokenTest, ATextThatIsCutOrChangedIsRefused) {
  const Token token = {{7, kA}, {5, kB}};
  const std::string text = ToString(token);
  EXPECT_THAT(ParseToken(text), base::testing::IsOkAndHolds(token));
  for (size_t size = 1; size < text.size(); ++size) {
    std::string changed = text;
    changed[size - 1] = changed[size - 1] == 'x' ? 'y' : 'x';
    EXPECT_TRUE(absl::IsInvalidArgument(ParseToken(changed).status())) << changed;
    EXPECT_TRUE(absl::IsInvalidArgument(ParseToken(text.substr(0, size)).status())) << size;
  }
}

TEST(MarksTest, AThousandRestartsLeaveOneHead) {
  Marks marks;
  for (uint64_t life = 1; life <= 1000; ++life)
    marks.Raise({life, base::ActorId{life}}, Token(marks.heads()));
  EXPECT_EQ(marks.heads(), (Token{{1000, base::ActorId{1000}}}));
  EXPECT_EQ(marks.Expand(marks.heads()).size(), 1000);
  EXPECT_EQ(marks.Reduce(marks.All()), marks.heads());
  // The last ten, and the base of the first of them.
  EXPECT_EQ(marks.Beyond({{990, base::ActorId{990}}}).All().size(), 11);
}

TEST(MarksTest, AnOldCopyImpliesOnlyWhatItHeld) {
  Marks marks;
  marks.Raise({9, kA});
  marks.Raise({20, kB}, {{4, kA}});
  EXPECT_EQ(marks.heads(), (Token{{9, kA}, {20, kB}}));
  EXPECT_TRUE(marks.Implies({{20, kB}}, {{4, kA}}));
  EXPECT_FALSE(marks.Implies({{20, kB}}, {{5, kA}}));
}

TEST(MarksTest, ThatWritesBeforeAnOrphanMayBeLostIsHandedOn) {
  Marks marks;
  marks.Raise({4, kA});
  marks.RaiseOver({9, kA});
  ASSERT_OK_AND_ASSIGN(const Marks theirs, Marks::Unpack(marks.Beyond({}).Pack()));
  EXPECT_EQ(theirs.Of(kA), 9);
  EXPECT_FALSE(theirs.MayBeLost({4, kA}));
  EXPECT_TRUE(theirs.MayBeLost({5, kA}));
}

TEST(MarksTest, BasesInACircleEnd) {
  Marks marks;
  marks.Raise({1, kA}, {{2, kB}});
  marks.Raise({2, kB}, {{1, kA}});
  EXPECT_EQ(marks.Expand({{1, kA}}), marks.All());
}

}  // namespace
}  // namespace slipstream::gossip
