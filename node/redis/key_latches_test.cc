#include "node/redis/key_latches.h"

#include <string>
#include <thread>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node::redis {
namespace {

TEST(KeyLatchesTest, ThreadsThatShareAKeyTakeTurnsInWhateverOrderTheyNameIt) {
  constexpr int kRoundCount = 50;
  KeyLatches latches;
  int count = 0;
  const auto count_up = [&](const std::vector<std::string>& keys) {
    for (int round = 0; round < kRoundCount; ++round) {
      const KeyLatches::Hold hold(&latches, keys);
      const int before = count;
      std::this_thread::yield();
      count = before + 1;
    }
  };
  const std::vector<std::vector<std::string>> plans = {
      {"a", "b"}, {"b", "a"}, {"a", "a"}, {"c", "a"}};
  std::vector<std::thread> threads;
  for (const auto& keys : plans) threads.emplace_back(count_up, keys);
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(count, kRoundCount * std::ssize(plans));
}

}  // namespace
}  // namespace slipstream::node::redis
