#include "cli/transfer/pair_writer.h"

#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "cli/transfer/json_lines_parser.h"
#include "cli/transfer/testing/read_text.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using ::testing::AllOf;
using ::testing::HasSubstr;

v1::ScanResponse::Item Item(absl::string_view key, absl::string_view value) {
  v1::ScanResponse::Item item;
  item.set_key(std::string(key));
  item.set_value(std::string(value));
  return item;
}

// Bytes that have a meaning in some form, and some that are no text.
std::string AwkwardText(base::Random& rng, absl::string_view alphabet) {
  std::string text;
  for (uint64_t count = rng.Below(6); count > 0; --count) {
    text.push_back(alphabet[rng.Below(alphabet.size())]);
  }
  return text;
}

// Writes many keys in `format`, and expects to read the same.
void CheckRoundTrip(PairFormat format, ImportFormat read_as, absl::string_view alphabet) {
  base::Random rng(1);
  for (int file = 0; file < 300; ++file) {
    std::string text;
    AppendHeading(format, text);
    testing::Pairs pairs;
    for (uint64_t count = rng.Below(5); count > 0; --count) {
      pairs.emplace_back(absl::StrCat(AwkwardText(rng, alphabet), pairs.size()),
                         AwkwardText(rng, alphabet));
      ASSERT_OK(AppendPair(Item(pairs.back().first, pairs.back().second), format, text));
    }
    ASSERT_THAT(testing::ReadText(text, {.dialect = {.format = read_as}}), IsOkAndHolds(pairs))
        << text;
    // What is not said is found out, or asked for, but never mistaken.
    const auto guessed = testing::ReadText(text);
    if (guessed.ok() || format != PairFormat::kTsv) {
      ASSERT_THAT(guessed, IsOkAndHolds(pairs)) << text;
    }
  }
}

TEST(PairWriterTest, WritesWhatIsReadBackExactly) {
  CheckRoundTrip(PairFormat::kJsonLines, ImportFormat::kJsonLines,
                 absl::string_view("a\t\n\r\"\\,;{}\0\xff\xc3\xa4 ", 16));
  CheckRoundTrip(PairFormat::kSpreadsheet, ImportFormat::kCsv, "''=-1\t\n\", ");
  CheckRoundTrip(PairFormat::kCsv, ImportFormat::kCsv, "a\t\n\r\"\\,;{} ");
  CheckRoundTrip(PairFormat::kTsv, ImportFormat::kTsv, "a\"\\,;{} ");
}

TEST(PairWriterTest, WritesFormulasAsTextForASpreadsheet) {
  std::string text;
  for (const auto& item : {Item("'a", "=1+1"), Item("@b", "-5"), Item("'c", "-5")}) {
    ASSERT_OK(AppendPair(item, PairFormat::kSpreadsheet, text));
  }
  EXPECT_EQ(text, R"("''a","'=1+1",apostrophe
"'@b","-5",apostrophe
"'c","-5",
)");
}

TEST(PairWriterTest, WarnsOfFormulasWhereASpreadsheetWouldRunThem) {
  const auto warning_of = [](PairFormat format) {
    FormulaWarning warning(format);
    for (const auto& item :
         {Item("a", "-5"), Item("b", "=1"), Item("=c", ""), Item("d", "\"=1\"")}) {
      warning.Add(item);
    }
    return warning.Text();
  };
  EXPECT_THAT(warning_of(PairFormat::kCsv), HasSubstr("2 rows, first in that of the key \"b\""));
  EXPECT_THAT(warning_of(PairFormat::kTsv), HasSubstr("3 rows"));
  EXPECT_EQ(warning_of(PairFormat::kSpreadsheet), "");
  EXPECT_EQ(warning_of(PairFormat::kJsonLines), "");
}

TEST(PairWriterTest, WritesADeleteOfAnyKey) {
  std::string text;
  AppendDelete("\xff", text);
  JsonLinesParser parser(ImportMode::kPut);
  Pair pair;
  ASSERT_OK(parser.Take({.text = text}, pair));
  EXPECT_EQ(pair.key, "\xff");
  EXPECT_TRUE(pair.is_delete);
}

TEST(PairWriterTest, CarriesExpiryInJson) {
  v1::ScanResponse::Item item = Item("a", "1");
  item.set_expires_at_ms(1'800'000'000'000);
  std::string text;
  ASSERT_OK(AppendPair(item, PairFormat::kJsonLines, text));
  JsonLinesParser parser(ImportMode::kPut);
  Pair pair;
  ASSERT_OK(parser.Take({.text = text}, pair));
  EXPECT_EQ(pair.expires_at_ms, 1'800'000'000'000u);
  for (const PairFormat format : {PairFormat::kTsv, PairFormat::kCsv}) {
    EXPECT_THAT(AppendPair(item, format, text),
                StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("key \"a\" expires")));
  }
}

TEST(PairWriterTest, NamesTheKeyThatAFormCannotCarry) {
  std::string text;
  const auto refuses = [](const char* what) {
    return StatusIs(absl::StatusCode::kFailedPrecondition,
                    AllOf(HasSubstr("key \""), HasSubstr(what), HasSubstr("--format=jsonl")));
  };
  for (const auto& item :
       {Item("a\tb", "1"), Item("a", "1\n2"), Item("a", "1\r"), Item("a", "1\t2")}) {
    EXPECT_THAT(AppendPair(item, PairFormat::kTsv, text), refuses("a TAB or a line break"));
    EXPECT_OK(AppendPair(item, PairFormat::kCsv, text));
  }
  for (const PairFormat format : {PairFormat::kTsv, PairFormat::kCsv}) {
    EXPECT_THAT(AppendPair(Item("\xff", "1"), format, text), refuses("is not text"));
    EXPECT_THAT(AppendPair(Item("a", absl::string_view("\0", 1)), format, text),
                refuses("is not text"));
    EXPECT_THAT(AppendPair(Item("\xef\xbb\xbf"
                                "a",
                                "1"),
                           format, text),
                refuses("byte order mark"));
  }
}

}  // namespace
}  // namespace slipstream::cli
