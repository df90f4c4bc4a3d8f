#include "cli/transfer/pair_reader.h"

#include <memory>
#include <sstream>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "cli/transfer/testing/read_text.h"
#include "cli/transfer/text/byte_input.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;
using testing::ReadText;
using testing::Refuses;

// `text`, which must be ASCII, as Windows calls "Unicode".
std::string Utf16(absl::string_view text) {
  std::string bytes = "\xff\xfe";
  for (const char c : text) bytes.append({c, '\0'});
  return bytes;
}

TEST(PairReaderTest, ReadsTheSameFromEveryForm) {
  for (const std::string& text : {
           std::string("a\t1\nb\t2\n"),
           std::string("\xef\xbb\xbf"
                       "a\t1\r\nb\t2"),
           std::string("a\t1\rb\t2\r"),
           std::string("\n\na,1\n\nb,2\n"),
           std::string("\xef\xbb\xbfkey;value\r\na;1\r\nb;2\r\n"),
           std::string("{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"b\",\"value\":\"2\"}\n"),
           Utf16("a\t1\r\nb\t2\r\n"),
           Utf16("a\t1\r\nb\t2\r\n").substr(2),
           Utf16("key,value\r\na,1\r\nb,2\r\n"),
       }) {
    EXPECT_THAT(ReadText(text), IsOkAndHolds(ElementsAre(Pair("a", "1"), Pair("b", "2")))) << text;
  }
}

TEST(PairReaderTest, ReadsEachFormAsWindowsAndEditorsSaveIt) {
  for (const std::string text : {
           "Name,Code\na,1\nb,2\n",
           "{\n  \"a\": 1,\n  \"b\": \"2\"\n}\n",
           "[\n  {\n    \"key\": \"a\", \"value\": 1\n  },\n{\"key\":\"b\",\"value\":2}]\n",
           "{\n  \"key\": \"a\",\n  \"value\": \"1\"\n}\n{\n\"key\":\"b\",\"value\":\"2\"}\n",
           "[\n\t{\"key\":\"a\",\"flags\":0,\"value\":\"MQ==\"},\n"
           "\t{\"key\":\"b\",\"flags\":0,\"value\":\"Mg==\"}\n]\n",
           "{\"header\":{\"cluster_id\":1},\"kvs\":[{\"key\":\"YQ==\",\"value\":\"MQ==\"},"
           "{\"key\":\"Yg==\",\"value\":\"Mg==\"}]}\n",
           "export a=1\n# two\nb=\"2\"\n",
           "! one\na = \\\n  1\nb: 2\n",
       }) {
    const std::string crlf = absl::StrReplaceAll(text, {{"\n", "\r\n"}});
    for (const std::string& saved :
         {text, crlf, "\xef\xbb\xbf" + crlf, Utf16(crlf), Utf16(crlf).substr(2), "\n" + text + "\n",
          text.substr(0, text.size() - 1), absl::StrReplaceAll(text, {{"\n", "\r"}})}) {
      EXPECT_THAT(ReadText(saved), IsOkAndHolds(ElementsAre(Pair("a", "1"), Pair("b", "2"))))
          << saved;
    }
  }
}

TEST(PairReaderTest, LeavesOutOnlyAHeadingThatIsSureOrSaid) {
  const auto first_key = [](absl::string_view text, const ReadOptions& options = {}) {
    return ReadText(text, options).value().at(0).first;
  };
  EXPECT_EQ(first_key("Name,Code\na,1\n", {.dialect = {.first_row = FirstRow::kPair}}), "Name");
  EXPECT_EQ(first_key("key,value\na,1\n", {.dialect = {.first_row = FirstRow::kPair}}), "key");
  EXPECT_EQ(first_key("Name\tCode\na\t1\n"), "Name");
  EXPECT_EQ(first_key("x,1\nName,Code\na,1\n", {.from_line = 2}), "Name");
  EXPECT_EQ(first_key("Ort,Land\na,1\n"), "Ort");
  EXPECT_EQ(first_key("Ort\tLand\na\t1\n", {.dialect = {.first_row = FirstRow::kHeading}}), "a");
}

TEST(PairReaderTest, ChoosesColumnsByNameOrNumber) {
  const char* text = "Name;Size;Code\nChile;1,5;CL\nPeru;2;PE\n";
  const auto both = IsOkAndHolds(ElementsAre(Pair("CL", "Chile"), Pair("PE", "Peru")));
  EXPECT_THAT(ReadText(text, {.dialect = {.columns = {"code", "1"}}}), both);
  EXPECT_THAT(ReadText(text, {.dialect = {.columns = {"3", "1"}}}), both);
  EXPECT_THAT(ReadText("Name,Code\nChile,CL\nPeru,PE\n", {.dialect = {.columns = {"Code"}}}), both);
  EXPECT_THAT(ReadText(absl::StrCat("Title\n", text),
                       {.dialect = {.columns = {"Code", "Name"}}, .from_line = 4}),
              IsOkAndHolds(ElementsAre(Pair("PE", "Peru"))));
  EXPECT_THAT(ReadText(text, {.dialect = {.mode = ImportMode::kDelete, .columns = {"Code"}}}),
              IsOkAndHolds(ElementsAre(Pair("CL", ""), Pair("PE", ""))));
  EXPECT_THAT(ReadText("a,b,c\n1,2,3\n"), Refuses("--key-column and --value-column choose two"));
  for (const auto& [columns, message] :
       {std::pair(ColumnChoice{"Id", "Name"}, "line 1 has no column \"Id\""),
        std::pair(ColumnChoice{"4", "1"}, "line 1 has no column 4"),
        std::pair(ColumnChoice{"Code"}, "--value-column is needed too")}) {
    EXPECT_THAT(ReadText(text, {.dialect = {.columns = columns}}),
                StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr(message)));
  }
}

TEST(PairReaderTest, PutsThePrefixBeforeEachKey) {
  const ReadOptions options{.key_prefix = "p/"};
  EXPECT_THAT(ReadText("a\t1\n", options), IsOkAndHolds(ElementsAre(Pair("p/a", "1"))));
  EXPECT_THAT(ReadText("\t1\n", options), Refuses("has a key of 0 bytes"));
  EXPECT_THAT(ReadText(std::string(4095, 'k') + "\t1\n", options), Refuses("of 4,097 bytes"));
}

TEST(PairReaderTest, RefusesTextThatIsNotUtf8UnlessItIsToldWhatItIs) {
  EXPECT_THAT(ReadText("a\t1\nb\tStra\xdf"
                       "e\n"),
              AllOf(Refuses("line 2 is not UTF-8: \"Stra\\xdfe\""),
                    Refuses("--encoding=windows-1252"), Refuses("--encoding=bytes")));
  EXPECT_THAT(ReadText("b\tStra\xdf"
                       "e\n",
                       {.encoding = TextEncoding::kWindows1252}),
              IsOkAndHolds(ElementsAre(Pair("b", "Straße"))));
  EXPECT_THAT(ReadText("b\tStra\xdf"
                       "e\r\n",
                       {.encoding = TextEncoding::kBytes}),
              IsOkAndHolds(ElementsAre(Pair("b",
                                            "Stra\xdf"
                                            "e\r"))));
  EXPECT_THAT(ReadText(std::string("a\tx\0\n", 5)), Refuses("line 1 has NUL bytes"));
}

TEST(PairReaderTest, TakesAnyBytesAsKeysToDelete) {
  EXPECT_THAT(ReadText("\xff\n\nb\n", {.dialect = {.mode = ImportMode::kDelete}}),
              IsOkAndHolds(ElementsAre(Pair("\xff", ""), Pair("b", ""))));
}

TEST(PairReaderTest, HoldsKeysAndValuesAgainstTheirLimits) {
  const std::string key(4096, 'k');
  const std::string value(8 << 20, 'v');
  EXPECT_OK(ReadText(absl::StrCat(key, "\t", value, "\n")));
  const auto long_key = ReadText(absl::StrCat("a\t1\n", key, "k\t1\n"));
  EXPECT_THAT(long_key, StatusIs(absl::StatusCode::kInvalidArgument,
                                 "line 2 has a key of 4,097 bytes, not 1 to 4,096"));
  EXPECT_EQ(base::ReasonOf(long_key.status()), base::kReasonKeySize);
  EXPECT_THAT(ReadText("\t1\n"), Refuses("line 1 has a key of 0 bytes"));
  const auto long_value = ReadText(absl::StrCat("a\t", value, "v\n"));
  EXPECT_THAT(long_value, Refuses("line 1 has a value of 8 MiB, more than 8 MiB"));
  EXPECT_EQ(base::ReasonOf(long_value.status()), base::kReasonValueSize);
}

TEST(PairReaderTest, CountsKeysThatComeAgainWithAnotherValue) {
  std::istringstream text("a\t1\nb\t1\nb\t1\na\t2\nb\t3\n");
  ByteInput input(text);
  ASSERT_OK_AND_ASSIGN(const std::unique_ptr<PairReader> reader,
                       PairReader::Open(input, {.finds_repeats = true}));
  cli::Pair pair;
  for (int i = 0; i < 5; ++i) EXPECT_THAT(reader->Next(pair), IsOkAndHolds(true));
  EXPECT_EQ(reader->repeats().count, 2u);
  EXPECT_EQ(reader->repeats().place, 4u);
  EXPECT_EQ(reader->repeats().earlier_place, 1u);
}

TEST(PairReaderTest, BeginsAtALine) {
  EXPECT_THAT(ReadText("title\n\nkey,value\na,1\n", {.from_line = 3}),
              IsOkAndHolds(ElementsAre(Pair("a", "1"))));
  EXPECT_THAT(ReadText("sep=;\nvalue;key\n1;a\n2;b\n", {.from_line = 4}),
              IsOkAndHolds(ElementsAre(Pair("b", "2"))));
  EXPECT_THAT(ReadText("a\t1\n", {.from_line = 2}), IsOkAndHolds(ElementsAre()));
  EXPECT_THAT(ReadText("a\t1\n", {.from_line = 3}), Refuses("there is no line 3, only 1"));
}

TEST(PairReaderTest, GoesOnBehindAWrongLineAndKnowsWhereItIs) {
  std::istringstream stream("a,1\nwrong\nb,\"2\n3\"\nc,4\n\"d,5");
  ByteInput input(stream);
  ASSERT_OK_AND_ASSIGN(const auto reader, PairReader::Open(input, {}));
  cli::Pair pair;
  ASSERT_THAT(reader->Next(pair), IsOkAndHolds(true));
  EXPECT_THAT(reader->Next(pair), Refuses("line 2 has no \",\""));
  EXPECT_EQ(reader->place(), 2u);
  ASSERT_THAT(reader->Next(pair), IsOkAndHolds(true));
  EXPECT_EQ(pair.value, "2\n3");
  EXPECT_EQ(reader->place(), 3u);
  EXPECT_EQ(reader->next_place(), 5u);
  ASSERT_THAT(reader->Next(pair), IsOkAndHolds(true));
  EXPECT_THAT(reader->Next(pair), Refuses("line 6 opens a quote that is not closed"));
  EXPECT_THAT(reader->Next(pair), IsOkAndHolds(false));
}

TEST(PairReaderTest, TakesANumberBeyondTheColumnsForAName) {
  EXPECT_THAT(ReadText("Land,2019,2020\nChile,1,2\n", {.dialect = {.columns = {"1", "2020"}}}),
              IsOkAndHolds(ElementsAre(Pair("Chile", "2"))));
}

TEST(PairReaderTest, KeepsAFirstRowThatIsSaidToBeNoHeading) {
  EXPECT_THAT(
      ReadText("type,value\n", {.dialect = {.columns = {"1"}, .first_row = FirstRow::kPair}}),
      IsOkAndHolds(ElementsAre(Pair("type", "value"))));
}

TEST(PairReaderTest, KnowsTheHeadingOfExportIfColumnsAreChosenByNumber) {
  EXPECT_THAT(
      ReadText("key,value,encoding\nname,'=1,apostrophe\n", {.dialect = {.columns = {"1", "2"}}}),
      IsOkAndHolds(ElementsAre(Pair("name", "=1"))));
}

TEST(PairReaderTest, GoesOnWithTheHeadingThatStandsBelowATitle) {
  const char* text = "Title\nvalue,key,encoding\n1,a,\n'=2,b,apostrophe\n";
  EXPECT_THAT(ReadText(text, {.dialect = {.separator = ','}, .from_line = 4}),
              IsOkAndHolds(ElementsAre(Pair("b", "=2"))));
  EXPECT_THAT(ReadText(text, {.dialect = {.separator = ','}, .from_line = 2}),
              IsOkAndHolds(ElementsAre(Pair("a", "1"), Pair("b", "=2"))));
}

}  // namespace
}  // namespace slipstream::cli
