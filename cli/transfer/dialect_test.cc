#include "cli/transfer/dialect.h"

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/testing/status_matchers.h"
#include "cli/transfer/pair.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using base::testing::StatusIs;
using ::testing::AllOf;
using ::testing::HasSubstr;

// Returns the flag of the dialect, or the error.
std::string Detect(absl::string_view text, const DialectHints& hints = {}) {
  const auto dialect = DetectDialect({.text = text, .is_all = true}, hints);
  return dialect.ok() ? FlagOf(*dialect) : std::string(dialect.status().message());
}

TEST(DialectTest, TellsFormsApartByTheirFirstLines) {
  const std::pair<const char*, const char*> cases[] = {
      {"", "--format=tsv"},
      {"a\t1\nb\t2\n", "--format=tsv"},
      {"a\t1,5\nb\tx;y\n", "--format=tsv"},
      {"a\t{\"x\":1,\"y\":2}\n", "--format=tsv"},
      {"a,1\nb,2\n", "--separator=','"},
      {"a;1\nb;2\n", "--separator=';'"},
      {"a;1,5\nb;2,5\n", "--separator=';'"},
      {"\"a\",\"x\ny\"\nb,2\n", "--separator=','"},
      {"\xc3\xa4,1\n", "--separator=','"},
      {"{\"key\":\"a\",\"value\":\"1\"}\n", "--format=jsonl"},
      {"\n  {\"key\":\"a\\tb\",\t\"value\":\"1\"}\r\n", "--format=jsonl"},
      {"[{\"key\":\"a\"}]\n", "--format=json"},
      {"{\"a\":1}\t1\n", "--format=tsv"},
  };
  for (const auto& [text, flag] : cases) EXPECT_EQ(Detect(text), flag) << text;
}

TEST(DialectTest, BelievesTheFirstLineThatNamesTheSeparator) {
  EXPECT_EQ(Detect("sep=;\n1,5;x\n"), "--separator=';'");
  EXPECT_EQ(Detect("Key;Value\r\n1,5;x\n"), "--separator=';'");
  EXPECT_EQ(Detect("\"key\",\"value\"\n\"a\tb\",\"1\"\n"), "--separator=','");
  EXPECT_EQ(Detect("id,key,value\na;b,1,2\n"), "--separator=','");
}

TEST(DialectTest, KeepsTheFormOfMostLinesWhereOneIsWrong) {
  EXPECT_EQ(Detect("a\t1\nwrong\nb\t2\n"), "--format=tsv");
  EXPECT_EQ(Detect("My title\n\na,1\nb,2\n"), "--separator=','");
  EXPECT_EQ(Detect("no separator at all\n"), "--format=tsv");
}

TEST(DialectTest, NamesWhatCouldBeMeantInTwoWays) {
  EXPECT_EQ(Detect("a,b\tc\n"),
            "line 1 could be tab-separated lines or CSV with \",\": \"a,b\\tc\"; say which, with "
            "--format=tsv or --separator=','");
  for (const char* text : {"1,5;x\n2,5;y\n", "a\t1\nb,2\n", "a\tb,c\nd,e\n", "\"a\tb\",c\n"}) {
    EXPECT_THAT(Detect(text), HasSubstr("say which")) << text;
  }
  EXPECT_THAT(Detect("\nkey\tvalue\na\t1\n"),
              AllOf(HasSubstr("line 2 could be a heading"), HasSubstr("--format=csv"),
                    HasSubstr("--format=tsv")));
  EXPECT_EQ(Detect("key\tvalue\n"), "--format=tsv");
}

TEST(DialectTest, LooksOnlyForWhatWasNotSaid) {
  EXPECT_EQ(Detect("a,b\tc\n", {.format = ImportFormat::kTsv}), "--format=tsv");
  EXPECT_EQ(Detect("a,b\tc\n", {.separator = ','}), "--separator=','");
  EXPECT_EQ(Detect("key\tvalue\na\t1\n", {.format = ImportFormat::kCsv}), "--separator=tab");
  EXPECT_EQ(Detect("a;1\n", {.format = ImportFormat::kCsv}), "--separator=';'");
  EXPECT_EQ(Detect("a\n", {.format = ImportFormat::kCsv}), "--separator=','");
}

TEST(DialectTest, TakesAnyLineForAKeyToDelete) {
  const DialectHints hints{.mode = ImportMode::kDelete};
  EXPECT_EQ(Detect("a,b\nc,d\n", hints), "--format=tsv");
  EXPECT_EQ(Detect("{\"key\":\"a\"}\n", hints), "--format=jsonl");
}

TEST(DialectTest, TellsTheFormsOfJsonApart) {
  const std::pair<const char*, const char*> cases[] = {
      {R"({ "a": 1 })", "--format=json"},
      {"{\n\"key\":\"a\",\n\"value\":\"1\"\n}", "--format=json"},
      {R"([{"key":"a","value":"true"},{"key":"b","value":"1234"}])", "--format=json"},
      {R"([{"key":"a","value":"eWVz"},{"key":"b","value":"no"}])", "--format=json"},
      {R"({"header":"cluster_id","kvs":1})", "--format=json"},
      {R"({"key":"a","value":"eWVz"})", "--format=jsonl"},
      {R"({"key":"a","value":"1","ttl":5})", "--format=jsonl"},
      {"{\"a\":1}\n{\"a\":2}\n", "--format=jsonl"},
      {"{\"key\":\"a\"\n{\"key\":\"b\"}\n", "--format=jsonl"},
      {R"({"key":"a","flags":0,"value":""})", "--format=consul"},
      {R"([{"key":"YQ==","mod_revision":1,"value":"YQ=="}])", "--format=etcd"},
      {"[a]\t1\n", "--format=tsv"},
  };
  for (const auto& [text, flag] : cases) EXPECT_EQ(Detect(text), flag) << text;
}

TEST(DialectTest, DoesNotGuessWhetherValuesAreBase64OrLeftOut) {
  const char* text = R"([{"key":"a","value":"eWVz"}])";
  EXPECT_THAT(Detect(text), AllOf(HasSubstr("--format=json "), HasSubstr("--format=consul ")));
  EXPECT_EQ(Detect(text, {.format = ImportFormat::kJsonEntries}), "--format=json");
  EXPECT_THAT(Detect(R"({"kvs":[{"key":"YQ==","mod_revision":1}]})"), HasSubstr("--keys-only"));
}

TEST(DialectTest, TellsSettingsFromTablesAndFromEachOther) {
  const std::pair<const char*, const char*> cases[] = {
      {"# a, b\nport=80\n", "--format=env"},
      {"A=\"x y\"\nB=1,2\n", "--format=env"},
      {"export a='1'\n", "--format=env"},
      {"A=1\nwrong\n", "--format=env"},
      {"db.url=a\\:b\n", "--format=properties"},
      {"a=1,\\\n  2,3\nb: 2\n", "--format=properties"},
      {"A=1\tx\n", "--format=tsv"},
      {"a=1\tx\nwrong\n", "--format=tsv"},
      {"id=7,x\nid=8,y\n", "--separator=','"},
      {"QQ==,1\n", "--separator=','"},
  };
  for (const auto& [text, flag] : cases) EXPECT_EQ(Detect(text), flag) << text;
  for (const char* text : {"a=\"1\"\n", "a=1 # one\n", "a.b='1'\n", "a=`1`\n"}) {
    EXPECT_THAT(Detect(text), HasSubstr("with --format=env or --format=properties")) << text;
  }
  EXPECT_THAT(Detect("a: 1\nb: 2\n"), HasSubstr("seems to be YAML"));
  EXPECT_THAT(Detect("HOSTS=a,b\n"), HasSubstr("with --format=env or --separator=','"));
}

TEST(DialectTest, BelievesTheNameOfAFileUnlessItHoldsATable) {
  EXPECT_EQ(Detect("HOSTS=a,b\n", {.file_name = "app/.env.local"}), "--format=env");
  EXPECT_EQ(Detect("a 1\n", {.file_name = "app.properties"}), "--format=properties");
  EXPECT_EQ(Detect("a,1\n", {.file_name = "app.properties"}), "--separator=','");
  EXPECT_EQ(Detect("A=1\n", {.mode = ImportMode::kDelete, .file_name = "a.env"}), "--format=env");
  EXPECT_EQ(Detect("A=1\n", {.mode = ImportMode::kDelete}), "--format=tsv");
}

TEST(DialectTest, NamesTheLineBelowATitle) {
  EXPECT_THAT(Detect("// saved today\n[]\n"), HasSubstr("--from-line=2"));
  ASSERT_OK_AND_ASSIGN(const Dialect dialect,
                       DetectDialect({.text = "Countries,\n,\nName,Code\nChile,CL\n"}, {}));
  EXPECT_THAT(dialect.remark, AllOf(HasSubstr("line 3 "), HasSubstr("--from-line=4")));
}

TEST(DialectTest, GoesByTheBeginningOfALineThatIsCut) {
  const std::string longest(64 << 10, 'x');
  for (const auto& [begin, format] :
       {std::pair("a\t", ImportFormat::kTsv), std::pair("a,\"", ImportFormat::kCsv),
        std::pair("{\"value\":\"", ImportFormat::kJsonLines),
        std::pair("{\"a\":\"", ImportFormat::kJsonObject),
        std::pair("{\"key\":\"", ImportFormat::kJsonLines)}) {
    const std::string text = absl::StrCat(begin, longest);
    const auto dialect = DetectDialect({.text = text, .is_all = false}, {});
    ASSERT_OK(dialect);
    EXPECT_EQ(dialect->format, format) << begin;
  }
}

TEST(DialectTest, TakesNoSettingsOrCommentsOfANamedFileForATable) {
  for (const ImportMode mode : {ImportMode::kPut, ImportMode::kDelete}) {
    EXPECT_EQ(Detect("hosts: a,b\n", {.mode = mode, .file_name = "a.properties"}),
              "--format=properties");
    EXPECT_EQ(Detect("# Copy, then edit\n", {.mode = mode, .file_name = ".env"}), "--format=env");
  }
  EXPECT_EQ(Detect("user:1\n", {.mode = ImportMode::kDelete, .file_name = "a.properties"}),
            "--format=tsv");
}

TEST(DialectTest, KnowsJsonWhateverItsWhiteSpace) {
  for (const ImportMode mode : {ImportMode::kPut, ImportMode::kDelete}) {
    for (const char* text : {"[ {\n  \"key\" : \"a\"\n} ]\n", "{ \"a\": 1,\n  \"b\": 2 }\n",
                             "[{\"key\":\"a\",\t\"value\":\"1\"}]\n"}) {
      EXPECT_EQ(Detect(text, {.mode = mode}), "--format=json") << text;
    }
  }
  EXPECT_EQ(Detect("[\"a\",1]\n", {.mode = ImportMode::kDelete}), "--format=tsv");
  EXPECT_EQ(Detect("[{\"a\":1}]\t[2]\n"), "--format=tsv");
}

}  // namespace
}  // namespace slipstream::cli
