#include "cli/diff/recheck.h"

#include <algorithm>
#include <optional>

#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

// The HLCs of a key on the two nodes; 0: it is absent.
struct Seen {
  base::Hlc a = 0;
  base::Hlc b = 0;
};

std::optional<KeyState> StateAt(base::Hlc hlc) {
  if (hlc == 0) return std::nullopt;
  return KeyState{.version = {.hlc = hlc}};
}

class RecheckTest : public ::testing::Test {
 protected:
  Difference Now() const {
    const Seen& seen = story_[std::min(look_count_, story_.size() - 1)];
    return {.a = StateAt(seen.a), .b = StateAt(seen.b)};
  }

  // `story` is what the listing and then each look see; its end stays.
  bool Lasts(std::vector<Seen> story) {
    story_ = std::move(story);
    EXPECT_OK(recheck_.Add(Now()));
    EXPECT_OK(recheck_.Flush());
    return taken_count_ > 0;
  }

  std::vector<Seen> story_ = {{1, 0}};
  bool is_caught_up_ = true;
  size_t look_count_ = 0;
  size_t taken_count_ = 0;
  Recheck recheck_{[this](std::vector<Difference>& candidates) {
                     ++look_count_;
                     candidates.assign(candidates.size(), Now());
                     return is_caught_up_;
                   },
                   [this](const Difference&) {
                     ++taken_count_;
                     return absl::OkStatus();
                   }};
};

TEST_F(RecheckTest, ReportsWhatStays) { EXPECT_TRUE(Lasts({{2, 1}})); }

TEST_F(RecheckTest, PassesAPutThatArrives) { EXPECT_FALSE(Lasts({{2, 0}, {2, 0}, {2, 2}})); }

TEST_F(RecheckTest, PassesADeleteThatArrives) { EXPECT_FALSE(Lasts({{0, 1}, {0, 0}})); }

TEST_F(RecheckTest, CountsAKeyThatIsNeverCaughtEqual) {
  EXPECT_FALSE(Lasts({{2, 1}, {3, 1}, {4, 3}}));
  EXPECT_EQ(recheck_.changing_count(), 1);
}

TEST_F(RecheckTest, ReportsAKeyThatTwoNodesWriteApart) {
  is_caught_up_ = false;
  EXPECT_TRUE(Lasts({{2, 1}, {3, 1}, {4, 3}}));
  EXPECT_EQ(recheck_.changing_count(), 0);
}

TEST_F(RecheckTest, ReportsAKeyWhoseWritesNeverArrive) {
  std::vector<Seen> story;
  for (base::Hlc hlc = 2; hlc < 100; ++hlc) story.push_back({hlc, 1});
  EXPECT_TRUE(Lasts(story));
  EXPECT_EQ(look_count_, kLookCountMax);
}

TEST_F(RecheckTest, HoldsABoundedNumberOfCandidates) {
  for (size_t i = 1; i < kCandidatesMax; ++i) ASSERT_OK(recheck_.Add(Now()));
  EXPECT_EQ(taken_count_, 0);
  ASSERT_OK(recheck_.Add(Now()));
  EXPECT_EQ(taken_count_, kCandidatesMax);
}

}  // namespace
}  // namespace slipstream::cli
