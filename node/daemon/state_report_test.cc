#include "node/daemon/state_report.h"

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr absl::Duration kLater = absl::Hours(1);  // Than any bound of the report.

MemberState Up() {
  return {.endpoint = "b:1", .reachable = true, .summary = NodeSummary{.node_id = 2, .name = "n2"}};
}

MemberState Down() {
  MemberState member = Up();
  member.reachable = false;
  member.error = absl::UnavailableError("no route");
  return member;
}

class StateReportTest : public ::testing::Test {
 protected:
  // Returns "name: message" of each event.
  std::vector<std::string> Look(const NodeState& state) {
    std::vector<std::string> lines;
    for (const StateEvent& event : report_.Look(state, now_)) {
      lines.push_back(absl::StrCat(event.name, ": ", event.message));
    }
    return lines;
  }
  std::vector<std::string> LookAt(const MemberState& member) { return Look({.members = {member}}); }

  StateReport report_;
  absl::Duration now_ = absl::Seconds(100);
};

TEST_F(StateReportTest, TellsOfAMissingVoteUnlessItComesAtOnce) {
  const NodeState is_new{.doubt = gossip::Doubt::kNoMarks,
                         .vote_problem = "the data directory is new"};
  EXPECT_THAT(Look(is_new), IsEmpty());
  now_ += StateReport::kStartGrace;
  EXPECT_THAT(Look(is_new), ElementsAre(testing::StartsWith("not_voting: ")));
  EXPECT_THAT(Look({.was_rolled_back = true}),
              ElementsAre(testing::StartsWith("old_copy: "), testing::StartsWith("voting: ")));
  EXPECT_THAT(Look({.was_rolled_back = true}), IsEmpty());
}

TEST_F(StateReportTest, TellsWhyASilentMemberThatIsBackIsNotUnderstood) {
  LookAt(Up());
  MemberState member = Down();
  LookAt(member);
  now_ += kLater;
  member.error = absl::InvalidArgumentError("it is too old");
  EXPECT_THAT(LookAt(member), ElementsAre("member_down: n2 (b:1) does not answer: it is too old"));
  EXPECT_THAT(LookAt(member), IsEmpty());
}

TEST_F(StateReportTest, TellsInOneLineHowManyRestoredKeysAreGone) {
  NodeState state{.restored = RestoredFile()};
  for (const uint64_t count : {0, 0, 100, 500}) {
    now_ += StateReport::kRestoreCalm;
    state.restored->deleted_key_count = count;
    state.restored->replaced_key_count = count / 100;
    EXPECT_THAT(Look(state), IsEmpty());
  }
  now_ += StateReport::kRestoreCalm;
  EXPECT_THAT(Look(state), ElementsAre(testing::MatchesRegex(
                               "restore_undone: .*deleted 500 and replaced 5,.*snapshot revert`")));
  now_ += kLater;
  EXPECT_THAT(Look(state), IsEmpty());
}

TEST_F(StateReportTest, NamesTheKeysOfNewFaults) {
  EXPECT_THAT(Look({.faults = {5, {{.key = "a"}}}}),
              ElementsAre(testing::EndsWith(": \"a\" and 4 more")));
  const NodeState later{.faults = {6, {{.key = "a"}, {.key = "b"}}}};
  EXPECT_THAT(Look(later), ElementsAre(testing::EndsWith(": \"b\"")));
  EXPECT_THAT(Look(later), IsEmpty());
}

TEST_F(StateReportTest, TellsOnceWhenAMemberComesAndGoes) {
  EXPECT_THAT(LookAt(Up()), ElementsAre("member_up: n2 (b:1) answers"));
  EXPECT_THAT(LookAt(Up()), IsEmpty());
  EXPECT_THAT(LookAt(Down()), ElementsAre("member_down: n2 (b:1) does not answer: no route"));
  EXPECT_THAT(LookAt(Down()), IsEmpty());
  EXPECT_THAT(LookAt(Up()), ElementsAre("member_up: n2 (b:1) answers again"));
}

TEST_F(StateReportTest, MissesNobodyRightAfterTheStart) {
  const MemberState silent{.endpoint = "b:1", .error = absl::UnavailableError("not tried yet")};
  EXPECT_THAT(LookAt(silent), IsEmpty());
  now_ += StateReport::kStartGrace;
  EXPECT_THAT(LookAt(silent), ElementsAre("member_down: b:1 does not answer: not tried yet"));
}

TEST_F(StateReportTest, TellsWhoIsAddedAndRemovedButNotWhoIsMoved) {
  const MemberState added{.endpoint = "c:1", .error = absl::UnavailableError("refused")};
  LookAt(Up());
  now_ += kLater;
  EXPECT_THAT(Look({.members = {added, Up()}}),
              ElementsAre("member_added: c:1 was added to the peers"));
  now_ += StateReport::kStartGrace;
  EXPECT_THAT(Look({.members = {Up(), added}}),
              ElementsAre("member_down: c:1 does not answer: refused"));
  EXPECT_THAT(LookAt(added), ElementsAre("member_removed: n2 (b:1) was removed from the peers"));
  EXPECT_THAT(
      Look({.members = {added, Up()}}),
      ElementsAre("member_added: n2 (b:1) was added to the peers", "member_up: n2 (b:1) answers"));
}

TEST_F(StateReportTest, TellsOfANewcomerOnceWhileItCalls) {
  const NodeState called{.newcomers = {{.node_id = 4, .name = "n4", .endpoint = "d:1"}}};
  const auto is_told = ElementsAre(::testing::StartsWith("newcomer: n4 (d:1) calls this node"));
  EXPECT_THAT(Look(called), is_told);
  now_ += kLater;
  EXPECT_THAT(Look(called), IsEmpty());
  EXPECT_THAT(Look({}), IsEmpty());
  EXPECT_THAT(Look(called), is_told);
}

TEST_F(StateReportTest, TellsWhoIsLeftOut) {
  MemberState copy = Down();
  copy.error = absl::FailedPreconditionError("it has the data directory of n3");
  EXPECT_THAT(LookAt(copy), ElementsAre("member_left_out: nothing is exchanged with n2 (b:1): it "
                                        "has the data directory of n3"));
}

TEST_F(StateReportTest, DoesNotSpeakOfTheNodeItself) {
  EXPECT_THAT(LookAt({.endpoint = "a:1", .self = true}), IsEmpty());
  now_ += kLater;
  EXPECT_THAT(LookAt({.endpoint = "a:1", .self = true}), IsEmpty());
}

TEST_F(StateReportTest, TellsSeldomWhatComesAndGoesOften) {
  size_t event_count = 0;
  for (int i = 0; i < 100; ++i) event_count += LookAt(i % 2 == 0 ? Up() : Down()).size();
  EXPECT_EQ(event_count, size_t{StateReport::kTellingsMax});
  // The last that was told is that it is down.
  EXPECT_THAT(LookAt(Up()), IsEmpty());
  now_ += StateReport::kPeriod;
  EXPECT_THAT(LookAt(Up()), ElementsAre("member_up: n2 (b:1) answers again"));
}

TEST_F(StateReportTest, TellsThatRepairKeepsFailing) {
  MemberState member = Up();
  LookAt(member);
  member.repair_error = absl::DeadlineExceededError("no answer in time");
  EXPECT_THAT(Look({.members = {member}, .failed_repair_count = 1}), IsEmpty());
  now_ += StateReport::kRepairPatience;
  EXPECT_THAT(Look({.members = {member}, .failed_repair_count = 1}), IsEmpty()) << "only one did";
  EXPECT_THAT(Look({.members = {member}, .failed_repair_count = 3}),
              ElementsAre("repair_failing: repair with n2 (b:1) keeps failing, so the copies "
                          "differ: no answer in time"));
  EXPECT_THAT(Look({.members = {member}, .failed_repair_count = 4}), IsEmpty());
  EXPECT_THAT(LookAt(Up()), ElementsAre("repair_works: repair with n2 (b:1) works again"));
}

TEST_F(StateReportTest, TellsWhoseRecordsAreHeldBackAndUntilWhen) {
  MemberState member = Up();
  LookAt(member);
  member.held_back_record_count = 3;
  member.held_back_until = absl::FromUnixSeconds(86'400);
  EXPECT_THAT(LookAt(member),
              ElementsAre("records_held_back: what n2 (b:1) wrote is dated in the future, as a "
                          "clock was or is wrong; some is taken over only at "
                          "1970-01-02T00:00:00+00:00"));
  EXPECT_THAT(LookAt(member), IsEmpty());
  EXPECT_THAT(LookAt(Up()),
              ElementsAre("records_taken_over: nothing of n2 (b:1) is held back any more"));
}

TEST_F(StateReportTest, TellsWhatIsWrongWithTheClock) {
  using Kind = gossip::Condition::Kind;
  EXPECT_THAT(Look({.conditions = {{Kind::kClockWrong, "it is 8 h fast"}}}),
              ElementsAre("clock_wrong: it is 8 h fast"));
  EXPECT_THAT(Look({.conditions = {{Kind::kClockWrong, "it is 7 h fast"}}}), IsEmpty());
  EXPECT_THAT(Look({.conditions = {{Kind::kFutureVersions, "it was fast"}}}),
              ElementsAre("clock_wrong: it was fast"));
  EXPECT_THAT(Look({}), ElementsAre("clock_right: nothing is wrong with the clock any more"));
}

TEST_F(StateReportTest, TellsWhenTheDiskIsFullAndWhenItHasRoom) {
  const NodeState full{.conditions = {{gossip::Condition::Kind::kDiskFull}}};
  EXPECT_THAT(Look({}), IsEmpty());
  EXPECT_THAT(Look(full), ElementsAre("disk_full: the disk of this node is full; give it room"));
  EXPECT_THAT(Look(full), IsEmpty());
  EXPECT_THAT(Look({}), ElementsAre("disk_has_room: there is space for the log again"));
}

}  // namespace
}  // namespace slipstream::node
