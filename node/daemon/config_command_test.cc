#include "node/daemon/config_command.h"

#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/daemon/daemon_flags.h"

namespace slipstream::node {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

// Writes a configuration file and returns the flag that names it.
std::string Config(const std::string& text) {
  const std::string path = absl::StrCat(::testing::TempDir(), "slipstreamd.toml");
  std::ofstream(path) << text;
  return absl::StrCat("--config=", path);
}

TEST(ConfigCommandTest, TheDefaultFileChangesNothing) {
  ASSERT_OK_AND_ASSIGN(const std::string text, RunConfigCommand({"print-default"}, {}));
  ASSERT_OK_AND_ASSIGN(const std::string in_force, RunConfigCommand({"check"}, {}));
  EXPECT_THAT(RunConfigCommand({"check", Config(text)}, {}), IsOkAndHolds(in_force));
}

TEST(ConfigCommandTest, ShowsNoPasswordOfAProxy) {
  EXPECT_THAT(
      RunConfigCommand(
          {"check", "--hub=n1:7400", "--upload=a/", "--hub-proxy=http://u:sesame@p:3128"}, {}),
      IsOkAndHolds(AllOf(HasSubstr("@p:3128"), Not(HasSubstr("sesame")))));
}

TEST(ConfigCommandTest, EachKeyOfTheDefaultFileHoldsTheDefault) {
  ASSERT_OK_AND_ASSIGN(std::string text, RunConfigCommand({"print-default"}, {}));
  size_t key_count = 0;
  for (const DescribedSetting& described : DefaultSettings()) {
    const std::string key = absl::StrCat("\n", described.setting.name, " = ");
    key_count += absl::StrReplaceAll({{absl::StrCat("\n#", key.substr(1)), key}}, &text);
  }
  EXPECT_EQ(key_count, DefaultSettings().size());
  ASSERT_OK_AND_ASSIGN(const ParsedFlags defaults, ParseDaemonFlags({}));
  ASSERT_OK_AND_ASSIGN(const ParsedFlags parsed, ParseDaemonFlags({Config(text)}));
  ASSERT_EQ(parsed.settings.size(), defaults.settings.size());
  for (size_t i = 0; i < defaults.settings.size(); ++i) {
    EXPECT_EQ(parsed.settings[i].setting.value, defaults.settings[i].setting.value);
    EXPECT_THAT(parsed.settings[i].setting.origin, HasSubstr("slipstreamd.toml"))
        << parsed.settings[i].setting.name;
  }
}

TEST(ConfigCommandTest, TheManualHasTheDefaultFile) {
  std::stringstream manual;
  manual << std::ifstream("docs/configuration.md").rdbuf();
  ASSERT_OK_AND_ASSIGN(const std::string text, RunConfigCommand({"print-default"}, {}));
  EXPECT_THAT(manual.str(), HasSubstr(absl::StrCat("```toml\n", text, "```\n")))
      << "put what `slipstreamd config print-default` prints into docs/configuration.md";
}

TEST(ConfigCommandTest, SaysWhatIsInForceAndWhoSaysSo) {
  const std::string config = Config("\npeers = ['a:1', 'b:1']\n");
  const std::string path = config.substr(std::string("--config=").size());
  ASSERT_OK_AND_ASSIGN(
      const std::string text,
      RunConfigCommand({"check", config, "--memory-limit=1GB", "--node-name=\"n\""},
                       {"SLIPSTREAM_DATA_DIR=/d", "SLIPSTREAM_TOKEN=secret"}));
  EXPECT_THAT(text, HasSubstr("# SLIPSTREAM_TOKEN: there is no such option"));
  EXPECT_THAT(text, Not(HasSubstr("secret")));
  for (const std::string& line :
       {std::string("\nlisten = \"127.0.0.1:7400\" +# default\n"),
        std::string("\ndata-dir = \"/d\" +# SLIPSTREAM_DATA_DIR\n"),
        absl::StrCat("\npeers = \\[\"a:1\", \"b:1\"\\] +# ", path, ":2\n"),
        std::string("\nnode-name = \"\\\\\"n\\\\\"\" +# --node-name\n"),
        std::string("\nvalue-cache = \"256MiB\" +# default\n"),
        std::string("\naccept-data-loss = false +# default\n")}) {
    EXPECT_THAT(text, ::testing::ContainsRegex(line));
  }
  EXPECT_OK(ParseDaemonFlags({Config(text)})) << "it is a configuration file, too";
}

TEST(ConfigCommandTest, SaysWhatIsWrong) {
  EXPECT_THAT(RunConfigCommand({"check", Config("peer = 1\nsync = 'often'\n")}, {}),
              StatusIs(absl::StatusCode::kInvalidArgument,
                       AllOf(HasSubstr(":1: peer: there is no such option; did you mean peers?\n"),
                             HasSubstr(":2: sync: \"often\" must be always"))));
  EXPECT_THAT(RunConfigCommand({"chek"}, {}),
              StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("did you mean check?")));
  for (const std::vector<std::string>& arguments :
       {std::vector<std::string>{}, std::vector<std::string>{"print-default", "x"}}) {
    EXPECT_THAT(RunConfigCommand(arguments, {}),
                StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("config print-default")));
  }
  EXPECT_THAT(RunConfigCommand({"--help"}, {}), IsOkAndHolds(HasSubstr("config check")));
}

}  // namespace
}  // namespace slipstream::node
