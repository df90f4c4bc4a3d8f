#include "node/redis/lua/script.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node::redis {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

// Returns the reply of a script, or the message of its failure. Its command `reply` is answered
// with its argument, and twenty looks after the command `hurry` its time is over.
std::string ResultOf(absl::string_view source, Words arguments = {},
                     Protocol protocol = Protocol::kResp2) {
  bool is_hurried = false;
  int looks_left = 20;
  const auto run_command = [&](Words words, Reply& reply) {
    is_hurried |= words[0] == "hurry";
    words[0] == "reply" ? reply.Append(words[1]) : reply.Integer(words.size() - 1);
  };
  const auto is_given_up = [&] { return is_hurried && --looks_left < 0; };
  std::string text;
  Reply reply(&text, protocol);
  const absl::Status status = RunScript({source, {}, arguments, run_command, is_given_up}, reply);
  return status.ok() ? text : std::string(status.message());
}

TEST(ScriptTest, EndsAtItsTimeWhateverItCalls) {
  constexpr absl::string_view kSetUp = R"lua(
      local text, list = ('a'):rep(5000), {}
      for index = 1, 4000 do list[index] = index end
      local function spin() while true do end end
      redis.call('hurry'); )lua";
  EXPECT_EQ(ResultOf(absl::StrCat(kSetUp, "return #text:match('^%s*(.-)%s*$')")), ":5000\r\n");
  for (const char* body :
       {"spin()",
        "while true do pcall(spin) end",
        "xpcall(spin, spin)",
        "xpcall(error, spin)",
        "text:find('%w+@')",
        "pcall(string.match, text, ('a*'):rep(20) .. 'b')",
        "text:gmatch('.-b')()",
        "text:gsub('%bab', '')",
        "text:find('^(a*)%1b')",
        "text:gsub('', '')",
        "(''):gsub('', ('%0'):rep(5000))",
        "table.concat(list)",
        "table.insert(list, -2^31, 1)",
        "table.maxn(list)",
        "table.remove(list, 1)",
        "table.sort(list)",
        "table.foreach(list, redis.debug)",
        "unpack(list)",
        "redis.call('reply', '*5000\\r\\n' .. (':1\\r\\n'):rep(5000))",
        "return list",
        "local long = text:rep(2000) for _ = 1, 20 do local _ = long < long end"}) {
    EXPECT_THAT(ResultOf(absl::StrCat(kSetUp, body)), HasSubstr("limit on time")) << body;
  }
}

TEST(ScriptTest, EndsAfterItsInstructionsIfTheClockStands) {
  EXPECT_THAT(ResultOf("while true do end"), HasSubstr("limit on instructions"));
}

TEST(ScriptTest, CannotCatchTheLimitOnMemory) {
  for (const char* call :
       {"string.rep, long, 2^31 - 1", "string.match, '', long:rep(2)", "table.concat, many",
        "redis.call, unpack(many)", "math.max, unpack(many)", "math.min, unpack(many)",
        "string.char, unpack(many)", "string.format, ('%d'):rep(65), unpack(many)"}) {
    EXPECT_THAT(ResultOf(absl::StrCat("local long, many = ('0'):rep(2^20), {} "
                                      "for index = 1, 65 do many[index] = long end pcall(",
                                      call, ")")),
                HasSubstr("limit on memory"))
        << call;
  }
}

TEST(ScriptTest, GarbageDoesNotCountAsMemory) {
  EXPECT_EQ(ResultOf("local last for n = 1, 100 do last = ARGV[1] .. n end return #last - #ARGV[1]",
                     {std::string(1 << 20, 'a')}),
            ":3\r\n");
}

TEST(ScriptTest, HoldsAndDeletes50000Keys) {
  std::string keys;
  Reply reply(&keys, Protocol::kResp2);
  reply.Array(50'000);
  for (int number = 0; number < 50'000; ++number) reply.Bulk(absl::StrCat("cache:posts:", number));
  EXPECT_EQ(ResultOf(R"lua(
      local keys, count = redis.call('reply', ARGV[1]), 0
      for _, key in ipairs(keys) do
        if key:match('^cache:%a+:%d+$') then count = count + redis.call('del', key) end
      end
      for first = 1, #keys, 5000 do
        count = count + redis.call('del', unpack(keys, first, first + 4999))
      end
      return count)lua",
                     {keys}),
            ":100000\r\n");
}

TEST(ScriptTest, AReplyWithoutAnEndExceedsALimit) {
  for (const char* body : {"t[1] = t", "t.map = {[t] = 1}", "for _ = 1, 30 do t = {t, t} end"})
    EXPECT_THAT(ResultOf(absl::StrCat("local t = {} ", body, " return t")),
                HasSubstr("size of its reply"));
}

TEST(ScriptTest, NothingOverflowsTheStack) {
  EXPECT_EQ(ResultOf("return #('a'):rep(3e5):match(('a?'):rep(3e5))"), ":300000\r\n");
  EXPECT_THAT(ResultOf("local function f() ('a'):gsub('.', f) end f()"),
              HasSubstr("stack overflow"));
  EXPECT_THAT(ResultOf("unpack({}, -2^31, 2^31 - 1)"), HasSubstr("too many results"));
  EXPECT_EQ(ResultOf("return unpack({1}, -2^31, -2^31)"), "$-1\r\n");
}

TEST(ScriptTest, TakesNestedArraysAndTheNullArray) {
  EXPECT_EQ(ResultOf("return redis.call('reply', ARGV[1])", {"*3\r\n*-1\r\n*1\r\n*0\r\n:1\r\n"}),
            "*3\r\n$-1\r\n*1\r\n*0\r\n:1\r\n");
}

TEST(ScriptTest, PassesOnEachTypeOfResp3) {
  for (const char* reply :
       {"_\r\n", ",1.5\r\n", ",-inf\r\n", "%1\r\n:1\r\n~1\r\n:2\r\n", "=5\r\ntxt:a\r\n"})
    EXPECT_EQ(
        ResultOf("redis.setresp(3) return redis.call('reply', ARGV[1])", {reply}, Protocol::kResp3),
        reply);
}

TEST(ScriptTest, MayAssignGlobalsWhichNoOtherRunSees) {
  EXPECT_EQ(ResultOf("a, b = 1, nil function f() return b or a end return f()"), ":1\r\n");
  EXPECT_THAT(ResultOf("return a"), StartsWith("-ERR user_script:1:"));
}

TEST(ScriptTest, NamesWhatItLacks) {
  for (const char* name : {"bit", "cjson", "cmsgpack", "coroutine", "loadstring", "os", "struct"})
    EXPECT_THAT(ResultOf(absl::StrCat("return ", name)), HasSubstr(absl::StrCat("'", name, "'")));
}

TEST(ScriptTest, ASeedDoesNotOutlastItsRun) {
  constexpr absl::string_view kSource =
      "local a = math.random() .. math.random() math.randomseed(1) return a";
  EXPECT_NE(ResultOf(kSource), ResultOf(kSource));
}

TEST(ScriptTest, OnlyTheFirstLineForbidsWrites) {
  EXPECT_TRUE(ForbidsWrites("#!lua flags=allow-oom,no-writes\r\nreturn 1"));
  EXPECT_FALSE(ForbidsWrites("#!lua flags=allow-oom\n-- flags=no-writes"));
  EXPECT_FALSE(ForbidsWrites("return 1"));
}

TEST(ScriptTest, RefusesBytecode) {
  for (const char* source : {"\x1bLuaQ", "#!lua\n\x1bLuaQ"})
    EXPECT_THAT(CheckScript(source), base::testing::StatusIs(absl::StatusCode::kInvalidArgument));
}

}  // namespace
}  // namespace slipstream::node::redis
