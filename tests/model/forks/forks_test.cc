#include <initializer_list>
#include <optional>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/model/forks/event.h"
#include "tests/model/forks/run.h"
#include "tests/model/forks/scenario.h"
#include "tests/model/forks/search.h"

namespace slipstream::model::forks {
namespace {

constexpr int kRunCount = 10'000;

constexpr char kGrowToThree[] = "A adds B; A adds C; all gossip; A promotes; all gossip;";
constexpr char kAddNonVoter[] = "A adds D as a non-voter; all gossip; A promotes; all gossip;";
constexpr char kCopyOnlyMember[] = "A adds B; A removes B; A is copied;";
constexpr char kOutnumber[] = "A is elected; A is elected; A is elected; A is elected;";

void ExpectHolds(const Scenario& scenario) {
  const Outcome outcome = Search({.scenario = scenario, .seed_count = kRunCount});
  ASSERT_EQ(outcome.violation, std::nullopt) << outcome.trace;

  // Runs in which nothing happens would hold as well.
  EXPECT_GT(outcome.coverage.loss_count, kRunCount);
  EXPECT_GT(outcome.coverage.merge_count, kRunCount / 2);
  EXPECT_GT(outcome.coverage.start_over_count, kRunCount / 20);
  EXPECT_GT(outcome.coverage.fork_count, kRunCount / 100);
}

void ExpectFound(const Scenario& scenario, Violation violation) {
  EXPECT_EQ(Search({.scenario = scenario, .wanted = violation, .seed_count = kRunCount}).violation,
            violation);
}

// Plays a script with the flaw and without it. Scripts are for what random runs seldom come by.
void ExpectShown(Scenario scenario, Violation violation, std::initializer_list<const char*> parts) {
  std::string script;
  for (const char* const part : parts) script += part;
  const std::optional<std::vector<Event>> events = ParseEvents(script);
  ASSERT_TRUE(events.has_value()) << script;
  EXPECT_EQ(Play(scenario, *events).violation, violation);
  scenario.flaw = Flaw::kNone;
  EXPECT_EQ(Play(scenario, *events).violation, std::nullopt);
}

TEST(ForksModelTest, HoldsWithCopiesOfOnlyMembers) {
  ExpectHolds({.copies = Copies::kOfOnlyMembers});
}

TEST(ForksModelTest, HoldsWithCopiesWithoutMarks) {
  ExpectHolds({.copies = Copies::kWithoutMarks});
}

TEST(ForksModelTest, HoldsWithUnnoticedCopies) { ExpectHolds({.copies = Copies::kUnnoticed}); }

TEST(ForksModelTest, HoldsWithClones) { ExpectHolds({.copies = Copies::kClones}); }

TEST(ForksModelTest, HoldsWithCopiesFromBeforeTheUpgrade) {
  ExpectHolds({.copies = Copies::kUnnoticed, .tags = Tags::kAfterUpgrade});
}

TEST(ForksModelTest, FindsAnEpochFromALoneNode) {
  ExpectShown(
      {.tags = Tags::kNever, .flaw = Flaw::kEpochFromLoneNode}, Violation::kEntersFork,
      {"A is elected; A is copied;", kGrowToThree, "A is put back;", kOutnumber, "B hears A;"});
}

TEST(ForksModelTest, FindsALoneFounderThatFollows) {
  ExpectShown({.flaw = Flaw::kLoneFounderFollows}, Violation::kForeignWriteWins,
              {"A is elected; A is copied;", kGrowToThree, "A is put back; A puts x;"});
}

TEST(ForksModelTest, FindsAnOnlyMemberThatFollows) {
  ExpectShown({.flaw = Flaw::kOnlyMemberFollows}, Violation::kForeignWriteWins,
              {kCopyOnlyMember, kGrowToThree, "A is put back; A puts x;"});
}

TEST(ForksModelTest, FindsANodeThatNeverMerges) {
  ExpectFound({.flaw = Flaw::kNeverMerges}, Violation::kNotMerged);
}

TEST(ForksModelTest, FindsAMergeIntoAnothersSeat) {
  ExpectShown({.flaw = Flaw::kMergesIntoAnothersSeat}, Violation::kForeignWriteWins,
              {"A adds B; B is wiped; B puts x;"});
}

TEST(ForksModelTest, FindsAMergeAfterJoining) {
  ExpectFound({.flaw = Flaw::kMergesAfterJoining}, Violation::kForeignWriteWins);
}

TEST(ForksModelTest, FindsAnHeirThatMayMerge) {
  ExpectShown({.flaw = Flaw::kHeirMayMerge}, Violation::kForeignWriteWins,
              {"A adds B; B is wiped; B is copied; B hears A; A admits; B is put back; B puts x;"});
}

TEST(ForksModelTest, FindsACopyFromTheMiddleOfAMerge) {
  ExpectShown({.copies = Copies::kWithoutMarks, .flaw = Flaw::kGoesOnMerging},
              Violation::kDeletedKeyBack,
              {kGrowToThree, "D puts x; A adds D; D hears A; D is copied; all gossip; A promotes;",
               "all gossip; A deletes x; A collects; all gossip; D is put back;"});
}

TEST(ForksModelTest, FindsAMergeByTheEpochOfARemovedMember) {
  ExpectShown(
      {.flaw = Flaw::kGoesOnMerging}, Violation::kDeletedKeyBack,
      {kGrowToThree, "D puts x; D is copied; A adds D; all gossip; C is cut off; A promotes;",
       "all gossip; A removes C; all gossip; A deletes x; A collects; all gossip;",
       "D is put back; the network is mended; D hears C;"});
}

TEST(ForksModelTest, FindsAFloorThatRisesDuringAMerge) {
  ExpectShown(
      {.flaw = Flaw::kFloorRisesDuringMerge}, Violation::kDeletedKeyBack,
      {"B puts x; B is copied; A adds B; all gossip; A deletes x; A collects; B is put back;"});
}

TEST(ForksModelTest, FindsAFloorFromAMerger) {
  ExpectFound({.flaw = Flaw::kFloorFromMerger}, Violation::kNoRest);
}

TEST(ForksModelTest, FindsAMergerThatKeepsItsFloor) {
  ExpectFound({.flaw = Flaw::kMergerKeepsFloor}, Violation::kNoRest);
}

TEST(ForksModelTest, FindsAnEmptyMergerThatKeepsItsFloor) {
  ExpectShown({.flaw = Flaw::kEmptyMergerKeepsFloor}, Violation::kNoRest,
              {kGrowToThree, "A collects; A adds D; D hears A; A is wiped;"});
}

TEST(ForksModelTest, FindsANodeThatEntersAnyLaterEpoch) {
  ExpectShown({.flaw = Flaw::kEntersAnyLaterEpoch}, Violation::kEntersFork,
              {kCopyOnlyMember, kGrowToThree, "A is put back;", kOutnumber});
}

TEST(ForksModelTest, FindsAnAdmissionThatKeepsTheTag) {
  ExpectFound({.copies = Copies::kWithoutMarks, .flaw = Flaw::kAdmissionKeepsTag},
              Violation::kForeignWriteWins);
}

TEST(ForksModelTest, FindsAncestorsWithoutNumbers) {
  ExpectShown({.tags = Tags::kDuringUpgrade, .flaw = Flaw::kAncestorsWithoutNumbers},
              Violation::kEntersFork,
              {kCopyOnlyMember, kGrowToThree, "A is put back;", kOutnumber});
}

TEST(ForksModelTest, FindsAScopeWithoutTheTag) {
  ExpectFound({.copies = Copies::kWithoutMarks, .flaw = Flaw::kScopeWithoutTag},
              Violation::kForeignWriteWins);
}

TEST(ForksModelTest, FindsAFloorFromAnotherScope) {
  ExpectShown({.copies = Copies::kWithoutMarks, .flaw = Flaw::kFloorFromOtherScope},
              Violation::kNoRest,
              {kCopyOnlyMember, kGrowToThree, kAddNonVoter,
               "D is copied; A is put back; A collects; D is put back without marks; D hears A;"});
}

TEST(ForksModelTest, FindsANodeThatYieldsToAReadyMajority) {
  ExpectFound({.copies = Copies::kUnnoticed, .flaw = Flaw::kYieldsToReadyMajority},
              Violation::kDiscards);
}

TEST(ForksModelTest, FindsAFloorFromAnyMember) {
  ExpectFound({.copies = Copies::kClones, .flaw = Flaw::kFloorFromAnyMember}, Violation::kDiscards);
}

TEST(ForksModelTest, FindsAFloorFromOneReadyMember) {
  ExpectFound({.copies = Copies::kClones, .flaw = Flaw::kFloorFromReadyMember},
              Violation::kDiscards);
}

TEST(ForksModelTest, FindsAFloorFromHalfOfTheOtherVoters) {
  ExpectFound({.copies = Copies::kClones, .flaw = Flaw::kFloorFromHalf}, Violation::kDiscards);
}

TEST(ForksModelTest, FindsRecordsFromADisputedPeer) {
  ExpectFound({.copies = Copies::kClones, .flaw = Flaw::kRecordsFromDisputedPeer},
              Violation::kDiscards);
}

TEST(ForksModelTest, FindsAnHeirThatKeepsItsFloor) {
  ExpectShown({.flaw = Flaw::kHeirKeepsFloor}, Violation::kNoRest,
              {kGrowToThree, kAddNonVoter, "A collects; D is wiped; D hears A; A is wiped;"});
}

TEST(ForksModelTest, ACopyThatMergesWithARemovedMemberMayBringAKeyBack) {
  const std::optional<std::vector<Event>> events = ParseEvents(
      std::string(kGrowToThree) +
      "D puts x; D is copied; A collects; all gossip; A adds D; all gossip; C is cut off;"
      "A promotes; all gossip; A removes C; all gossip; A deletes x; A collects; all gossip;"
      "D is put back; D is cut off; D hears C and repairs from it;");
  ASSERT_TRUE(events.has_value());
  EXPECT_EQ(Play({}, *events).violation, Violation::kDeletedKeyBack);
}

}  // namespace
}  // namespace slipstream::model::forks
