#include "node/redis/key_latches.h"

#include <functional>

namespace slipstream::node::redis {

KeyLatches::Hold::Hold(KeyLatches* owner, absl::Span<const std::string> keys) : owner_(*owner) {
  for (const std::string& key : keys) wanted_.set(std::hash<std::string>()(key) % wanted_.size());
  absl::MutexLock lock(&owner_.mutex_);
  owner_.mutex_.Await(absl::Condition(this, &Hold::AreFree));
  owner_.held_ |= wanted_;
}

KeyLatches::Hold::~Hold() {
  absl::MutexLock lock(&owner_.mutex_);
  owner_.held_ ^= wanted_;
}

bool KeyLatches::Hold::AreFree() const { return (owner_.held_ & wanted_).none(); }

}  // namespace slipstream::node::redis
