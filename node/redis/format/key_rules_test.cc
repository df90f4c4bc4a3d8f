#include "node/redis/format/key_rules.h"

#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node::redis {
namespace {

TEST(KeyRulesTest, TheFirstPatternThatMatchesCounts) {
  const KeyRules rules = KeyRules::Parse({"*_LOCK=serial, redis/0/s:*=session, *=local"}).value();
  EXPECT_EQ(rules.ModeOf("redis/0/s:1_LOCK"), Mode::kSerial);
  EXPECT_EQ(rules.ModeOf("redis/0/s:1"), Mode::kSession);
  EXPECT_EQ(rules.ModeOf("redis/1/s:1"), Mode::kLocal);
}

TEST(KeyRulesTest, RefusesWhatWouldSilentlyDoSomethingElse) {
  const std::pair<KeyRules::Texts, const char*> cases[] = {
      {{"redis/0/*=local"}, "needs a last rule"},
      {{"sess:*=session,*=local"}, "matches no key"},
      {{"*=local,*_LOCK=serial"}, "never apply"},
      {{"*=quorum"}, "PATTERN=MODE"},
      {{"*=local", "0=a/,1=a/b/"}, "overlaps database 0"},
      {{"*=local", "1=a/"}, "lacks database 0"},
      {{"*=session", "0="}, "the mode session needs"},
  };
  for (const auto& [texts, words] : cases)
    EXPECT_THAT(KeyRules::Parse(texts).status().ToString(), ::testing::HasSubstr(words));
}

}  // namespace
}  // namespace slipstream::node::redis
