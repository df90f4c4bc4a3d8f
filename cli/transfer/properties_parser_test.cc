#include "cli/transfer/properties_parser.h"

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
  return ReadText(text, {.dialect = {.format = ImportFormat::kProperties}});
}

TEST(PropertiesParserTest, EndsTheKeyAtASignOrABlank) {
  EXPECT_THAT(
      Parse("# x\\\n ! y\na=1\n b : 2 \nc 3\nd\ne = = 5\nf\\ \\:\\=g=\"6\" # 7\n"),
      IsOkAndHolds(Pairs{
          {"a", "1"}, {"b", "2 "}, {"c", "3"}, {"d", ""}, {"e", "= 5"}, {"f :=g", "\"6\" # 7"}}));
}

TEST(PropertiesParserTest, JoinsLinesBehindAnOddNumberOfBackslashes) {
  EXPECT_THAT(Parse("a=1, \\\r\n   # 2\r\nb=\\\\\nc=3\\\n\nd=\\u00\\\n e4\\"),
              IsOkAndHolds(Pairs{{"a", "1, # 2"}, {"b", "\\"}, {"c", "3"}, {"d", "ä"}}));
}

TEST(PropertiesParserTest, ReadsEscapes) {
  EXPECT_THAT(Parse(R"(a=\t\n\r\f\q\\u\u20AC\ud83d\ude00)"),
              IsOkAndHolds(Pairs{{"a", "\t\n\r\fq\\u€😀"}}));
  EXPECT_THAT(Parse(R"(a=C:\users)"), Refuses("without four hexadecimal digits"));
  EXPECT_THAT(Parse(R"(a=\ud83d)"), Refuses("is not UTF-16"));
  EXPECT_THAT(Parse("a=1\n# b\rc=2\n"), Refuses("line 2 has a CR"));
}

TEST(PropertiesParserTest, ReadsLatin1WhereItIsNotUtf8AndSaysSo) {
  PropertiesParser parser(PropertiesParser::Text::kUtf8OrLatin1);
  EXPECT_THAT(testing::ParseText(parser, "a=ü\n"), IsOkAndHolds(Pairs{{"a", "ü"}}));
  EXPECT_EQ(parser.Remark(), "");
  EXPECT_THAT(testing::ParseText(parser, "a=\xfc\n"), IsOkAndHolds(Pairs{{"a", "ü"}}));
  EXPECT_THAT(parser.Remark(), HasSubstr("1 line is not UTF-8"));
}

TEST(PropertiesParserTest, LeavesOutTheByteOrderMarksOfJoinedFiles) {
  EXPECT_THAT(Parse("a=1\n\ufeffb=2\n\ufeff# c\n"), IsOkAndHolds(Pairs{{"a", "1"}, {"b", "2"}}));
}

}  // namespace

}  // namespace slipstream::cli
