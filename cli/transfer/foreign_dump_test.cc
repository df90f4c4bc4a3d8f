#include "cli/transfer/foreign_dump.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/testing/status_matchers.h"
#include "cli/transfer/dialect.h"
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

// Returns the remark on `text`, or the error.
std::string Said(absl::string_view text, const DialectHints& hints = {}) {
  const auto dialect = DetectDialect({.text = text, .is_all = true}, hints);
  return dialect.ok() ? dialect->remark : absl::StrCat("error: ", dialect.status().message());
}

TEST(ForeignDumpTest, IsRefusedByItsName) {
  const std::pair<std::string, const char*> cases[] = {
      {R"({"action":"get","node":{"dir":true,"nodes":[{"key":"/a","value":"1"}]}})", "API v2"},
      {"{\r\n  \"action\": \"get\",\r\n  \"node\": {}\r\n}", "API v2"},
      {R"({"errorCode":100,"message":"Key not found","cause":"/a"})", "an error of etcd"},
      {R"({"error":"etcdserver: user name is empty","code":3})", "an error of etcd"},
      {R"({"Header":{"cluster_id":1},"Events":[]})", "etcdctl watch"},
      {R"({"result":{"header":{"cluster_id":"1"}}})", "gateway"},
      {"\"ClusterID\" : 1\n\"Key\" : \"a\"\n", "-w fields"},
      {"/app/a\n1,2\n/app/b\n\n/app/c\nx=y\n", "plain output of `etcdctl get`"},
      {std::string(16, '\0') + "\xed\xda\x0c\xed\x02", "a snapshot of etcd"},
      {R"({"Results":[{"KV":{"Key":"a","Value":"MQ=="}}],"Errors":null})", "/v1/txn"},
      {"app/a:1,2\napp/b:3\n", "kv get -recurse"},
      {"CreateIndex      7\nFlags            0\n", "kv get -detailed"},
      {"\x1f\x8b\x08\x08", "gzip"},
      {"REDIS0010\xfa\tredis-ver", "RDB"},
      {"*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n", "AOF"},
      {"SELECT 0\nSET a \"1,2\"\n", "commands of Redis"},
      {"1) \"a,b\"\n2) \"c,d\"\n", "redis-cli"},
      {"db=0 \"a\" -> \"1\"\n", "rdb --command diff"},
      {R"({"db":0,"key":"a","ttl":-1,"type":"string","value":"1","size":1})", "a dump of Redis"},
      {R"([{"db":0,"key":"a","size":9,"type":"hash","hash":{}}])", "a dump of Redis"},
      {R"({"a":{"type":"string","value":"1"},"b":{"ttl":5,"type":"list","value":[]}})",
       "redis-dump-load"},
  };
  for (const auto& [text, name] : cases) EXPECT_THAT(ReadText(text), Refuses(name)) << text;
}

TEST(ForeignDumpTest, YamlIsRefusedByContentOrFileNameAndPointsToApply) {
  for (const char* text : {"hosts: [a, b]\nports: [1, 2]\n", "# a, b\r\nserver:\r\n  port: 80\r\n",
                           "---\n- name: a, b\n  when: x=1\n", "color: blue\n"}) {
    EXPECT_THAT(ReadText(text), Refuses("seems to be YAML")) << text;
  }
  EXPECT_THAT(Said("- a,b\n", {.file_name = "list.YML"}), HasSubstr("slipctl apply"));
  EXPECT_THAT(Said("ports = [80, 443]\n", {.file_name = "a.toml"}), HasSubstr("slipctl apply"));
  EXPECT_EQ(Said("PORT=80\n", {.file_name = "a.conf"}), "");
  EXPECT_EQ(Said("re: tea,3\n", {.file_name = "a.csv"}), "");
  EXPECT_THAT(Said("Re: tea,3\n"), HasSubstr("but may be YAML"));
  EXPECT_EQ(Said(R"({"a":"1"})", {.file_name = "a.yaml"}), "");
  EXPECT_EQ(Said("color: blue\n", {.file_name = "a.properties"}), "");
}

TEST(ForeignDumpTest, IsReadAsTheUserSays) {
  EXPECT_THAT(ReadText(R"({"a":{"type":"string","value":"1"}})",
                       {.dialect = {.format = ImportFormat::kJsonEntries}}),
              IsOkAndHolds(Pairs{{"a", R"({"type":"string","value":"1"})"}}));
  EXPECT_THAT(ReadText(R"({"db":0,"key":"a","type":"string","value":"1"})",
                       {.dialect = {.columns = {"key", "value"}}}),
              IsOkAndHolds(Pairs{{"a", "1"}}));
}

TEST(ForeignDumpTest, IsNamedIfItAlsoReadsAsAKnownForm) {
  EXPECT_THAT(Said("app/a:1,2\n"), HasSubstr("but may be the output of `consul kv get"));
  EXPECT_THAT(Said("SET a 1,2\n"), HasSubstr("but may be commands of Redis"));
  EXPECT_THAT(Said(R"({"key":"YQ==","value":"MQ=="})"), HasSubstr("may be base64"));
  EXPECT_THAT(Said(R"({"app/a":"MQ==","app/b":"YSxi"})"), HasSubstr("may be base64"));
  EXPECT_THAT(Said(R"({"items": [{"key": "a", "value": 1}]})"), HasSubstr("as one value"));
}

TEST(ForeignDumpTest, IsNotSeenInFilesThatResembleOne) {
  for (const char* text : {
           "app/a:1\tx\napp/b:2\ty\n",
           "/a\t1\n/b\t2\n",
           "/a,1\n/b,2\n",
           "SET a\t1\n",
           "REDIS001\tx\n",
           "REDIS001=x\n",
           R"({"action":"get","limit":5})",
           R"({"a":{"type":"string","max":5}})",
           R"({"key":"a","value":"MQ==","encoding":"utf8"})",
           R"({"items":[{"id":1}]})",
       }) {
    EXPECT_EQ(Said(text), "") << text;
  }
  EXPECT_EQ(Said("/a\n/b\n/c\n", {.mode = ImportMode::kDelete}), "");
}

}  // namespace
}  // namespace slipstream::cli
