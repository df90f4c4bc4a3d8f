#include "node/redis/port_parts.h"

#include <algorithm>

namespace slipstream::node::redis {

void LastWritten::Note(const base::Version& version) {
  if (version.hlc == 0) return;
  absl::MutexLock lock(&mutex_);
  version_ = std::max(version_, version);
}

base::Version LastWritten::version() const {
  absl::MutexLock lock(&mutex_);
  return version_;
}

}  // namespace slipstream::node::redis
