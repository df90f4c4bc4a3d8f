#include "storage/key_state.h"

#include <cstdint>
#include <set>

#include "absl/time/time.h"
#include "base/random.h"
#include "gtest/gtest.h"

namespace slipstream::storage {
namespace {

constexpr uint64_t kStartMs = 1'800'000'000'000;
constexpr uint64_t kHourMs = 3'600'000;

base::Hlc HlcAt(uint64_t ms) {
  return base::HlcFromTime(absl::FromUnixMillis(static_cast<int64_t>(ms)));
}

TEST(KeyStateTest, AKeyLapsesOnlyWhenItsEntryIsCollectable) {
  base::Random rng(1);
  int lapsed_count = 0;
  for (int round = 0; round < 100'000; ++round) {
    const uint64_t span_ms = uint64_t{2} << rng.Below(24);
    const auto any_ms = [&] { return kStartMs + rng.Below(span_ms); };
    const Entry entry{.version = {.hlc = HlcAt(any_ms()) + rng.Below(3)},
                      .expires_at_ms = any_ms()};
    const Floor floor{.hlc = HlcAt(any_ms()), .expiry_horizon_ms = any_ms()};
    if (!HasLapsed(StateOf(entry), floor)) continue;
    ++lapsed_count;
    ASSERT_TRUE(IsCollectable(entry, floor)) << "round " << round;
  }
  EXPECT_GT(lapsed_count, 1000);
}

TEST(KeyStateTest, AKeyLapsesWithinAnEighthOfItsLifetime) {
  for (uint64_t lifetime_ms = 1; lifetime_ms < 10'000 * kHourMs; lifetime_ms *= 3) {
    const uint64_t later_ms = kStartMs + lifetime_ms + lifetime_ms / 8 + 1000;
    EXPECT_TRUE(HasLapsed(BoundOf(HlcAt(kStartMs), kStartMs + lifetime_ms),
                          {.hlc = HlcAt(later_ms), .expiry_horizon_ms = later_ms}))
        << lifetime_ms;
  }
}

TEST(KeyStateTest, ASessionThatIsProlongedEachSecondChangesItsStateRarely) {
  std::set<KeyState> states;
  for (uint64_t now_ms = kStartMs; now_ms < kStartMs + kHourMs; now_ms += 1000)
    states.insert(BoundOf(HlcAt(now_ms), now_ms + kHourMs));
  EXPECT_LE(states.size(), 17u);
}

TEST(KeyStateTest, OnlyABoundThatFitsLapses) {
  const Floor floor{.hlc = UINT64_MAX, .expiry_horizon_ms = UINT64_MAX};
  EXPECT_TRUE(HasLapsed(BoundOf(1, 1), floor));
  EXPECT_FALSE(HasLapsed(BoundOf(1, UINT64_MAX), floor));
  for (const KeyState state : {KeyState::kGone, KeyState::kLive, KeyState::kMayExpire})
    EXPECT_FALSE(HasLapsed(state, floor));
}

}  // namespace
}  // namespace slipstream::storage
