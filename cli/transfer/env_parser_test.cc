#include "cli/transfer/env_parser.h"

#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/testing/status_matchers.h"
#include "cli/transfer/testing/read_text.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using base::testing::IsOkAndHolds;
using ::testing::HasSubstr;
using testing::Pairs;
using testing::ReadText;
using testing::Refuses;

absl::StatusOr<Pairs> Parse(absl::string_view text) {
  return ReadText(text, {.dialect = {.format = ImportFormat::kEnv}});
}

TEST(EnvParserTest, ReadsValuesWithoutQuotes) {
  EXPECT_THAT(Parse("# a\n\n export  A = 1 2 # b\nB=#fff\nC= # c\nD=$A=\\n\nexport=it's"),
              IsOkAndHolds(Pairs{
                  {"A", "1 2"}, {"B", "#fff"}, {"C", ""}, {"D", "$A=\\n"}, {"export", "it's"}}));
}

TEST(EnvParserTest, KnowsEscapesOnlyInDoubleQuotes) {
  EXPECT_THAT(Parse(R"(A=" \n\"\\\$\q # ${B}" # c
B='\n"\')"),
              IsOkAndHolds(Pairs{{"A", " \n\"\\$\\q # ${B}"}, {"B", "\\n\"\\"}}));
}

TEST(EnvParserTest, ReadsAValueOfSeveralLines) {
  EXPECT_THAT(Parse("A=\"1 \r\n\r\n# 2\r\nB=3\"\r\nC='\n'"),
              IsOkAndHolds(Pairs{{"A", "1 \n\n# 2\nB=3"}, {"C", "\n"}}));
}

TEST(EnvParserTest, TakesBackticksForQuotes) {
  EXPECT_THAT(Parse("A=`shop #7` # c\nB=`\"it's\"\\n\nC=3`\nD=a`b`\n"),
              IsOkAndHolds(Pairs{{"A", "shop #7"}, {"B", "\"it's\"\\n\nC=3"}, {"D", "a`b`"}}));
}

TEST(EnvParserTest, NamesOtherLanguages) {
  const std::pair<const char*, const char*> cases[] = {
      {"A=\"\"\"\nx\n\"\"\"\n", "triple quotes"},
      {"A='''x'''\n", "triple quotes"},
      {"A=$'x\\ny'\n", "of bash"},
      {"A+=x\n", "of make"},
      {"A?=x\n", "of make"},
      {";A=1\n", "a comment"},
      {"//A=1\n", "a comment"},
      {"$env:A=\"x\"\n", "PowerShell"},
      {"A=1; export A;\n", "several commands"},
  };
  for (const auto& [text, name] : cases) EXPECT_THAT(Parse(text), Refuses(name)) << text;
  EXPECT_THAT(Parse("A=$'x\nB='1; export A'\n"),
              IsOkAndHolds(Pairs{{"A", "$'x"}, {"B", "1; export A"}}));
}

std::string RemarkOn(absl::string_view text) {
  EnvParser parser;
  EXPECT_OK(testing::ParseText(parser, text));
  return parser.Remark();
}

TEST(EnvParserTest, SaysWhatOtherProgramsReadDifferently) {
  const std::pair<const char*, const char*> cases[] = {
      {"A=`date`", "backticks"},          {"A=${B}/x", "expand"},
      {"A=\"$(date)\"", "expand"},        {"A=-Dx=1 \\\n-Dy=2", "backslash"},
      {"A=x\\ y", "backslash"},           {"A=\"\\`\"", "backslash"},
      {"A=\u201cx\u201d", "typographic"}, {"export A=1 B=2", "a space"},
      {"export A=1;", "a space"},
  };
  for (const auto& [text, word] : cases) EXPECT_THAT(RemarkOn(text), HasSubstr(word)) << text;
  EXPECT_EQ(RemarkOn("A='${B}'\nB=\"\\${C}\"\nC=pa$s\nD=C:\\temp # ${E}\n"), "");
}

TEST(EnvParserTest, SaysWhatIsWrong) {
  EXPECT_THAT(Parse("A=1\nB\n"), Refuses("line 2 is not NAME=VALUE"));
  EXPECT_THAT(Parse("set A=1\n"), Refuses("line 1 is not NAME=VALUE"));
  EXPECT_THAT(Parse("A=$'x #y'\n"), Refuses("line 1 has the quotes $'...' of bash"));
  EXPECT_THAT(Parse("A='it''s'\n"), Refuses("line 1 has text after its closing quote"));
  EXPECT_THAT(Parse("A=1\nB=\"2\nC=3\n"), Refuses("line 2 opens a quote that is not closed"));
  EXPECT_THAT(Parse("A=\xe4\n"), Refuses("line 1 is not UTF-8"));
}

TEST(EnvParserTest, LeavesOutTheByteOrderMarksOfJoinedFiles) {
  EXPECT_THAT(Parse("A=1\n\ufeffB=2\n\ufeff# c\n"), IsOkAndHolds(Pairs{{"A", "1"}, {"B", "2"}}));
}

TEST(EnvParserTest, RefusesACrThatWouldHideALine) {
  EXPECT_THAT(Parse("A=1\nB=2\rC=3\n"), Refuses("line 2 has a CR"));
  EXPECT_THAT(Parse("# 5\" disk\rA=1\r"), Refuses("line 1 has a CR"));
  EXPECT_THAT(Parse("A=1\r\r\n"), IsOkAndHolds(Pairs{{"A", "1"}}));
}

}  // namespace

}  // namespace slipstream::cli
