// AuditParts: chooses the subtrees that a partial audit compares. Under a heavy load a tree is
// never settled, and to hash all of a large one at once would hold writes up for many seconds.
// Rules: docs/internals/replication.md.
#ifndef SLIPSTREAM_MERKLE_AUDIT_PARTS_H_
#define SLIPSTREAM_MERKLE_AUDIT_PARTS_H_

#include <cstdint>

#include "base/key_id.h"

namespace slipstream::merkle {

// One for each peer. Not thread-safe; owned by the replica's protocol path.
class AuditParts {
 public:
  // The shares are of all key_ids.
  struct Situation {
    uint64_t entry_count = 0;  // Of the store, about.
    double unsettled_share = 0;
    double share_min = 0;      // The least that this audit must compare.
    uint64_t fault_count = 0;  // Since the node's start.
  };

  // An audit is partial if more than `entries_max` entries are unsettled. The first part lies at
  // `start`.
  AuditParts(uint64_t entries_max, const base::KeyId& start)
      : entries_max_(entries_max), place_(start) {}

  // Returns whether the audit that now begins is partial. It then has at least one part, and goes
  // on where the last one ended or failed.
  bool Begin(const Situation& situation);
  base::KeyPrefix current() const { return base::MakePrefix(place_, bit_count_); }
  // The current part was compared. Returns whether this audit has another.
  bool Advance();

 private:
  const uint64_t entries_max_;
  base::KeyId place_;
  int bit_count_ = 0;
  double due_share_ = 0;
  uint64_t fault_count_ = 0;
};

}  // namespace slipstream::merkle

#endif  // SLIPSTREAM_MERKLE_AUDIT_PARTS_H_
