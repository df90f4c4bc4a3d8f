// EdgeSide: the side of a mirror that is the edge. Unlike a client, the mirror sees there why a key
// is absent, and has a say in what the node forgets.
#ifndef SLIPSTREAM_NODE_MIRROR_EDGE_SIDE_H_
#define SLIPSTREAM_NODE_MIRROR_EDGE_SIDE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/digest.h"
#include "base/version.h"
#include "node/mirror/side.h"
#include "storage/key_list.h"

namespace slipstream::node {

// What an edge has of a key, whatever its clock says.
struct KeyRecord {
  enum class State {
    kUnknown,  // It was never written here, or is collected, or its record was lost.
    kDamaged,  // `content` has only its expiry, if that is known. A delete is never damaged.
    kDropped,  // Its value had expired by the edge's clock. `content` has only that time.
    kDeleted,
    kStored,
  };

  State state = State::kUnknown;
  KeyContent content = {};
  base::Hlc hlc = 0;                              // Of its version, if that is known.
  absl::optional<base::ValueDigest> digest = {};  // Of a damaged value, if that is known.
};

// Its watch replies on the executor, and at once. It reads the node's own copy even if that is
// incomplete, as only the mirror can complete it.
class EdgeSide : public MirrorSide {
 public:
  struct Facts {
    uint64_t node_id = 0;
    uint64_t damage_stamp = 0;   // It changes when a key is found damaged, which no watch tells of.
    base::Hlc floor = 0;         // Tombstones up to this HLC may be gone.
    bool wants_floor = false;    // As FloorKeeper::wants_floor.
    bool lacks_records = false;  // As ReplicaStore::lacks_records.
    bool has_unread_pages = false;                    // Some of those records may yet return.
    absl::Duration grace = absl::InfiniteDuration();  // As ReplicaOptions::expired_grace.
  };

  struct Writes {
    struct Write {
      std::string key;
      base::Hlc hlc = 0;
      uint64_t expires_at_ms = 0;
      absl::optional<base::ValueDigest> digest = {};  // None if the value was dropped.
    };
    std::vector<Write> writes = {};
    absl::optional<storage::ListRange> rest = {};  // None at the end.
  };

  // What the node must not forget.
  struct Hold {
    base::Hlc tombstones_after = 0;  // Of all keys, as there is one floor.
    base::Hlc values_after = 0;      // Those of the range, even if they have expired.
    bool is_firm = false;            // Else a disk that is nearly full lets these values go.
  };

  // Has the watch tell its news now, even if there is no change.
  virtual void FlushWatch() = 0;
  // As Read at QUORUM. DATA_LOSS if one of several keys is damaged.
  virtual void ReadRecords(std::vector<std::string> keys, Reply<std::vector<KeyRecord>> reply) = 0;
  // Looks at the first keys of `range`, and lists the values that were put after `after`, also
  // those that have expired.
  virtual void ListWrites(const storage::ListRange& range, base::Hlc after,
                          Reply<Writes> reply) = 0;
  // Of each range the last call counts.
  virtual void SetHold(const storage::ListRange& range, const Hold& hold) = 0;
  // As FloorKeeper::LimitExpiry, but a disk that is nearly full goes by the node's own clock.
  virtual void LimitExpiry(absl::Time passed) = 0;

  virtual Facts facts() const = 0;
  // Those of `range` whose names are known.
  virtual std::vector<std::string> DamagedKeys(const storage::ListRange& range) const = 0;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_EDGE_SIDE_H_
