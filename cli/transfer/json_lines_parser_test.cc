#include "cli/transfer/json_lines_parser.h"

#include "absl/status/status.h"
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
using base::testing::StatusIs;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;

absl::StatusOr<testing::Pairs> Parse(absl::string_view text, ImportMode mode = ImportMode::kPut) {
  JsonLinesParser parser(mode);
  return testing::ParseText(parser, text);
}

TEST(JsonLinesParserTest, ReadsTextAndBase64) {
  EXPECT_THAT(Parse("{\"key\":\"a\",\"value\":\"1\\n\\u00e4\"}\n\r\n"
                    " { \"value\" : \"/wA=\" , \"encoding\" : \"base64\" , \"key\" : \"b\" } \r\n"
                    "{\"key\":\"/w==\",\"key_encoding\":\"base64\",\"value\":\"\",\"encoding\":"
                    "\"utf8\",\"version\":\"0-0\"}"),
              IsOkAndHolds(ElementsAre(Pair("a", "1\nä"), Pair("b", std::string("\xff\0", 2)),
                                       Pair("\xff", ""))));
}

TEST(JsonLinesParserTest, ReadsWhenAKeyExpires) {
  JsonLinesParser parser(ImportMode::kPut);
  cli::Pair pair;
  ASSERT_OK(parser.Take({.text = "{\"key\":\"a\",\"value\":\"1\",\"expires_at_ms\":5}"}, pair));
  EXPECT_EQ(pair.expires_at_ms, 5u);
  ASSERT_OK(parser.Take({.text = "{\"key\":\"a\",\"value\":\"1\"}"}, pair));
  EXPECT_EQ(pair.expires_at_ms, 0u);
  ASSERT_OK(parser.Take({.text = R"({"key":"a","value":"1","expires_at_ms":null})"}, pair));
  EXPECT_EQ(pair.expires_at_ms, 0u);
}

TEST(JsonLinesParserTest, NeedsOnlyKeysToDelete) {
  EXPECT_THAT(Parse("{\"key\":\"a\"}\n{\"key\":\"b\",\"value\":\"2\"}\n", ImportMode::kDelete),
              IsOkAndHolds(ElementsAre(Pair("a", ""), Pair("b", ""))));
}

TEST(JsonLinesParserTest, SaysWhatIsWrong) {
  const std::pair<const char*, const char*> cases[] = {
      {"{", "is not a whole JSON object"},
      {"[{\"key\":\"a\",\"value\":\"1\"}]", "is not a whole JSON object"},
      {"{\"key\":\"a\",\"value\":\"\xff\"}", "is not UTF-8"},
      {R"({"key":"a","delete":1})", "is neither true nor false"},
      {R"({"key":"a","delete":false})", "has no member \"value\""},
      {R"({"key":"a","value":"1","delete":true})", "a key to delete cannot have"},
      {"{\"value\":\"1\"}", "has no member \"key\""},
      {"{\"found\":false,\"key\":\"a\"}", "has no member \"value\""},
      {"{\"key\":\"a\",\"value\":1}", "has a member \"value\" that is not a string"},
      {"{\"key\":\"a\",\"value\":\"1\",\"ttl\":5}",
       "has a member \"ttl\" that import does not know"},
      {"{\"key\":\"a\",\"value\":\"?\",\"encoding\":\"base64\"}", "is not base64"},
      {"{\"key\":\"a\",\"value\":\"1\",\"encoding\":\"hex\"}", "is neither \"utf8\" nor"},
      {"{\"key\":\"a\",\"value\":\"1\",\"expires_at_ms\":-5}", "not a number of milliseconds"},
  };
  for (const auto& [text, message] : cases) {
    EXPECT_THAT(Parse(text), StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr(message)))
        << text;
  }
}

}  // namespace
}  // namespace slipstream::cli
