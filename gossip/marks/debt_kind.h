// DebtKind: what a node's debt (debt.h) means for its reads.
#ifndef SLIPSTREAM_GOSSIP_MARKS_DEBT_KIND_H_
#define SLIPSTREAM_GOSSIP_MARKS_DEBT_KIND_H_

#include <cstdint>

namespace slipstream::gossip {

// From the mildest to the gravest.
enum class DebtKind : uint8_t {
  kNone,
  kSoft,      // The node has all that a majority has. It asks the rest, and can do without them.
  kUnknown,   // It has yet to hear what its voters have.
  kHeldBack,  // It lacks writes that a majority has, as they are from the future of its clock.
  kHard,      // It lacks writes, and must not answer from its own copy alone.
};

// Whether the node's own copy is no answer to a client.
constexpr bool IsBehind(DebtKind kind) { return kind >= DebtKind::kUnknown; }

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_DEBT_KIND_H_
