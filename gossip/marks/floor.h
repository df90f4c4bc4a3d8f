// Floor: up to where the members forget deleted and expired keys. See docs/internals/collection.md.

#ifndef SLIPSTREAM_GOSSIP_MARKS_FLOOR_H_
#define SLIPSTREAM_GOSSIP_MARKS_FLOOR_H_

#include <algorithm>
#include <cstdint>

#include "base/version.h"
#include "gossip/marks/token.h"

namespace slipstream::gossip {

// Each part only rises.
struct Floor {
  // Raises each part to that of `other`.
  void Add(const Floor& other) {
    hlc = std::max(hlc, other.hlc);
    expiry_horizon_ms = std::max(expiry_horizon_ms, other.expiry_horizon_ms);
    deletes.Add(other.deletes);
  }
  // Whether both make the same entries collectable.
  bool IsLevelWith(const Floor& other) const {
    return hlc == other.hlc && expiry_horizon_ms == other.expiry_horizon_ms;
  }

  base::Hlc hlc = 0;               // Every member has every write up to here.
  uint64_t expiry_horizon_ms = 0;  // What expires by then has expired for every member.
  Token deletes = {};              // Covers every delete that is forgotten.
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_FLOOR_H_
