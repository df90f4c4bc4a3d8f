#include "node/daemon/config_sources.h"

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

auto Says(const std::string& name, const std::string& value, int line = 0) {
  return AllOf(Field("name", &Setting::name, name), Field("value", &Setting::value, value),
               Field("line", &Setting::line, line));
}

void ExpectFault(const std::string& text, const std::string& message) {
  EXPECT_THAT(ParseConfigFile(text, "a.toml"),
              StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr(message)))
      << text;
}

TEST(EnvironmentTest, AVariableIsNamedAfterItsOption) {
  EXPECT_EQ(VariableOf("data-dir"), "SLIPSTREAM_DATA_DIR");
  EXPECT_THAT(SettingsOfEnvironment({"HOME=/root", "SLIPSTREAM_DATA_DIR=/a=b", "SLIPSTREAM_X="}),
              ElementsAre(Says("data-dir", "/a=b")));
}

TEST(EnvironmentTest, LeavesOutWhatKubernetesTellsOfServices) {
  EXPECT_THAT(
      SettingsOfEnvironment(
          {"SLIPSTREAM_SERVICE_HOST=10.96.0.7", "SLIPSTREAM_SERVICE_PORT=7400",
           "SLIPSTREAM_SERVICE_PORT_GRPC=7400", "SLIPSTREAM_PORT=tcp://10.96.0.7:7400",
           "SLIPSTREAM_PORT_7400_TCP=tcp://10.96.0.7:7400", "SLIPSTREAM_PORT_7400_TCP_PROTO=tcp",
           "SLIPSTREAM_PORT_7400_TCP_PORT=7400", "SLIPSTREAM_PORT_7400_TCP_ADDR=10.96.0.7",
           "SLIPSTREAM_ADMIN_SERVICE_HOST=10.96.0.8", "SLIPSTREAM_ADMIN_PORT=udp://10.96.0.8:1"}),
      IsEmpty());
}

TEST(ConfigFileTest, ReturnsSettingsByTheLine) {
  EXPECT_THAT(ParseConfigFile("# all\n"
                              "sync = 'none'\n"
                              "peers = [\n  \"a:1\",  # one\n  \"b:2\",\n]\n"
                              "data_dir = \"/d\"\n"
                              "memory-limit = 1_000\n"
                              "key-index = true\n",
                              "a.toml"),
              IsOkAndHolds(ElementsAre(Says("sync", "none", 2), Says("peers", "a:1,b:2", 3),
                                       Says("data-dir", "/d", 7), Says("memory-limit", "1000", 8),
                                       Says("key-index", "on", 9))));
}

TEST(ConfigFileTest, ReadsFilesAsPeopleSaveThem) {
  for (const char* text : {"a = 1\nb = 'x'\n", "a = 1\r\nb = 'x'\r\n", "a = 1\nb = 'x'",
                           "\xef\xbb\xbf"
                           "a = 1\nb = 'x'\n"}) {
    EXPECT_THAT(ParseConfigFile(text, "a.toml"),
                IsOkAndHolds(ElementsAre(Says("a", "1", 1), Says("b", "x", 2))))
        << text;
  }
  EXPECT_THAT(ParseConfigFile("", "a.toml"), IsOkAndHolds(IsEmpty()));
}

TEST(ConfigFileTest, NamesTheEncodingThatItDoesNotRead) {
  ExpectFault(std::string("\xff\xfe"
                          "a\0=\0",
                          6),
              "a.toml:1: is in UTF-16; save it as UTF-8");
  ExpectFault(std::string("\xfe\xff\0a", 4), "is in UTF-16");
  ExpectFault(std::string("a\0=\0", 4), "is in UTF-16");
  ExpectFault("a = 1\n# caf\xe9\n", "a.toml:2: is not in UTF-8");
}

TEST(ConfigFileTest, SaysWhatIsWrongWithALine) {
  for (const char* value :
       {"127.0.0.1:7400", "64MiB", "n1", "/srv/a", "[a:1, b:1]", "\xe2\x80\x9cn1\xe2\x80\x9d"}) {
    const std::string line = std::string("listen = ") + value + "\n";
    ExpectFault("a = 1\n" + line, "a.toml:2: listen: text needs straight quotes around it");
    EXPECT_THAT(std::string(ParseConfigFile(line, "a.toml").status().message()),
                Not(HasSubstr(value)))
        << "it may be a secret";
  }
  ExpectFault("listen: 'a:1'\n", "a.toml:1: not understood (");
  ExpectFault("[server]\nlisten = 'a:1'\n", "a.toml:1: server: sections are not supported");
  ExpectFault("a = 2020-01-01\nb = [[1]]\n",
              "a.toml:1: a: must be text, a number, true, false or a list\na.toml:2: b: must be");
  ExpectFault("b = 1\nb = 2\n", "a.toml:2: b: is in the file twice");
  ExpectFault("data-dir = 'a'\nb = 1\ndata_dir = 'b'\n", "a.toml:3: data-dir: is also in line 1");
}

std::string Repeated(const std::string& text, size_t count) {
  return absl::StrJoin(std::vector<std::string>(count, text), "");
}

TEST(ConfigFileTest, RefusesWhatNestsTooDeeply) {
  constexpr size_t kDepth = 100'000;
  const std::string key = Repeated("a.", kDepth) + "a";
  for (const std::string& line :
       {key + " = 1", Repeated("'a' . \"#\".", kDepth) + "a = 1", "[" + key + "]",
        "[[" + key + "]]", "a = {" + key + " = 1}", "a = " + Repeated("[", kDepth),
        "a = " + Repeated("{a = ", kDepth), "a = {b = '''x'''', " + key + " = 1}",
        "a = {b = 'x\\', " + key + " = 1}", "a = {b = \"\\\"\", " + key + " = 1}"}) {
    EXPECT_THAT(ParseConfigFile("b = 1  # it's one\n" + line, "a.toml"),
                StatusIs(absl::StatusCode::kInvalidArgument,
                         HasSubstr("a.toml:2: nests more than 16 levels deep")))
        << line.substr(0, 20);
  }
  ExpectFault(Repeated("a.", 16) + "a = 1", "nests more than 16");
  ExpectFault(Repeated("a.", 15) + "a = 1", "sections are not supported; all keys");
  ExpectFault("a = " + Repeated("[", 17) + Repeated("]", 17), "nests more than 16");
  ExpectFault("a = " + Repeated("[", 16) + Repeated("]", 16), "must be text");
}

TEST(ConfigFileTest, TextsAndCommentsDoNotNest) {
  const std::string text = Repeated(".[{", 100);
  for (const char* quote : {"'", "\"", "'''", "\"\"\""}) {
    EXPECT_THAT(ParseConfigFile(absl::StrCat("# ", text, "\na = ", quote, text, quote), "a.toml"),
                IsOkAndHolds(ElementsAre(Says("a", text, 2))));
  }
}

TEST(ConfigFileTest, TellsWhyAFileCannotBeRead) {
  EXPECT_THAT(ReadConfigFile("/nowhere/a.toml"),
              StatusIs(absl::StatusCode::kNotFound,
                       "/nowhere/a.toml: cannot be read: No such file or directory"));
  EXPECT_THAT(ReadConfigFile("/"),
              StatusIs(absl::StatusCode::kFailedPrecondition, "/: cannot be read: Is a directory"));
  EXPECT_THAT(ReadConfigFile("/dev/zero"),
              StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("longer than 1 MiB")));
}

}  // namespace
}  // namespace slipstream::node
