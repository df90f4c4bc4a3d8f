#include "node/demo/demo_shell.h"

#include <sstream>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/demo/demo_cluster.h"
#include "node/server.h"

namespace slipstream::node {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using ::testing::AllOf;
using ::testing::ContainsRegex;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

class DemoShellTest : public ::testing::Test {
 protected:
  static std::unique_ptr<DemoCluster> StartCluster() {
    SetUpGrpc();
    absl::StatusOr<std::unique_ptr<DemoCluster>> cluster = DemoCluster::Start();
    SLIP_CHECK_OK(cluster.status());
    return *std::move(cluster);
  }

  // Runs a line that must succeed; returns what it printed.
  std::string Run(absl::string_view line) {
    out_.str("");
    EXPECT_THAT(shell_.Run(line), IsOkAndHolds(DemoShell::Next::kGoOn)) << line;
    return out_.str();
  }

  std::unique_ptr<DemoCluster> cluster_ = StartCluster();
  std::ostringstream out_;
  DemoShell shell_{cluster_.get(), &out_, [] { return false; }};
};

TEST_F(DemoShellTest, ShowsHowCopiesPartAndAgreeAgain) {
  EXPECT_THAT(Run("write 100"), StartsWith("stored key1 to key100 in "));
  EXPECT_THAT(Run("root"), AllOf(ContainsRegex("n3  root ........…  100 keys\n"),
                                 EndsWith("all 3 copies agree\n")));
  EXPECT_THAT(Run("partition n1 | n2,n3"), StartsWith("n1 | n2,n3 do not reach each other"));
  Run("write 30");
  EXPECT_THAT(Run("root"), AllOf(ContainsRegex("n1  root ........…  110 keys\n"),
                                 ContainsRegex("n2  root ........…  120 keys\n"),
                                 EndsWith("the copies differ: type heal\n")));
  EXPECT_THAT(Run("heal"), ContainsRegex("^the copies agree after .* moved [1-9][0-9]* records\n"));
  EXPECT_THAT(Run("root"), AllOf(ContainsRegex("n1  root ........…  130 keys\n"),
                                 EndsWith("all 3 copies agree\n")));
}

TEST_F(DemoShellTest, AsksOneNodeOrAll) {
  EXPECT_EQ(Run("put color dark green"), "stored through n1\n");
  EXPECT_EQ(Run("get color"), "n1  dark green\nn2  dark green\nn3  dark green\n");
  Run("partition n3");
  EXPECT_EQ(Run("n3 put color red"), "stored through n3\n");
  EXPECT_EQ(Run("get color"), "n1  dark green\nn2  dark green\nn3  red\n");
  EXPECT_EQ(Run("n2 delete color"), "deleted through n2\n");
  EXPECT_EQ(Run("n1 get color"), "n1  (not there)\n");
}

TEST_F(DemoShellTest, TakesQuotesAroundAnArgumentAsAShellDoes) {
  Run("put 'my color' \"red --ttl\"");
  EXPECT_EQ(Run("n1 get \"my color\""), "n1  red --ttl\n");
  Run("put sum -5 - 3 -- so");
  EXPECT_EQ(Run("n1 get sum"), "n1  -5 - 3 -- so\n");
  Run("put none ''");
  EXPECT_EQ(Run("n1 get none"), "n1  \n");
}

TEST_F(DemoShellTest, StopsANodeAndStartsItWithItsData) {
  Run("write 9");
  EXPECT_EQ(Run("stop n2"), "n2 is stopped\n");
  EXPECT_THAT(shell_.Run("n2 get key1"), StatusIs(absl::StatusCode::kFailedPrecondition));
  Run("put color green");
  EXPECT_THAT(Run("root"),
              AllOf(HasSubstr("n2  stopped\n"), EndsWith("the 2 copies that are up agree\n")));
  EXPECT_EQ(Run("start n2"), "n2 is up again\n");
  Run("heal");
  EXPECT_EQ(Run("n2 get color"), "n2  green\n");
  EXPECT_EQ(Run("n2 get key1"), "n2  value 1\n");
}

TEST_F(DemoShellTest, SaysWhatWouldBeRight) {
  const struct {
    const char* line;
    const char* message;
  } cases[] = {
      {"wirte 10", "there is no command \"wirte\""},
      {"write", "write it as: write COUNT"},
      {"write many", "like: write 10000"},
      {"write 1000001", "from 1 to 1000000"},
      {"root n1", "write it as: root"},
      {"n1 root", "a node takes put, get and delete"},
      {"partition n1 n2 n3", "like: partition n1 | n2,n3"},
      {"partition n1 | n4", "\"n4\" is none of n1, n2, n3"},
      {"partition n1 | n1", "\"n1\" stands there twice"},
      {"stop n7", "n1, n2 or n3"},
      {"put color red --ttl 10s", "takes no flags, such as --ttl;"},
      {"put --level=all color red", "takes no flags, such as --level=all;"},
      {"n2 get color -o json", "takes no flags, such as -o;"},
      {"put color", "write it as: put KEY VALUE"},
      {"delete color size", "give one key"},
      {"get color size", "give one key"},
  };
  for (const auto& c : cases) {
    EXPECT_THAT(shell_.Run(c.line),
                StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr(c.message)))
        << c.line;
  }
}

TEST_F(DemoShellTest, GreetsAndHelpsWithin80Columns) {
  shell_.Greet();
  Run("");
  Run("# a comment");
  std::istringstream text(out_.str() + Run("help"));
  EXPECT_THAT(text.str(), AllOf(HasSubstr("partition n1 | n2,n3"), Not(HasSubstr("\t"))));
  for (std::string line; std::getline(text, line);) EXPECT_LE(line.size(), 80u) << line;
}

TEST_F(DemoShellTest, LeavesWhenAskedTo) {
  EXPECT_THAT(shell_.Run(" quit "), IsOkAndHolds(DemoShell::Next::kLeave));
}

TEST_F(DemoShellTest, HasAnEdgeWorkWhileItIsCutOff) {
  EXPECT_THAT(shell_.Run("cut edge"),
              StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("add edge")));
  Run("put config/color blue");
  Run("add edge");
  Run("cut edge");
  Run("put config/color green");
  Run("edge put shop/1 tea");
  EXPECT_EQ(Run("edge get config/color"), "edge  blue\n");
  EXPECT_EQ(Run("n1 get shop/1"), "n1  (not there)\n");
  Run("heal");
  EXPECT_THAT(Run("root"), HasSubstr("the edge agrees on shop/"));
  EXPECT_EQ(Run("edge get config/color"), "edge  green\n");
  EXPECT_EQ(Run("n1 get shop/1"), "n1  tea\n");
}

}  // namespace
}  // namespace slipstream::node
