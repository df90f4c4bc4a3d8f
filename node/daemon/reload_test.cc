#include "node/daemon/reload.h"

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/testing/test_server.h"

namespace slipstream::node {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAreArray;

auto Event(LogLevel level, const std::string& name, const std::string& message) {
  return AllOf(Field("level", &StateEvent::level, level), Field("name", &StateEvent::name, name),
               Field("message", &StateEvent::message, HasSubstr(message)));
}

// A node whose one live part takes up the log's format.
class ReloadTest : public ::testing::Test {
 protected:
  std::vector<StateEvent> Read(const std::vector<std::string>& arguments) {
    return reload_.TakeUp(ParseDaemonFlags(arguments));
  }

  std::vector<LogFormat> taken_up_;
  Reload reload_{
      {{.options = {"log-format"},
        .take_up =
            [this](const DaemonOptions& wanted) { taken_up_.push_back(wanted.log_format); }}},
      ParseDaemonFlags({}).value().settings};
};

TEST_F(ReloadTest, TakesUpWhatItCanAndNamesTheRest) {
  EXPECT_THAT(Read({"--log-format=json", "--sync=none", "--data-dir=/d"}),
              ElementsAre(Event(LogLevel::kInfo, "config_read", "log-format is json"),
                          Event(LogLevel::kWarning, "restart_needed", "data-dir, sync; restart")));
  EXPECT_THAT(taken_up_, ElementsAre(LogFormat::kJson));
}

TEST_F(ReloadTest, NamesWhatNeedsARestartUntilItIsInForce) {
  EXPECT_THAT(Read({"--log-format=json", "--sync=none"}), ::testing::SizeIs(2));
  EXPECT_THAT(Read({"--log-format=json", "--sync=none"}),
              ElementsAre(Event(LogLevel::kInfo, "config_read", "nothing new"),
                          Event(LogLevel::kWarning, "restart_needed", "sync")));
  EXPECT_THAT(Read({"--log-format=json"}),
              ElementsAre(Event(LogLevel::kInfo, "config_read", "nothing new")));
}

TEST_F(ReloadTest, AWrongConfigurationChangesNothing) {
  EXPECT_THAT(Read({"--log-format=json", "--sync=often", "--scrub-rate=fast"}),
              ElementsAre(Event(LogLevel::kError, "config_refused", "--sync: \"often\""),
                          Event(LogLevel::kError, "config_refused", "--scrub-rate: \"fast\"")));
  EXPECT_THAT(taken_up_, IsEmpty());
}

TEST(LivePartsTest, TheHelpSaysWhichOptionsTheyTakeUp) {
  TestServer server;
  Log log(LogFormat::kText, "n1");
  std::vector<std::string> live;
  for (const LivePart& part : LivePartsOf(server.server(), log)) {
    live.insert(live.end(), part.options.begin(), part.options.end());
  }
  std::vector<std::string> described;
  for (const DescribedSetting& option : DefaultSettings()) {
    if (absl::StrContains(option.help, "SIGHUP reloads it")) {
      described.push_back(option.setting.name);
    }
  }
  EXPECT_THAT(live, UnorderedElementsAreArray(described));
}

}  // namespace
}  // namespace slipstream::node
