#include "gossip/marks/key_poll.h"

#include <algorithm>

namespace slipstream::gossip {

void KeyPoll::Note(absl::Span<const base::KeyId> asked, absl::Span<const base::Version> versions) {
  const auto found = std::lower_bound(asked.begin(), asked.end(), key_id);
  if (found == asked.end() || *found != key_id || versions.size() != asked.size()) {
    is_complete = false;
    return;
  }
  const base::Version& version = versions[found - asked.begin()];
  newest = std::max(newest, version);
  oldest = std::min(oldest, version);
}

}  // namespace slipstream::gossip
