#include "cli/transfer/csv_parser.h"

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/testing/status_matchers.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/testing/read_text.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using base::testing::IsOkAndHolds;
using ::testing::ElementsAre;
using ::testing::Pair;
using testing::Refuses;

absl::StatusOr<testing::Pairs> Parse(absl::string_view text, char separator = ',',
                                     ImportMode mode = ImportMode::kPut) {
  CsvParser parser(separator, mode);
  return testing::ParseText(parser, text);
}

TEST(CsvParserTest, ReadsColumnsWithAndWithoutQuotes) {
  EXPECT_THAT(Parse("a,1\n\"b\",\"2\"\nc,\nd,\"\"\n e , 5 "),
              IsOkAndHolds(ElementsAre(Pair("a", "1"), Pair("b", "2"), Pair("c", ""), Pair("d", ""),
                                       Pair(" e ", " 5 "))));
  EXPECT_THAT(Parse("a;1,5\r\n", ';'), IsOkAndHolds(ElementsAre(Pair("a", "1,5"))));
  EXPECT_THAT(Parse("a\t1,5\r\n", '\t'), IsOkAndHolds(ElementsAre(Pair("a", "1,5"))));
}

TEST(CsvParserTest, ReadsSeparatorsQuotesAndLineBreaksWithinQuotes) {
  EXPECT_THAT(Parse("\"a,b\",\"say \"\"hi\"\"\"\r\n"
                    "c,\"line 1\r\n\r\nline 3\n\"\r\n"
                    "\"\"\"\",\"\"\"\"\"\"\n"),
              IsOkAndHolds(ElementsAre(Pair("a,b", "say \"hi\""),
                                       Pair("c", "line 1\r\n\r\nline 3\n"), Pair("\"", "\"\""))));
}

TEST(CsvParserTest, LeavesOutTheHeadingAndEmptyRows) {
  EXPECT_THAT(Parse("sep=;\r\n\r\nKey;\"Value\"\r\n;\r\na;1\r\n;;;\r\nkey;value\r\n", ';'),
              IsOkAndHolds(ElementsAre(Pair("a", "1"), Pair("key", "value"))));
}

TEST(CsvParserTest, FindsTheColumnsThatTheHeadingNames) {
  EXPECT_THAT(Parse("Value,id,KEY ,\n1,7,a,\n2,,b\n"),
              IsOkAndHolds(ElementsAre(Pair("a", "1"), Pair("b", "2"))));
  EXPECT_THAT(Parse("key,value,id\na,1,7,x\n"), Refuses("has 4 columns, not 3"));
  EXPECT_THAT(Parse("id,key,value\n7,a\n"), Refuses("has no \",\" between key and value"));
  EXPECT_THAT(Parse("key,value,encoding\na,MQ==,base64\n"),
              Refuses("has the encoding \"base64\", which only JSON Lines can have"));
  EXPECT_THAT(Parse("key,value,expires_at_ms\na,1,5\n"),
              Refuses("names a column \"expires_at_ms\", which only JSON Lines can have"));
}

TEST(CsvParserTest, DropsAnApostropheOnlyWhereTheRowSaysSo) {
  EXPECT_THAT(Parse("key,value,encoding\n''a,'=1,apostrophe\n'b,'=2,\nc,'=3\n"),
              IsOkAndHolds(ElementsAre(Pair("'a", "=1"), Pair("'b", "'=2"), Pair("c", "'=3"))));
  EXPECT_THAT(Parse("key,value\na,'=1\n"), IsOkAndHolds(ElementsAre(Pair("a", "'=1"))));
}

TEST(CsvParserTest, SkipsSpacesBehindSeparatorsIfTheHeadingHasThem) {
  EXPECT_THAT(Parse("key, value\na, 1 2\nb, \"3, 4\"\nc,\n"),
              IsOkAndHolds(ElementsAre(Pair("a", "1 2"), Pair("b", "3, 4"), Pair("c", ""))));
}

TEST(CsvParserTest, RefusesAHeadingBelowATitle) {
  EXPECT_THAT(Parse("My keys,\n,\nkey,value\na,1\n"), Refuses("--from-line=3"));
}

TEST(CsvParserTest, LeavesOutColumnsThatAreEmpty) {
  EXPECT_THAT(Parse("a,1,,\n"), IsOkAndHolds(ElementsAre(Pair("a", "1"))));
  EXPECT_THAT(Parse("a,1,,x\n"), Refuses("has 4 columns"));
}

TEST(CsvParserTest, RefusesRowsThatAreNone) {
  EXPECT_THAT(Parse("a\n"), Refuses("has no \",\" between key and value: \"a\""));
  EXPECT_THAT(Parse("a,5\" pipe\nb,6\" pipe\n"), Refuses("has a quote within \"5\" pipe\""));
  EXPECT_THAT(Parse("a, \"1\"\n"), Refuses("has a quote within"));
  EXPECT_THAT(Parse("\"a\" ,1\n"), Refuses("has text between a closing quote and the next \",\""));
}

TEST(CsvParserTest, GoesOnBehindAWrongRow) {
  CsvParser parser(',', ImportMode::kPut);
  EXPECT_THAT(testing::ParseText(parser, "a,5\" pipe\n"), Refuses("quote"));
  EXPECT_THAT(testing::ParseText(parser, "b,\"2\n3\"\n"),
              IsOkAndHolds(ElementsAre(Pair("b", "2\n3"))));
}

TEST(CsvParserTest, TakesTheFirstColumnToDelete) {
  EXPECT_THAT(Parse("key,value\na\n\"b\nc\",1\n", ',', ImportMode::kDelete),
              IsOkAndHolds(ElementsAre(Pair("a", ""), Pair("b\nc", ""))));
}

TEST(CsvParserTest, KeepsAKeyOfBlanksInQuotes) {
  EXPECT_THAT(Parse("key,value\n\" \",\"\"\n\"\n\",\" \"\n\"\",\"\"\n , \n"),
              IsOkAndHolds(ElementsAre(Pair(" ", ""), Pair("\n", " "))));
}

TEST(CsvParserTest, HoldsARowAgainstTheLimitOfColumns) {
  const std::string widest = "a,1" + std::string(65'536 - 2, ',');
  EXPECT_THAT(Parse(widest), IsOkAndHolds(ElementsAre(Pair("a", "1"))));
  EXPECT_THAT(Parse(widest + ",").status(), Refuses("has more than 65,536 columns"));
}

}  // namespace
}  // namespace slipstream::cli
