// Floor: up to where the members forget deleted and expired keys. See docs/internals/collection.md.

#ifndef SLIPSTREAM_GOSSIP_MARKS_FLOOR_H_
#define SLIPSTREAM_GOSSIP_MARKS_FLOOR_H_

#include "base/floor.h"
#include "gossip/marks/token.h"

namespace slipstream::gossip {

// What it covers only grows.
struct Floor : base::Floor {
  const base::Floor& bounds() const { return *this; }
  void Add(const Floor& other) {
    base::Floor::Add(other);
    deletes.Add(other.deletes);
  }
  // Whether both make the same entries collectable.
  bool IsLevelWith(const Floor& other) const { return bounds() == other.bounds(); }

  Token deletes = {};  // Covers every delete that is forgotten.
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_FLOOR_H_
