#include "node/replica/command.h"

namespace slipstream::node {
namespace {

// What Protobuf adds, at most.
constexpr size_t kCommandOverheadBytes = 64;
constexpr size_t kConditionOverheadBytes = 32;

}  // namespace

size_t Command::MessageBytes() const {
  size_t bytes =
      kCommandOverheadBytes + key.size() + value.size() + token.size() * sizeof(base::Version);
  for (const Condition& each : conditions) bytes += kConditionOverheadBytes + each.value.size();
  return bytes;
}

}  // namespace slipstream::node
