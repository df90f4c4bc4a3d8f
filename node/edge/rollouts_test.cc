#include "node/edge/rollouts.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/edge/mirror_status.h"

namespace slipstream::node {
namespace {

using ::testing::ElementsAre;

v1::FolderHost HostWith(const std::string& version, const std::string& prefix = "c/app/") {
  v1::FolderHost host;
  host.set_name("direct");
  host.mutable_report()->set_prefix(prefix);
  host.mutable_report()->set_version(version);
  return host;
}

v1::EdgeStatus EdgeWith(const std::string& name, const std::vector<v1::FolderHost>& hosts) {
  v1::EdgeStatus edge;
  edge.set_name(name);
  edge.set_connected(true);
  edge.mutable_report()->add_mirrors()->set_prefix("c/");
  AddFolders(hosts, *edge.mutable_report());
  return edge;
}

// The present version is "new".
std::vector<std::string> StatesOf(const std::vector<v1::FolderHost>& direct,
                                  const std::vector<v1::EdgeStatus>& edges) {
  const v1::ListRolloutsResponse listed =
      JudgeRollouts("c/app/", direct, edges, [](const std::string&) {
        return absl::StatusOr<PresentVersion>(PresentVersion{.id = "new"});
      }).value();
  std::vector<std::string> states;
  for (const v1::FolderHost& host : listed.rollouts(0).hosts())
    states.push_back(absl::StrCat(host.name(), " ", HostStateName(host.state())));
  return states;
}

TEST(RolloutsTest, HoldsEachReportAgainstThePresentVersion) {
  v1::FolderHost refusing = HostWith("new");
  refusing.mutable_report()->set_refused_version("new");
  v1::FolderHost refused_before = HostWith("old");
  refused_before.mutable_report()->set_refused_version("earlier");
  v1::FolderHost silent = HostWith("old");
  silent.set_state(v1::HOST_STATE_SILENT);
  v1::EdgeStatus away = EdgeWith("e", {HostWith("old")});
  away.set_connected(false);
  EXPECT_THAT(StatesOf({}, {EdgeWith("a", {HostWith("new")}), EdgeWith("b", {refusing}),
                            EdgeWith("c", {refused_before}), EdgeWith("d", {silent}), away}),
              ElementsAre("a runs", "b refuses", "c behind", "d silent", "e away"));
}

TEST(RolloutsTest, BelievesNoOldReportOfThePresentVersion) {
  v1::FolderHost silent = HostWith("new");
  silent.set_state(v1::HOST_STATE_SILENT);
  v1::EdgeStatus away = EdgeWith("edge", {HostWith("new")});
  away.set_connected(false);
  EXPECT_THAT(StatesOf({silent}, {away}), ElementsAre("direct silent", "edge away"));
}

TEST(RolloutsTest, NamesAnEdgeThatMayHideAHost) {
  v1::EdgeStatus unrelated = EdgeWith("b", {});
  unrelated.mutable_report()->mutable_mirrors(0)->set_prefix("other/");
  v1::EdgeStatus ungranted = unrelated;
  ungranted.set_name("c");
  ungranted.mutable_report()->add_ungranted_prefixes("c/");
  v1::EdgeStatus old = EdgeWith("d", {});
  old.clear_report();
  EXPECT_THAT(
      StatesOf({}, {EdgeWith("a", {HostWith("new", "c/other/")}), unrelated, ungranted, old}),
      ElementsAre("a unreported", "c unreported", "d unreported"));
}

TEST(RolloutsTest, TakesASyncThatHasRunOnceAtAMemberForAway) {
  v1::FolderHost once = HostWith("old");
  once.set_state(v1::HOST_STATE_SILENT);
  once.mutable_report()->set_is_last(true);
  EXPECT_THAT(StatesOf({once}, {EdgeWith("edge", {once})}),
              ElementsAre("direct away", "edge silent"));
  EXPECT_THAT(StatesOf({}, {EdgeWith("edge", {once, HostWith("new")})}),
              testing::UnorderedElementsAre("edge away", "edge runs"));
}

TEST(RolloutsTest, ACheckInKeepsItsBoundAndSaysWhenFoldersAreLeftOut) {
  v1::FolderHost host = HostWith("new");
  host.mutable_report()->set_output(std::string(3000, 'x'));
  const v1::EdgeStatus some = EdgeWith("a", std::vector(10, host));
  EXPECT_LE(some.report().ByteSizeLong(), kEdgeReportBytesMax);
  EXPECT_THAT(StatesOf({}, {some}),
              testing::ElementsAreArray(std::vector<std::string>(10, "a runs")));
  const v1::EdgeStatus many = EdgeWith("a", std::vector(1000, host));
  EXPECT_LE(many.report().ByteSizeLong(), kEdgeReportBytesMax);
  EXPECT_THAT(StatesOf({}, {many}), testing::Contains("a unreported"));
}

}  // namespace
}  // namespace slipstream::node
