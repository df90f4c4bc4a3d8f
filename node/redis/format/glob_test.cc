#include "node/redis/format/glob.h"

#include <fnmatch.h>

#include <array>

#include "base/random.h"
#include "gtest/gtest.h"

namespace slipstream::node::redis {
namespace {

TEST(GlobTest, AgreesWithTheShellOnRandomPatterns) {
  constexpr std::array kParts = {"a", "b", "*", "*", "?", "[ab]", "[^a]", "[a-c]", "\\*"};
  base::Random rng(1);
  for (int round = 0; round < 20'000; ++round) {
    std::string pattern;
    std::string text;
    for (size_t left = rng.Below(6); left > 0; --left) pattern += kParts[rng.Below(kParts.size())];
    for (size_t left = rng.Below(7); left > 0; --left) text += "abc*"[rng.Below(4)];
    ASSERT_EQ(Glob(pattern).Matches(text), fnmatch(pattern.c_str(), text.c_str(), 0) == 0)
        << pattern << " " << text;
  }
}

TEST(GlobTest, EndsOnAPatternThatWouldBacktrackForEver) {
  std::string pattern;
  for (int star = 0; star < 100; ++star) pattern += "*a";
  EXPECT_FALSE(Glob(pattern + "b").Matches(std::string(4096, 'a')));
}

TEST(GlobTest, ThePrefixEndsAtTheFirstWildcard) { EXPECT_EQ(Glob("a\\*b?c").prefix(), "a*b"); }

}  // namespace
}  // namespace slipstream::node::redis
