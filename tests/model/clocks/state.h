// State: one key that expires, on three voters whose clocks may be wrong. The grace is 0.
#ifndef SLIPSTREAM_TESTS_MODEL_CLOCKS_STATE_H_
#define SLIPSTREAM_TESTS_MODEL_CLOCKS_STATE_H_

#include <array>
#include <cstdint>

#include "base/floor.h"
#include "base/version.h"

namespace slipstream::model::clocks {

inline constexpr int kNodeCount = 3;
inline constexpr int kNobody = kNodeCount;

// The true time runs from 1 to this. A key lives for one tick.
inline constexpr uint64_t kLastTick = 3;
// Each write and each new floor takes the next HLC, up to this.
inline constexpr base::Hlc kLastHlc = 4;

// A clock that is ahead shows a time after every expiry, and an unset one a time before all.
enum class Clock : uint8_t { kUnset, kRight, kAhead };
enum class Copy : uint8_t { kValue, kDropped, kGivenUp };

struct Node {
  Clock clock = Clock::kRight;
  Copy copy = Copy::kValue;
};

struct State {
  uint64_t now = 1;
  std::array<Node, kNodeCount> nodes = {};
  int cut_off = kNobody;
  // All nodes have these four at once.
  base::Hlc last_hlc = 1;
  base::Hlc written = 1;
  uint64_t expiry = 2;
  base::Floor floor = {};
  // The value is gone, and no rule could have kept it: its last holder knew no better clock.
  bool is_excused = false;
};

}  // namespace slipstream::model::clocks

#endif  // SLIPSTREAM_TESTS_MODEL_CLOCKS_STATE_H_
