#include "cli/report/health.h"

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "cli/report/mirror_report.h"
#include "gmock/gmock.h"
#include "gossip/marks/troubles.h"
#include "gtest/gtest.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr uint64_t kGibibyte = 1 << 30;

// A healthy cluster of members n1, n2, ... with one root; n1 answers.
NodeAnswers Cluster(int member_count) {
  NodeAnswers answers;
  answers.status.set_disk_bytes(100 * kGibibyte);
  answers.status.set_disk_free_bytes(50 * kGibibyte);
  for (int i = 1; i <= member_count; ++i) {
    const std::string name = "n" + std::to_string(i);
    const std::string endpoint = "127.0.0.1:740" + std::to_string(i);
    v1::Member& member = *answers.members.add_members();
    member.set_name(name);
    member.set_endpoint(endpoint);
    member.set_reachable(true);
    member.set_self(i == 1);
    member.set_root(std::string(32, 'A'));
    member.set_last_seen_ms_ago(10);
    v1::RootResponse::NodeRoot& node = *answers.roots.add_nodes();
    node.set_name(name);
    node.set_endpoint(endpoint);
    node.set_root(std::string(32, 'A'));
    node.set_key_count(7);
    node.set_reachable(true);
  }
  return answers;
}

void Silence(int index, absl::string_view error, NodeAnswers& answers) {
  v1::RootResponse::NodeRoot& node = *answers.roots.mutable_nodes(index);
  node.set_reachable(false);
  node.clear_root();
  node.set_error(std::string(error));
}

TEST(HealthTest, SaysThatAllIsWell) {
  Health health = Examine(Cluster(3));
  EXPECT_EQ(health.summary, "all 3 members are up and agree on root 41414141… (7 keys)");
  EXPECT_THAT(health.tasks, IsEmpty());
  health = Examine(Cluster(1));
  EXPECT_EQ(health.summary, "the only member is up, with root 41414141… (7 keys)");
  EXPECT_THAT(health.tasks, IsEmpty());
}

TEST(HealthTest, DoesNotSayThatAllIsWellWithoutTheListOfEdges) {
  NodeAnswers answers = Cluster(3);
  answers.fleet = absl::DeadlineExceededError("no answer");
  EXPECT_THAT(Examine(answers).tasks, ElementsAre(HasSubstr("could not be found out: no answer")));
}

TEST(HealthTest, NamesAnEdgeWhoseCertificateEnds) {
  NodeAnswers answers = Cluster(3);
  v1::EdgeStatus& edge = *answers.fleet->add_edges();
  edge.set_connected(true);
  edge.mutable_report();
  edge.set_certificate_expires_at_ms(1000);
  EXPECT_THAT(Examine(answers).tasks, ElementsAre(HasSubstr("slipctl cert renew --publish")));
}

TEST(HealthTest, NamesAnEdgeThatSendsNoReportWithTheWayToUpgrade) {
  NodeAnswers answers = Cluster(3);
  v1::EdgeStatus& edge = *answers.fleet->add_edges();
  edge.set_name("shop");
  edge.set_connected(true);
  EXPECT_THAT(Examine(answers).tasks,
              ElementsAre(testing::ContainsRegex("the edge shop.* upgrade it to 0.6.0 first")));
}

TEST(HealthTest, NamesAnEdgeWhoseOwnNodesCertificateEnds) {
  NodeAnswers answers = Cluster(3);
  v1::EdgeStatus& edge = *answers.fleet->add_edges();
  edge.set_name("shop");
  edge.set_connected(true);
  edge.mutable_report()->set_node_certificate_expires_at_ms(1000);
  EXPECT_THAT(Examine(answers).tasks, ElementsAre(HasSubstr("--tls-dir ends soon or has ended")));
}

TEST(HealthTest, SaysThatACountOfWaitingKeysHasStoppedShort) {
  v1::MirrorStatus mirror;
  mirror.set_waiting_key_count(7);
  EXPECT_THAT(DescribeMirror(mirror, 0), HasSubstr("; 7 keys wait"));
  mirror.set_has_more_waiting(true);
  EXPECT_THAT(DescribeMirror(mirror, 0), HasSubstr("; at least 7 keys wait"));
}

TEST(HealthTest, SaysWhoIsDownAndSinceWhen) {
  NodeAnswers answers = Cluster(3);
  Silence(2, "UNAVAILABLE: last error: x: Connection refused", answers);
  answers.members.mutable_members(2)->set_last_seen_ms_ago(300'000);
  const Health health = Examine(answers);
  EXPECT_EQ(health.summary, "2 of 3 members are up and agree on root 41414141… (7 keys)");
  EXPECT_THAT(health.tasks,
              ElementsAre("n3 (127.0.0.1:7403) has not answered for 5 min: connection refused. "
                          "Start it again; it catches up by itself."));
}

TEST(HealthTest, TellsOfAPeersHangingDiskInPlainWords) {
  NodeAnswers answers = Cluster(3);
  Silence(2, R"(UNAVAILABLE: the node\'s disk hangs [slipstream.reason=\'DISK_HANGS\'])", answers);
  EXPECT_THAT(Examine(answers).tasks,
              ElementsAre(HasSubstr(": the node's disk hangs. It catches up when")));
}

TEST(HealthTest, ClaimsNoDisagreementFromOneLookAtSomeMembers) {
  NodeAnswers answers = Cluster(3);
  Silence(2, "Connection refused", answers);
  answers.roots.mutable_nodes(1)->set_root(std::string(32, 'B'));
  EXPECT_THAT(Examine(answers).summary, HasSubstr("usual while clients write"));
}

TEST(HealthTest, WithoutRootsItSaysSoAndKnowsFromGossipWhoIsDown) {
  NodeAnswers answers = Cluster(3);
  answers.roots.Clear();
  EXPECT_THAT(Examine(answers).tasks, ElementsAre(HasSubstr("could not be found out")));
  answers.members.mutable_members(2)->set_reachable(false);
  EXPECT_THAT(Examine(answers).tasks, ElementsAre(HasSubstr("n3 (127.0.0.1:7403) has not answered"),
                                                  HasSubstr("could not be found out")));
  answers.members.Clear();
  EXPECT_THAT(Examine(answers).tasks, ElementsAre(HasSubstr("could not be found out")));
}

TEST(HealthTest, DoubtsTheAddressOfWhoWasNeverHeard) {
  NodeAnswers answers = Cluster(2);
  Silence(1, "DNS resolution failed", answers);
  answers.roots.mutable_nodes(1)->clear_name();
  answers.members.mutable_members(1)->clear_last_seen_ms_ago();
  const Health health = Examine(answers);
  EXPECT_EQ(health.summary, "1 of 2 members is up, with root 41414141… (7 keys)");
  EXPECT_THAT(health.tasks,
              ElementsAre("127.0.0.1:7402 has never answered: the name is not known. Start it, or "
                          "correct its address in --peers."));
}

TEST(HealthTest, DoesNotTakeForDownWhoTurnsConnectionsAway) {
  NodeAnswers answers = Cluster(3);
  Silence(1, "failed to connect to all addresses; last error: x: Socket closed", answers);
  Silence(2, "failed to connect to all addresses; last error: x: wrong version number", answers);
  EXPECT_THAT(
      Examine(answers).tasks,
      ElementsAre(HasSubstr("connection closed at once. Start it if it is down. If it runs"),
                  HasSubstr("does not speak TLS. Give --tls-dir to all members")));
}

TEST(HealthTest, SaysWhyANodeThatAnswersIsLeftOut) {
  NodeAnswers answers = Cluster(2);
  Silence(1, "FAILED_PRECONDITION: it is of the cluster \"b\"; check --peers", answers);
  EXPECT_THAT(Examine(answers).tasks,
              ElementsAre("n2 (127.0.0.1:7402) answers, but is left out: it is of the cluster "
                          "\"b\"; check --peers"));
}

TEST(HealthTest, SaysWhoDiffersAndThatRepairFollows) {
  NodeAnswers answers = Cluster(2);
  answers.roots.mutable_nodes(1)->set_root(std::string(32, 'B'));
  answers.members.mutable_members(1)->set_error("UNAVAILABLE: x: Deadline Exceeded");
  const Health health = Examine(answers);
  EXPECT_EQ(health.summary, "all 2 members are up, but do not agree");
  EXPECT_THAT(health.tasks,
              ElementsAre(HasSubstr("n2 has root 42424242… (7 keys). Repair starts by itself"),
                          HasSubstr("The last repair with n2 failed: no answer in time.")));
}

TEST(HealthTest, DoesNotWorryAboutWritesUnderWay) {
  NodeAnswers answers = Cluster(2);
  answers.roots.mutable_nodes(1)->set_root(std::string(32, 'B'));
  answers.roots_before = answers.roots;
  answers.roots_before.mutable_nodes(0)->set_root(std::string(32, 'C'));
  answers.roots_before.mutable_nodes(1)->set_root(std::string(32, 'D'));
  const Health health = Examine(answers);
  EXPECT_THAT(health.summary, HasSubstr("all 2 members are up; writes are under way"));
  EXPECT_THAT(health.tasks, IsEmpty());
}

TEST(HealthTest, SaysThatTheRootIsNotKnownYet) {
  NodeAnswers answers = Cluster(1);
  answers.roots.set_settling_bucket_count(3);
  answers.roots.set_bucket_count(4);
  EXPECT_THAT(Examine(answers).summary, HasSubstr("has worked out its root (25 % done)"));
  answers.roots.Clear();
  const Health health = Examine(answers);
  EXPECT_THAT(health.summary, HasSubstr("whether the copies agree is not known"));
  EXPECT_THAT(health.tasks, IsEmpty());
}

TEST(HealthTest, AMemberWhoseTreeSettlesIsUp) {
  NodeAnswers says_so = Cluster(3);
  Silence(1, "", says_so);
  says_so.roots.mutable_nodes(1)->set_settling(true);
  NodeAnswers late = Cluster(3);
  Silence(1, "DEADLINE_EXCEEDED: Deadline Exceeded", late);
  EXPECT_THAT(Examine(late).summary, HasSubstr("2 of 3 members are up"));
  late.members.mutable_members(1)->clear_root();
  for (const NodeAnswers& answers : {says_so, late}) {
    const Health health = Examine(answers);
    EXPECT_EQ(health.summary,
              "all 3 members are up; whether they agree shows when n2 has worked out its root");
    EXPECT_THAT(health.tasks, IsEmpty());
  }
}

TEST(HealthTest, ANodeWhoseOwnTreeSettlesStillKnowsWhoIsUp) {
  NodeAnswers answers = Cluster(3);
  answers.roots.mutable_nodes()->DeleteSubrange(1, 2);
  Silence(0, "", answers);
  answers.roots.mutable_nodes(0)->set_settling(true);
  answers.roots.set_settling_bucket_count(3);
  answers.roots.set_bucket_count(4);
  answers.members.mutable_members(2)->set_reachable(false);
  const Health health = Examine(answers);
  EXPECT_THAT(health.summary, HasSubstr("2 of 3 members are up; whether they agree shows"));
  EXPECT_THAT(health.tasks, ElementsAre(HasSubstr("n3 (127.0.0.1:7403) has not answered")));
}

TEST(HealthTest, SaysWhereDamagedKeysComeFrom) {
  NodeAnswers answers = Cluster(2);
  answers.status.set_damaged_key_count(1);
  EXPECT_THAT(Examine(answers).tasks,
              ElementsAre("1 key is damaged on this node's disk and not served. Repair fetches "
                          "a copy from another member; check the disk. If no member has one, see "
                          "\"Data is damaged\" in docs/troubleshooting.md."));
  answers = Cluster(1);
  answers.status.set_damaged_key_count(2);
  EXPECT_THAT(Examine(answers).tasks, ElementsAre(HasSubstr("restore a snapshot")));
}

TEST(HealthTest, ADiskIsNearlyFullInProportion) {
  EXPECT_FALSE(gossip::IsNearlyFull(kGibibyte, 100 * kGibibyte));
  EXPECT_TRUE(gossip::IsNearlyFull(kGibibyte - 1, 100 * kGibibyte));
  // A small disk is not full because it is small.
  EXPECT_FALSE(gossip::IsNearlyFull(10, 100));
  EXPECT_TRUE(gossip::IsNearlyFull(9, 100));
}

TEST(HealthTest, SaysThatNoClientGetsInAnyMore) {
  NodeAnswers answers = Cluster(1);
  answers.status.set_connection_count(1000);
  answers.status.set_connection_room_count(1);
  EXPECT_THAT(Examine(answers).tasks, IsEmpty());
  answers.status.set_connection_room_count(0);
  EXPECT_THAT(Examine(answers).tasks,
              ElementsAre(HasSubstr("has 1,000 connections and takes no more")));
}

TEST(HealthTest, MentionsRecordsHeldBackOnlyWhileTheyAreMissed) {
  NodeAnswers answers = Cluster(2);
  answers.status.mutable_repair()->set_held_back_record_count(5);
  EXPECT_THAT(Examine(answers).tasks, IsEmpty());
  answers.roots.mutable_nodes(1)->set_root(std::string(32, 'B'));
  EXPECT_THAT(Examine(answers).tasks,
              ElementsAre(HasSubstr("n2 has root"), HasSubstr("held back 5 records")));
}

TEST(HealthTest, HasSomethingToDoWhileAnotherMemberDoesNotCount) {
  NodeAnswers answers = Cluster(3);
  answers.roots.set_vote_problem("n2 does not reach n3");
  EXPECT_THAT(Examine(answers).tasks, ElementsAre(HasSubstr("n2 does not reach n3. Stop no node")));
}

// As Cluster, in an epoch in which all are ready voters.
NodeAnswers ClusterWithEpoch(int member_count) {
  NodeAnswers answers = Cluster(member_count);
  v1::EpochStatus& epoch = *answers.status.mutable_epoch();
  epoch.set_number(2);
  epoch.set_role(v1::MEMBER_ROLE_VOTER);
  *answers.members.mutable_epoch() = epoch;
  for (v1::Member& member : *answers.members.mutable_members()) {
    member.set_member_name(member.name());
    member.set_role(v1::MEMBER_ROLE_VOTER);
    member.set_phase(v1::MEMBER_PHASE_READY);
  }
  return answers;
}

TEST(HealthTest, HasEachProblemOfTheEpochToDo) {
  NodeAnswers answers = ClusterWithEpoch(3);
  EXPECT_THAT(Examine(answers).tasks, IsEmpty());
  EXPECT_THAT(Examine(answers).remarks, IsEmpty());
  answers.status.mutable_epoch()->add_problems("One.");
  answers.status.mutable_epoch()->add_problems("Two.");
  EXPECT_THAT(Examine(answers).tasks, ElementsAre("One.", "Two."));
}

TEST(HealthTest, OnlyRemarksOnANonVoterThatIsAway) {
  NodeAnswers answers = ClusterWithEpoch(3);
  Silence(2, "UNAVAILABLE: last error: x: Connection refused", answers);
  answers.members.mutable_members(2)->set_role(v1::MEMBER_ROLE_JOINING);
  EXPECT_THAT(Examine(answers).tasks, ElementsAre(HasSubstr("n3 (127.0.0.1:7403) has not")));
  answers.members.mutable_members(2)->set_role(v1::MEMBER_ROLE_NON_VOTER);
  const Health health = Examine(answers);
  EXPECT_EQ(health.summary, "2 of 3 members are up and agree on root 41414141… (7 keys)");
  EXPECT_THAT(health.tasks, IsEmpty());
  EXPECT_THAT(health.remarks, ElementsAre(HasSubstr("n3 (127.0.0.1:7403) has not answered")));
  // Its absence does not hide that the others differ.
  answers.roots.mutable_nodes(1)->set_root(std::string(32, 'B'));
  EXPECT_THAT(Examine(answers).tasks, ElementsAre(HasSubstr("n2 has root 42424242")));
}

TEST(HealthTest, TellsWhoIsNotReady) {
  NodeAnswers answers = ClusterWithEpoch(4);
  answers.members.mutable_members(1)->set_phase(v1::MEMBER_PHASE_STALE);
  answers.members.mutable_members(3)->set_phase(v1::MEMBER_PHASE_TRANSFERRING);
  answers.members.mutable_members(3)->set_role(v1::MEMBER_ROLE_JOINING);
  const Health health = Examine(answers);
  EXPECT_THAT(health.tasks, ElementsAre(HasSubstr("n2 is stale")));
  EXPECT_THAT(health.remarks, ElementsAre(HasSubstr("n4 is copying")));
}

TEST(HealthTest, TellsHowToAddWhoIsNoMember) {
  NodeAnswers answers = ClusterWithEpoch(2);
  answers.members.mutable_members(1)->set_role(v1::MEMBER_ROLE_OUTSIDE);
  answers.members.add_newcomers()->set_endpoint("d:1");
  EXPECT_THAT(Examine(answers).tasks, ElementsAre(HasSubstr("slipctl member add 127.0.0.1:7402"),
                                                  HasSubstr("slipctl member add d:1")));
  answers.members.clear_newcomers();
  answers.members.mutable_members(1)->set_reachable(false);
  Silence(1, "UNAVAILABLE: last error: x: Connection refused", answers);
  EXPECT_THAT(Examine(answers).tasks, IsEmpty());
  EXPECT_THAT(Examine(answers).remarks, ElementsAre(HasSubstr("--peers names 127.0.0.1:7402")));
}

TEST(HealthTest, ANodeThatWasRemovedIsNotWell) {
  NodeAnswers answers = ClusterWithEpoch(1);
  answers.status.mutable_epoch()->set_role(v1::MEMBER_ROLE_OUTSIDE);
  answers.status.mutable_replication()->set_quorum_problem("it was removed");
  const Health health = Examine(answers);
  EXPECT_THAT(health.summary, HasSubstr("is no member"));
  EXPECT_THAT(health.tasks, ElementsAre(HasSubstr("refuses clients")));
}

TEST(HealthTest, AHolderOfTheFloorIsSomethingToDoOnlyAfterTheGrace) {
  constexpr uint64_t kHourMs = 3'600'000;
  NodeAnswers answers = ClusterWithEpoch(3);
  v1::CollectionStatus& collection = *answers.status.mutable_collection();
  collection.add_holders()->set_name("n2");
  v1::CollectionStatus::Holder& away = *collection.add_holders();
  away.set_name("n3");
  away.set_away_ms(3 * kHourMs);
  EXPECT_THAT(Examine(answers).tasks, IsEmpty());
  EXPECT_THAT(Examine(answers).remarks, IsEmpty());
  collection.set_waiting_key_count(1204);
  collection.set_waiting_bytes(2048);
  collection.set_grace_ms(3 * kHourMs);
  const std::string fact =
      "1,204 deleted keys wait for n2, which is not ready, and for n3, last seen 3 h ago.";
  EXPECT_THAT(Examine(answers).tasks, IsEmpty());
  EXPECT_THAT(Examine(answers).remarks, ElementsAre(fact));
  collection.set_grace_ms(3 * kHourMs - 1);
  EXPECT_THAT(Examine(answers).tasks, IsEmpty()) << "no member is given up for a few bytes";
  collection.set_waiting_bytes(2 << 20);
  EXPECT_THAT(Examine(answers).tasks,
              ElementsAre(fact + " They take 2 MiB. Bring n3 back, or release them: slipctl "
                                 "member remove n3. A removal leaves behind the writes that only a "
                                 "removed member has."));
}

TEST(HealthTest, TellsTheNodesOwnConditionsOnceAndJudgesNoFigures) {
  NodeAnswers answers = ClusterWithEpoch(3);
  answers.status.set_disk_free_bytes(0);
  answers.status.mutable_epoch()->add_problems("told already");
  const auto add = [&answers](const char* member, const char* text, v1::Urgency urgency) {
    v1::Condition& condition = *answers.status.mutable_conditions()->add_items();
    condition.set_member(member);
    condition.set_text(text);
    condition.set_urgency(urgency);
  };
  add("", "told already", v1::URGENCY_TASK);
  add("", "a kind of a later version", v1::URGENCY_TASK);
  add("", "worth knowing", v1::URGENCY_REMARK);
  add("", "in the order of things", v1::URGENCY_UNSPECIFIED);
  add("n2", "among the epoch's sentences", v1::URGENCY_TASK);
  EXPECT_THAT(Examine(answers).tasks, ElementsAre("told already", "A kind of a later version."));
  EXPECT_THAT(Examine(answers).remarks, ElementsAre("Worth knowing."));
}

TEST(HealthTest, HasUnconfirmedWritesToDo) {
  NodeAnswers answers = ClusterWithEpoch(3);
  answers.status.mutable_collection()->set_unconfirmed_file("/data/aside");
  EXPECT_THAT(Examine(answers).tasks, ElementsAre(HasSubstr("slipctl import /data/aside")));
}

}  // namespace
}  // namespace slipstream::cli
