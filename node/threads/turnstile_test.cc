#include "node/threads/turnstile.h"

#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

TEST(TurnstileTest, AdmitsInOrderAsFarAsThereIsRoom) {
  Turnstile turnstile(10);
  std::vector<size_t> begun;
  for (const size_t weight : {6, 4, 11, 1})
    turnstile.Enter(weight, [&begun, weight] { begun.push_back(weight); });
  turnstile.Leave(6);
  EXPECT_THAT(begun, testing::ElementsAre(6, 4));
  turnstile.Leave(4);
  EXPECT_THAT(begun, testing::ElementsAre(6, 4, 11));
  turnstile.Leave(11);
  EXPECT_THAT(begun, testing::ElementsAre(6, 4, 11, 1));
}

TEST(TurnstileTest, GetsThroughALongQueueOfCallsThatEndAtOnce) {
  constexpr int kCount = 100'000;
  Turnstile turnstile(1);
  turnstile.Enter(1, [] {});
  int ended_count = 0;
  for (int index = 0; index < kCount; ++index) {
    turnstile.Enter(1, [&] {
      turnstile.Leave(1);
      ++ended_count;
    });
  }
  turnstile.Leave(1);
  EXPECT_EQ(ended_count, kCount);
}

}  // namespace
}  // namespace slipstream::node
