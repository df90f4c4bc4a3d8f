// SkippedKeys: the keys that a run cannot copy for now, so that they hold up no others.
#ifndef SLIPSTREAM_NODE_MIRROR_SKIPPED_KEYS_H_
#define SLIPSTREAM_NODE_MIRROR_SKIPPED_KEYS_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "node/mirror/dirty_set.h"
#include "storage/key_list.h"

namespace slipstream::node {

// Not thread-safe; owned by the copier.
class SkippedKeys {
 public:
  static constexpr size_t kNamedMax = 1000;

  enum class Until {
    kLater,
    kChanged,  // It is too large. To try it again would only cost its traffic.
    kRoom,     // The upload has reached its --bytes-max.
  };
  struct Skip {
    absl::Status why;
    Until until = Until::kLater;
    bool is_gap = false;  // The edge lacks it, and must not call it absent.
  };

  void Add(const std::string& key, Skip skip);
  void Remove(const std::string& key) { named_.erase(key); }

  // Names one of them; OK if there is none.
  absl::Status problem() const;
  // All of `whole` if there are too many.
  std::vector<storage::ListRange> Gaps(const storage::ListRange& whole) const;

  // Makes them dirty again. Of those that wait for room it takes only one, unless room was found.
  enum class Room { kUnknown, kFound };
  void Retry(Room room, absl::Time now, DirtySet& dirty);
  bool waits_for_room(const std::string& key) const;

 private:
  std::map<std::string, Skip> named_;
  std::map<Until, Skip> unnamed_;  // One stands for all of its kind.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_SKIPPED_KEYS_H_
