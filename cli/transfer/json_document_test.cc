#include "cli/transfer/json_document.h"

#include <cstddef>
#include <cstdint>
#include <sstream>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/testing/status_matchers.h"
#include "cli/transfer/pair_reader.h"
#include "cli/transfer/testing/read_text.h"
#include "cli/transfer/text/byte_input.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using ::testing::HasSubstr;
using testing::Pairs;
using testing::ReadText;
using testing::Refuses;

auto Breaks(const char* message) {
  return StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr(message));
}

TEST(JsonDocumentTest, StoresWhatIsNoStringAsItsText) {
  EXPECT_THAT(ReadText(R"({"a":"\u00e4", "b":1.10, "c":-0,"d":12345678901234567890123
, "e":null, "f":{ "g" : [1E2, "x\n:", {}, [], true], "h":-5 }, "i":7})"),
              IsOkAndHolds(Pairs{{"a", "ä"},
                                 {"b", "1.10"},
                                 {"c", "-0"},
                                 {"d", "12345678901234567890123"},
                                 {"e", "null"},
                                 {"f", R"({"g":[1E2,"x\n:",{},[],true],"h":-5})"},
                                 {"i", "7"}}));
  EXPECT_THAT(
      ReadText(R"([{"key":"a","value":[1.0]},{"value":"/w==","encoding":"base64","key":"b"}])"),
      IsOkAndHolds(Pairs{{"a", "[1.0]"}, {"b", "\xff"}}));
}

TEST(JsonDocumentTest, DecodesConsulAndEtcd) {
  for (const char* text : {
           R"([{"key":"a","flags":0,"value":"/wA="},{"key":"b","flags":7,"value":""}])",
           R"([{"LockIndex":0,"Key":"a","Flags":0,"Value":"/wA="}] [{"Key":"b","Value":null}])",
           R"({"header":{"cluster_id":1},"kvs":[{"key":"YQ==","value":"/wA="},{"key":"Yg=="}]})",
           R"({"count":2,"kvs":[{"key":"YQ==","mod_revision":2,"value":"/wA="}],"more":true}
              {"kvs":[{"key":"Yg==","lease":5}]})",
       }) {
    EXPECT_THAT(ReadText(text), IsOkAndHolds(Pairs{{"a", std::string("\xff\0", 2)}, {"b", ""}}))
        << text;
  }
}

TEST(JsonDocumentTest, TakesEmptyExports) {
  for (const char* text : {"[]\n", "{}", R"({"header":{"cluster_id":1,"revision":1}})"}) {
    EXPECT_THAT(ReadText(text), IsOkAndHolds(Pairs{})) << text;
  }
}

TEST(JsonDocumentTest, SaysSoIfEtcdHasOnlyCountedItsKeys) {
  std::istringstream stream(R"({"header":{"cluster_id":"1"},"count":"4"})");
  ByteInput input(stream);
  ASSERT_OK_AND_ASSIGN(const auto reader, PairReader::Open(input, {}));
  Pair pair;
  EXPECT_THAT(reader->Next(pair), IsOkAndHolds(false));
  EXPECT_THAT(reader->Remarks(), ::testing::ElementsAre(HasSubstr("only the number")));
}

TEST(JsonDocumentTest, ChoosesMembers) {
  const ReadOptions options{.dialect = {.columns = {"id", "name"}}};
  for (const char* text : {R"([{"id":7,"name":"x","age":1}])", R"({"id":7,"name":"x","age":1})"}) {
    EXPECT_THAT(ReadText(text, options), IsOkAndHolds(Pairs{{"7", "x"}})) << text;
  }
}

TEST(JsonDocumentTest, RefusesEveryBeginningOfADocument) {
  const std::string text =
      R"({"header":{"cluster_id":1},"kvs":[{"key":"YQ==","value":"YQ=="}],"count":1})";
  for (size_t bytes = 1; bytes < text.size(); ++bytes) {
    EXPECT_THAT(ReadText(text.substr(0, bytes), {.dialect = {.format = ImportFormat::kEtcd}}),
                Breaks("line 1 is not JSON"))
        << bytes;
  }
}

TEST(JsonDocumentTest, SaysWhatIsWrongAndWhere) {
  EXPECT_THAT(ReadText("{\n\"a\":1\n\"b\":2}"), Breaks("line 3 is not JSON"));
  EXPECT_THAT(ReadText("{\"a\":1,\n}"), Breaks("line 2 is not JSON: \"}\" stands where a name"));
  EXPECT_THAT(ReadText(R"([{"key":"a","value":"1"},])"), Breaks("is not JSON"));
  EXPECT_THAT(ReadText("{\"a\":1} x"), Breaks("has text after the end"));
  EXPECT_THAT(ReadText("{\"a\":\"\xe4\"}"), Breaks("--encoding=windows-1252"));
  EXPECT_THAT(ReadText("{\"a\":1e999}"), Breaks("has a number that is too large"));
  EXPECT_THAT(ReadText("[\n\n\"a\"]"), Refuses("entry 1 (line 3) is not an object"));
  EXPECT_THAT(ReadText(R"([{"key":"a","flags":0,"value":"yes"}])"), Refuses("is not base64"));
  EXPECT_THAT(ReadText(R"([{"key":"a","flags":0}])"), Refuses("has no member \"value\""));
}

TEST(JsonDocumentTest, HoldsAnEntryAgainstItsLimits) {
  const auto nested = [](size_t depth) {
    return absl::StrCat("{\"a\":", std::string(depth, '['), std::string(depth, ']'), "}");
  };
  EXPECT_OK(ReadText(nested(kJsonDepthMax)));
  EXPECT_THAT(ReadText(nested(kJsonDepthMax + 1)), Breaks("nested more than 64 deep"));
  std::string wide = R"([{"key":"a")";
  for (size_t i = 1; i < kJsonMembersMax; ++i) wide += R"(,"value":"1")";
  EXPECT_OK(ReadText(wide + "}]"));
  EXPECT_THAT(ReadText(wide + R"(,"value":"1"}])"), Breaks("more than 4,096 members"));
  EXPECT_THAT(ReadText(absl::StrCat("{\"a\":\"", std::string(kLineBytesMax - 1, 'x'), "\"}")),
              Breaks("longer than 64 MiB"));
}

TEST(JsonDocumentTest, ReadsALongLineAsItGoes) {
  constexpr uint64_t kCount = 200'000;
  std::string text = "{";
  for (uint64_t i = 1; i <= kCount; ++i) absl::StrAppend(&text, "\"k", i, "\":", i, ",");
  text.back() = '}';
  std::istringstream stream(text);
  ByteInput input(stream);
  ASSERT_OK_AND_ASSIGN(const auto reader, PairReader::Open(input, {}));
  Pair pair;
  for (uint64_t i = 1; i <= kCount; ++i) {
    ASSERT_THAT(reader->Next(pair), IsOkAndHolds(true));
    ASSERT_EQ(pair.value, absl::StrCat(i));
    ASSERT_LT(input.read_bytes(), i * 20 + (512 << 10));
  }
  EXPECT_THAT(reader->Next(pair), IsOkAndHolds(false));
}

TEST(JsonDocumentTest, BeginsAtAnEntry) {
  const char* text = R"([{"key":"a","value":"1"},5,{"key":"b","value":"2"}])";
  EXPECT_THAT(ReadText(text, {.from_entry = 3}), IsOkAndHolds(Pairs{{"b", "2"}}));
  EXPECT_THAT(ReadText(text, {.from_entry = 4}), IsOkAndHolds(Pairs{}));
  EXPECT_THAT(ReadText(text, {.from_entry = 5}), Refuses("there is no entry 5, only 3"));
  EXPECT_THAT(ReadText("a\t1\n", {.from_entry = 2}), Refuses("write --from-line"));
}

}  // namespace

}  // namespace slipstream::cli
