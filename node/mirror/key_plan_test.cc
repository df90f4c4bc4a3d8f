#include "node/mirror/key_plan.h"

#include <cstdint>

#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

using State = KeyRecord::State;

constexpr uint64_t kNowMs = 100'000;
constexpr base::Hlc kWritten = 5;

PlanTerms TermsOf(Way way) {
  return {.way = way, .now = absl::FromUnixMillis(kNowMs), .clock_skew_max = absl::Seconds(60)};
}

// The hub has the value "hub", and the edge has "edge", if any.
KeySides Both(State state, uint64_t expires_at_ms = 0) {
  const bool has_version = state != State::kUnknown && state != State::kDamaged;
  return {.at_hub = KeyContent{"hub"},
          .at_edge = {state,
                      {state == State::kStored ? "edge" : "", expires_at_ms},
                      has_version ? kWritten : 0}};
}

TEST(KeyPlanTest, DeletesAtTheHubWhatWasDeletedOrHasExpiredByItsClock) {
  for (const KeySides& key :
       {Both(State::kDeleted), Both(State::kStored, kNowMs), Both(State::kDropped, kNowMs)}) {
    EXPECT_EQ(PlanKey(key, TermsOf(Way::kUp)), Deed::kDeleteAtHub);
  }
  EXPECT_EQ(PlanKey(Both(State::kStored, kNowMs + 1), TermsOf(Way::kUp)), Deed::kPutAtHub);
}

TEST(KeyPlanTest, FetchesWhatTheEdgeMerelyLacks) {
  for (const KeySides& key :
       {Both(State::kUnknown), Both(State::kDamaged), Both(State::kDropped, kNowMs + 1)}) {
    EXPECT_EQ(PlanKey(key, TermsOf(Way::kUp)), Deed::kFetch);
    EXPECT_EQ(PlanKey(key, TermsOf(Way::kMerge)), Deed::kFetch);
  }
}

TEST(KeyPlanTest, PrunesOnlyKeysOfWhichTheEdgeKnowsNothing) {
  PlanTerms terms = TermsOf(Way::kUp);
  terms.prunes = true;
  EXPECT_EQ(PlanKey(Both(State::kUnknown), terms), Deed::kPruneAtHub);
  EXPECT_EQ(PlanKey(Both(State::kDamaged), terms), Deed::kFetch);
  EXPECT_EQ(PlanKey(Both(State::kDropped, kNowMs + 1), terms), Deed::kFetch);
  EXPECT_EQ(PlanKey({.is_damaged_at_hub = true}, terms), Deed::kSkipDamaged);
}

TEST(KeyPlanTest, OnlyPutsAtAHubThatKeepsTheHistory) {
  PlanTerms terms = TermsOf(Way::kUp);
  terms.keeps = terms.prunes = true;
  for (const State state : {State::kUnknown, State::kDamaged, State::kDropped, State::kDeleted})
    EXPECT_EQ(PlanKey(Both(state), terms), Deed::kNothing);
  KeySides expired = Both(State::kStored, 1);
  EXPECT_EQ(PlanKey(expired, terms), Deed::kPutAtHub);
  expired.at_hub = KeyContent{"edge"};
  EXPECT_EQ(PlanKey(expired, terms), Deed::kNothing);
}

TEST(KeyPlanTest, AsksForASideOnlyWhereTheHubHasMissedAWrite) {
  for (const State state : {State::kStored, State::kDeleted}) {
    PlanTerms terms = TermsOf(Way::kMerge);
    EXPECT_EQ(PlanKey(Both(state), terms), Deed::kCount);
    terms.side = ResumeSide::kHub;
    EXPECT_EQ(PlanKey(Both(state), terms), Deed::kReplace);
    terms.side = ResumeSide::kEdge;
    EXPECT_EQ(PlanKey(Both(state), terms), Deed::kOverrule);
    terms.copied = kWritten;
    EXPECT_EQ(PlanKey(Both(state), terms), Deed::kReplace);
  }
}

TEST(KeyPlanTest, MakesADownloadLikeTheHub) {
  KeySides key = Both(State::kStored);
  EXPECT_EQ(PlanKey(key, TermsOf(Way::kDown)), Deed::kPutAtEdge);
  EXPECT_EQ(PlanKey(key, TermsOf(Way::kCount)), Deed::kNothing);
  key.at_hub = key.at_edge.content;
  EXPECT_EQ(PlanKey(key, TermsOf(Way::kDown)), Deed::kNothing);
  key.at_hub.reset();
  EXPECT_EQ(PlanKey(key, TermsOf(Way::kDown)), Deed::kDeleteAtEdge);
  EXPECT_EQ(PlanKey(key, TermsOf(Way::kCount)), Deed::kCount);
}

TEST(KeyPlanTest, SkipsADownloadThatIsDamagedOrHasLongExpired) {
  KeySides key = Both(State::kStored);
  key.at_hub->expires_at_ms = kNowMs - 60'000;
  EXPECT_EQ(PlanKey(key, TermsOf(Way::kDown)), Deed::kSkipExpired);
  ++key.at_hub->expires_at_ms;
  EXPECT_EQ(PlanKey(key, TermsOf(Way::kDown)), Deed::kDeleteAtEdge);
  EXPECT_EQ(PlanKey({.is_damaged_at_hub = true, .at_edge = key.at_edge}, TermsOf(Way::kDown)),
            Deed::kSkipDamaged);
}

TEST(KeyPlanTest, CountsAWriteThatHasExpiredBeforeItsUpload) {
  const KeyRecord expired = Both(State::kStored, kNowMs).at_edge;
  PlanTerms terms = TermsOf(Way::kUp);
  EXPECT_TRUE(HasExpiredUnsent(expired, terms));
  terms.copied = kWritten;
  EXPECT_FALSE(HasExpiredUnsent(expired, terms));
}

}  // namespace
}  // namespace slipstream::node
