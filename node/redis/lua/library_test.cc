#include "node/redis/lua/library.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/random.h"
#include "gtest/gtest.h"
#include "node/redis/lua/reference.h"

namespace slipstream::node::redis {
namespace {

void ExpectAsInLua(absl::string_view body, Words arguments = {}) {
  const absl::optional<Notes> notes = RunBothWays(body, arguments);
  ASSERT_TRUE(notes.has_value()) << body;
  EXPECT_EQ(notes->of_script, notes->of_lua) << body << "\n" << absl::StrJoin(arguments, " | ");
}

// Joins up to `count_max` of the blank-separated `parts`, in which ~ stands for a zero byte.
std::string Draw(base::Random& rng, absl::string_view parts, int count_max) {
  const std::vector<absl::string_view> choices = absl::StrSplit(parts, ' ');
  std::string text;
  for (int left = rng.Below(count_max + 1); left > 0; --left)
    absl::StrAppend(&text, choices[rng.Below(choices.size())]);
  for (char& each : text) each = each == '~' ? '\0' : each;
  return text;
}

TEST(LibraryTest, RandomPatternsMatchAsInLua) {
  constexpr absl::string_view kWellFormed =
      "a b . a* b+ .- .* a? %a- %d* (a*) (.-) (.) ((b?).) () %1 [^a] [a-c]+ %b() %baa %f[%w] "
      "%f[^a] ^ $";
  constexpr absl::string_view kLoose = "a b f 1 0 . * + - - ? ( ) [ [ [^ ] ] % % ^ $ ~ \xff";
  base::Random rng(1);
  for (int round = 0; round < 4000 && !HasFailure(); ++round) {
    const bool is_loose = rng.OneIn(2);
    ExpectAsInLua(kPatternCalls, {Draw(rng, is_loose ? kLoose : "a a a b b 1 ( ) ~", 9),
                                  is_loose ? Draw(rng, kLoose, 7) : Draw(rng, kWellFormed, 4),
                                  Draw(rng, "x % %0 %1 %2", 3), Draw(rng, "- 0 1 3", 2)});
  }
}

TEST(LibraryTest, ClassesAndSetsHaveTheBytesThatTheyHaveInLua) {
  constexpr absl::string_view kBody = "try(string.gsub, ARGV[1], ARGV[2], '')";
  std::string bytes;
  for (int byte = 0; byte < 256; ++byte) bytes += static_cast<char>(byte);
  for (const char name : bytes) ExpectAsInLua(kBody, {bytes, std::string{'%', name}});
  for (const char* set : {"[]]", "[^]]", "[a-]", "[]-a]", "[c-a]", "[#-%%]", "[%a-z]", "[a-\xff]"})
    ExpectAsInLua(kBody, {bytes, set});
}

TEST(LibraryTest, APatternHasAtMost32Captures) {
  ExpectAsInLua("for count = 32, 33 do try(string.find, '', ('()'):rep(count)) end");
}

TEST(LibraryTest, RandomCallsOnTablesGiveWhatTheyGiveInLua) {
  base::Random rng(1);
  for (int round = 0; round < 200 && !HasFailure(); ++round) {
    for (const char* function :
         {"unpack", "table.concat", "table.insert", "table.maxn", "table.remove"}) {
      ExpectAsInLua(absl::StrCat("local t = {", Draw(rng, "1, 'a', 2.5, true, [7]=7,", 5), "} try(",
                                 function, ", t", Draw(rng, ",-1 ,0 ,1 ,2 ,3 ,6 ,nil", 3),
                                 ") for index = -2, 9 do note(t[index]) end"));
    }
  }
}

TEST(LibraryTest, LongStringsAreBuiltAsInLua) {
  ExpectAsInLua(R"lua(
      for _, count in ipairs{-1, 0, 1, 2, 3, 7, 3000} do
        local text = ('abc'):rep(count)
        note(text, table.concat({1, text, 2}, text), (text .. '-x-'):gsub('%-', text .. '%0'))
      end)lua");
}

}  // namespace
}  // namespace slipstream::node::redis
