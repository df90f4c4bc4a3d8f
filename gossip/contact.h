// Contact: an endpoint that a node calls, and the role that it expects the node there to have.

#ifndef SLIPSTREAM_GOSSIP_CONTACT_H_
#define SLIPSTREAM_GOSSIP_CONTACT_H_

#include <cstdint>
#include <string>

#include "gossip/node_summary.h"

namespace slipstream::gossip {

// Names a place in the epoch. It stays when a node with another data directory takes that place.
using SeatId = uint64_t;

enum class MemberRole : uint8_t {
  kVoter,     // Until there is an epoch, every peer is one.
  kNonVoter,  // It holds all keys, and is in no majority.
  kJoining,   // A non-voter that becomes a voter when it is ready.
  kFormer,    // The present epoch has removed it. It gives records, and gets none.
  kOutsider,  // It is only asked who it is.
};

// Whether a node with `role` has a seat in the epoch.
constexpr bool IsSeated(MemberRole role) { return role <= MemberRole::kJoining; }

// An endpoint that begins with this is no address: its node is reached by its back channel alone.
inline constexpr char kNoAddress = '@';

struct Contact {
  std::string endpoint;
  MemberRole role = MemberRole::kVoter;
  SeatId seat = 0;            // 0: it has none, or there is no epoch.
  NodeId admitted = 0;        // The node that the epoch has in that seat.
  MachineNames machine = {};  // The names of that node's machine.
  // That node cannot call this one, which therefore keeps a back channel open to it.
  bool needs_back_channel = false;

  friend bool operator==(const Contact&, const Contact&) = default;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_CONTACT_H_
