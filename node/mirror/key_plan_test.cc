#include "node/mirror/key_plan.h"

#include <cstdint>
#include <utility>

#include "base/digest.h"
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
  for (const State state : {State::kUnknown, State::kDropped, State::kDeleted})
    EXPECT_EQ(PlanKey(Both(state), terms), Deed::kNothing);
  KeySides expired = Both(State::kStored, 1);
  EXPECT_EQ(PlanKey(expired, terms), Deed::kPutAtHub);
  expired.at_hub = KeyContent{"edge"};
  EXPECT_EQ(PlanKey(expired, terms), Deed::kNothing);
}

TEST(KeyPlanTest, AsksForASideOnlyWhereTheHubHasMissedAWrite) {
  for (const State state : {State::kStored, State::kDeleted}) {
    PlanTerms terms = TermsOf(Way::kMerge);
    EXPECT_EQ(PlanKey(Both(state), terms), Deed::kCountConflict);
    terms.side = ResumeSide::kHub;
    EXPECT_EQ(PlanKey(Both(state), terms), Deed::kYield);
    terms.side = ResumeSide::kEdge;
    EXPECT_EQ(PlanKey(Both(state), terms), Deed::kOverrule);
    terms.copied = kWritten;
    EXPECT_EQ(PlanKey(Both(state), terms), Deed::kReplace);
  }
}

TEST(KeyPlanTest, FetchesADamagedValueOnlyIfTheHubHasTheSame) {
  KeySides key = Both(State::kDamaged);
  for (const auto& [way, keeps] :
       {std::pair(Way::kUp, false), std::pair(Way::kUp, true), std::pair(Way::kFetch, false)}) {
    PlanTerms terms = TermsOf(way);
    terms.keeps = keeps;
    key.at_edge.digest = base::DigestOfValue("hub");
    EXPECT_EQ(PlanKey(key, terms), Deed::kFetch);
    key.at_edge.digest = base::DigestOfValue("unsent");
    EXPECT_EQ(PlanKey(key, terms), keeps ? Deed::kSkipUnsent : Deed::kNothing);
  }
}

TEST(KeyPlanTest, AStopFetchesWhatTheEdgeLacksAndNotesWhatBothHave) {
  const PlanTerms terms = TermsOf(Way::kFetch);
  EXPECT_EQ(PlanKey(Both(State::kUnknown), terms), Deed::kFetch);
  EXPECT_EQ(PlanKey(Both(State::kDeleted), terms), Deed::kNothing);
  KeySides key = Both(State::kStored);
  EXPECT_EQ(PlanKey(key, terms), Deed::kNothing);
  key.at_hub = key.at_edge.content;
  EXPECT_EQ(PlanKey(key, terms), Deed::kNote);
}

TEST(KeyPlanTest, AStopTakesTheValueOfTheHubOverACleanRecordButDeletesNothing) {
  PlanTerms terms = TermsOf(Way::kFetch);
  terms.copied = kWritten;
  EXPECT_EQ(PlanKey(Both(State::kStored), terms), Deed::kRefresh);
  EXPECT_EQ(PlanKey(Both(State::kDeleted), terms), Deed::kRefresh);
  EXPECT_EQ(PlanKey({.at_edge = Both(State::kStored).at_edge}, terms), Deed::kNothing);
}

TEST(KeyPlanTest, AValueThatWasFetchedToAUsedDiskIsSetAsideBeforeAWriteReplacesIt) {
  PlanTerms terms = TermsOf(Way::kMerge);
  for (const ResumeSide side : {ResumeSide::kNone, ResumeSide::kEdgeOnly}) {
    terms.side = side;
    for (const State state : {State::kStored, State::kDeleted}) {
      KeySides key = Both(state);
      key.is_hub_noted = key.may_be_unseen = true;
      EXPECT_EQ(PlanKey(key, terms), Deed::kOverrule);
      key.may_be_unseen = false;
      EXPECT_EQ(PlanKey(key, terms), Deed::kNothing);
    }
  }
}

TEST(KeyPlanTest, TheEdgeWinsWhereItHasHeldTheValueOfTheHub) {
  for (const State state : {State::kStored, State::kDeleted}) {
    KeySides key = Both(state);
    key.is_hub_noted = true;
    PlanTerms terms = TermsOf(Way::kMerge);
    terms.side = ResumeSide::kHub;
    EXPECT_EQ(PlanKey(key, terms), Deed::kNothing);
  }
}

TEST(KeyPlanTest, TheHubWinsByItsAbsenceOnlyOverACleanValue) {
  KeySides key{.at_edge = Both(State::kStored).at_edge};
  PlanTerms terms = TermsOf(Way::kMerge);
  EXPECT_EQ(PlanKey(key, terms), Deed::kNothing);
  key.is_edge_noted = true;
  EXPECT_EQ(PlanKey(key, terms), Deed::kReplace);
  key.is_edge_noted = false;
  terms.copied = kWritten;
  EXPECT_EQ(PlanKey(key, terms), Deed::kReplace);
  terms.asks_first = true;
  EXPECT_EQ(PlanKey(key, terms), Deed::kCountDoomed);
  terms.keeps = true;
  EXPECT_EQ(PlanKey(key, terms), Deed::kNothing);
}

TEST(KeyPlanTest, KeepingTheEdgeDropsWhatWasFetchedAndSetsOtherValuesAside) {
  PlanTerms terms = TermsOf(Way::kMerge);
  terms.side = ResumeSide::kEdgeOnly;
  terms.copied = kWritten;
  KeySides key = Both(State::kStored);
  EXPECT_EQ(PlanKey(key, terms), Deed::kOverrule);
  EXPECT_EQ(PlanKey(Both(State::kUnknown), terms), Deed::kNothing);
  key.at_hub = key.at_edge.content;
  key.is_edge_noted = key.is_hub_noted = true;
  EXPECT_EQ(PlanKey(key, terms), Deed::kNothing);
  key.is_fetched = true;
  EXPECT_EQ(PlanKey(key, terms), Deed::kDrop);
}

TEST(KeyPlanTest, AHistorySetsAsideAValueFromBeforeTheLastResume) {
  PlanTerms terms = TermsOf(Way::kUp);
  terms.keeps = true;
  terms.resumed = 10;
  KeySides key = Both(State::kStored);
  key.at_hub = KeyContent{"hub", 0, 9};
  EXPECT_EQ(PlanKey(key, terms), Deed::kSupersede);
  key.at_hub = KeyContent{"hub", 0, 11};
  EXPECT_EQ(PlanKey(key, terms), Deed::kPutAtHub);
}

TEST(KeyPlanTest, MakesADownloadLikeTheHub) {
  KeySides key = Both(State::kStored);
  EXPECT_EQ(PlanKey(key, TermsOf(Way::kDown)), Deed::kPutAtEdge);
  EXPECT_EQ(PlanKey(key, TermsOf(Way::kCount)), Deed::kNothing);
  key.at_hub = key.at_edge.content;
  EXPECT_EQ(PlanKey(key, TermsOf(Way::kDown)), Deed::kNothing);
  key.at_hub.reset();
  EXPECT_EQ(PlanKey(key, TermsOf(Way::kDown)), Deed::kDeleteAtEdge);
  EXPECT_EQ(PlanKey(key, TermsOf(Way::kCount)), Deed::kCountDoomed);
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
