// State: one live key below the floor, on three voters and one non-voter. No node needs to take a
// step, so each may be away for any time.
#ifndef SLIPSTREAM_TESTS_MODEL_POOL_STATE_H_
#define SLIPSTREAM_TESTS_MODEL_POOL_STATE_H_

#include <array>
#include <cstdint>

namespace slipstream::model::pool {

inline constexpr int kVoterCount = 3;
inline constexpr int kNonVoter = kVoterCount;  // The index of the member without a vote.
inline constexpr int kNodeCount = kVoterCount + 1;

using NodeSet = uint8_t;  // The set has a bit for each node.
constexpr NodeSet Only(int node) { return 1 << node; }
inline constexpr NodeSet kVoters = Only(kVoterCount) - 1;
inline constexpr NodeSet kMembers = Only(kNodeCount) - 1;

enum class Copy : uint8_t { kNone, kUnsynced, kSynced };

// A stale node makes a pass to pool, and any other makes one to end its flag.
struct Pass {
  bool has_begun = false;
  NodeSet unread = 0;
};

struct Node {
  Copy copy = Copy::kNone;
  bool is_stale = true;
  bool is_pooled = false;
  Pass pass = {};
};

enum class Violation : uint8_t {
  kNone,
  kKeyDiscarded,
  kPoolMissesKey,  // A node has pooled and lacks the key, although some voter had it all along.
};

struct State {
  std::array<Node, kNodeCount> nodes = {};
  bool has_left_voters = false;  // There was a moment at which no voter had the key.
  Violation violation = Violation::kNone;
};

}  // namespace slipstream::model::pool

#endif  // SLIPSTREAM_TESTS_MODEL_POOL_STATE_H_
