// Access: the roles that callers have, what calls need, and which role may do what. Who has which
// role is said by certificates: node/tls/identity.h.
#ifndef SLIPSTREAM_NODE_SERVICE_ACCESS_H_
#define SLIPSTREAM_NODE_SERVICE_ACCESS_H_

#include <cstdint>

namespace slipstream::node {

// Each client's role may do what the one before it may.
enum class Role : uint8_t {
  kReader,
  kWriter,
  kAdmin,
  kPeer,  // A node: it replicates, and may read.
};

// What a call needs.
enum class Access : uint8_t {
  kRead,        // Keys, values, and how the cluster is.
  kWrite,       // Keys and values.
  kAdminister,  // What touches the node itself, such as a snapshot on its disk.
  kReplicate,   // What nodes say to each other.
};

constexpr bool MayDo(Role role, Access access) {
  switch (access) {
    case Access::kRead:
      return true;
    case Access::kWrite:
      return role == Role::kWriter || role == Role::kAdmin;
    case Access::kAdminister:
      return role == Role::kAdmin;
    case Access::kReplicate:
      return role == Role::kPeer;
  }
  return false;
}

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_ACCESS_H_
