// MirrorSide: the calls that a mirror makes, at one node of the hub or of the edge. They are those
// of an ordinary client.
#ifndef SLIPSTREAM_NODE_MIRROR_SIDE_H_
#define SLIPSTREAM_NODE_MIRROR_SIDE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/marks/level.h"
#include "node/service/ranges/digest_run.h"
#include "storage/key_list.h"

namespace slipstream::node {

// What travels of a live key.
struct KeyContent {
  std::string value;
  uint64_t expires_at_ms = 0;
  base::Hlc hlc = 0;  // Of its version at the side that was read. That does not travel.

  friend bool operator==(const KeyContent& a, const KeyContent& b) {
    return a.value == b.value && a.expires_at_ms == b.expires_at_ms;
  }
};

// None for a key that is absent, deleted or expired.
using MaybeContent = absl::optional<KeyContent>;

struct KeyAndVersion {
  std::string key;
  base::Version version = {};
};

struct KeyAndContent {
  std::string key;
  MaybeContent content;
};

// Thread-compatible. Each reply runs once, on any thread, and perhaps before the call returns or
// after the side is gone. Destroying the side cancels what can be cancelled.
class MirrorSide {
 public:
  template <typename Result>
  using Reply = std::function<void(absl::StatusOr<Result>)>;

  struct News {
    std::vector<KeyAndVersion> changes = {};
    bool is_first = false;     // No change is missed from now on.
    bool fell_behind = false;  // Changes were missed, and the watch has ended.
    // All changes up to this moment of the side's clock have been told; 0: it does not say.
    base::Hlc moment = 0;
    bool is_mended = false;  // The hub node was behind or incomplete, and is so no more.
  };

  struct Page {
    std::vector<std::string> keys;
    bool is_last = false;            // Else it is full.
    bool has_missed_damage = false;  // Keys may be left out, as their records are damaged or lost.
  };

  // Writes of which all or none take place.
  struct Batch {
    std::vector<KeyAndContent> conditions = {};  // Each key must have this value, or be absent.
    std::vector<std::string> lacking_keys = {};  // At an edge: as Precondition::Kind::kLacking.
    std::vector<KeyAndContent> writes = {};
    bool is_urgent = false;  // At an edge: as in storage::Mutation.
    gossip::Level level = gossip::Level::kQuorum;
    std::string token = {};
  };

  struct Written {
    std::vector<base::Version> versions;
    std::string token;
  };

  virtual ~MirrorSide() = default;

  // A side has one watch at a time. Unlike the others, `reply` runs again and again, up to an
  // error. At a hub it also runs as a sign of life, and with an error if the node is cut off.
  virtual void Watch(const storage::ListRange& range, Reply<News> reply) = 0;
  virtual void Digest(std::vector<storage::ListRange> ranges, gossip::Level level,
                      Reply<RangeDigests> reply) = 0;
  // Lists the first live keys. UNAVAILABLE if the node is behind.
  virtual void List(const storage::ListRange& range, size_t count_max, Reply<Page> reply) = 0;
  // Reads as many of `keys`, from the front, as an answer holds: one at least, and one at SERIAL.
  // DATA_LOSS if one is damaged, or at a hub may be among records that it lacks.
  virtual void Read(std::vector<std::string> keys, gossip::Level level,
                    Reply<std::vector<MaybeContent>> reply) = 0;
  virtual void Write(Batch batch, Reply<Written> reply) = 0;

  // Returns how many bytes the connection to a hub has carried, also of messages that are under
  // way.
  virtual uint64_t CountMovedBytes() { return 0; }
  // Says that another node of the hub would do no better, so the next side may use this connection.
  virtual void KeepNode() {}
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_SIDE_H_
