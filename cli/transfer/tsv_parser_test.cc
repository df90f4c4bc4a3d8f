#include "cli/transfer/tsv_parser.h"

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "base/testing/status_matchers.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/testing/read_text.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::Pair;
using testing::Refuses;

absl::StatusOr<testing::Pairs> Parse(absl::string_view text, const TsvOptions& options = {}) {
  TsvParser parser(options);
  return testing::ParseText(parser, text);
}

TEST(TsvParserTest, TakesBytesAsTheyAre) {
  EXPECT_THAT(Parse("a\t1\n\\n \t b \n\xff\t\n{\"x\":1}\t\"bob\"\nlast\tno newline"),
              IsOkAndHolds(ElementsAre(Pair("a", "1"), Pair("\\n ", " b "), Pair("\xff", ""),
                                       Pair("{\"x\":1}", "\"bob\""), Pair("last", "no newline"))));
}

TEST(TsvParserTest, LeavesOutEmptyLinesAndRows) {
  EXPECT_THAT(Parse("\na\t1\n\n\t\n  \n\r\nb\t2\n\n"),
              IsOkAndHolds(ElementsAre(Pair("a", "1"), Pair("b", "2"))));
}

TEST(TsvParserTest, TakesTheCrFromEveryLineOrFromNone) {
  EXPECT_THAT(Parse("a\t1\r\n\r\nb\t2\r\nc\t3"),
              IsOkAndHolds(ElementsAre(Pair("a", "1"), Pair("b", "2"), Pair("c", "3"))));
  EXPECT_THAT(Parse("a\t1\r\nb\t2\n"), Refuses("does not end with CR LF"));
  EXPECT_THAT(Parse("a\t1\nb\t2\r\n"), AllOf(Refuses("ends with CR LF"), Refuses("--format=csv"),
                                             Refuses("--encoding=bytes")));
  EXPECT_THAT(Parse("a\t1\nb\t2\r\n", {.keeps_cr = true}),
              IsOkAndHolds(ElementsAre(Pair("a", "1"), Pair("b", "2\r"))));
}

TEST(TsvParserTest, SaysThatThereIsNoTab) {
  EXPECT_THAT(Parse("no tab\n"), StatusIs(absl::StatusCode::kInvalidArgument,
                                          "has no TAB between key and value: \"no tab\""));
}

TEST(TsvParserTest, RefusesASecondTabUnlessTheFormIsGiven) {
  EXPECT_THAT(Parse("a\tb\tc\n"), AllOf(Refuses("has 2 TABs"), Refuses("--format=tsv")));
  EXPECT_THAT(Parse("a\tb\tc\n", {.refuses_doubt = false}),
              IsOkAndHolds(ElementsAre(Pair("a", "b\tc"))));
}

TEST(TsvParserTest, RefusesWhatASpreadsheetPutIntoQuotesUnlessTheFormIsGiven) {
  for (const absl::string_view text :
       {"a\t\"Smith, J\"\n", "a\t\"say \"\"hi\"\"\"\n", "\"a\"\t1\n"}) {
    EXPECT_THAT(Parse(text), AllOf(Refuses("--format=csv"), Refuses("--format=tsv"))) << text;
  }
  EXPECT_THAT(Parse("a\t\"Smith, J\"\n", {.refuses_doubt = false}),
              IsOkAndHolds(ElementsAre(Pair("a", "\"Smith, J\""))));
}

TEST(TsvParserTest, TakesWholeLinesAsKeysToDelete) {
  EXPECT_THAT(Parse("a\tb\n\nc,\"d\"\r\n", {.mode = ImportMode::kDelete, .keeps_cr = true}),
              IsOkAndHolds(ElementsAre(Pair("a\tb", ""), Pair("c,\"d\"\r", ""))));
  EXPECT_THAT(Parse("a\tb\r\nc\r\n", {.mode = ImportMode::kDelete}),
              IsOkAndHolds(ElementsAre(Pair("a\tb", ""), Pair("c", ""))));
}

}  // namespace
}  // namespace slipstream::cli
