// Identity: who a certificate is for, and what that one may do. It stands in the certificate as one
// URI among the alternative names: slipstream://CLUSTER/ROLE/NAME. The grants of a limited client
// follow as a query, such as ?read=config%2F&write=shop%2F17%2F.
#ifndef SLIPSTREAM_NODE_TLS_IDENTITY_H_
#define SLIPSTREAM_NODE_TLS_IDENTITY_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "node/service/access.h"

namespace slipstream::node {

struct Identity {
  std::string cluster;
  Role role = Role::kReader;
  std::string name;
  Grants grants = {};
  friend bool operator==(const Identity&, const Identity&) = default;
};

// A common name of X.509 is no longer.
inline constexpr size_t kIdentityPartBytesMax = 64;
inline constexpr size_t kIdentityUriBytesMax = 2048;

// Returns whether `text` can be the name of a cluster, a node or a client in a certificate:
// letters, digits, and . _ - after the first character.
bool IsIdentityPart(absl::string_view text);

// "reader", "writer", "admin", "peer".
absl::string_view RoleName(Role role);
// INVALID_ARGUMENT naming the roles that there are.
absl::StatusOr<Role> ParseRole(absl::string_view text);

std::string ToUri(const Identity& identity);
// INVALID_ARGUMENT if `uri` is not what ToUri returns.
absl::StatusOr<Identity> ParseIdentity(absl::string_view uri);
// Returns whether `uri` is meant to limit an identity, even if it is invalid.
bool NamesGrants(absl::string_view uri);

// "reader bob of the cluster shop", for people.
std::string InWords(const Identity& identity);

// PERMISSION_DENIED (ACCESS_DENIED) unless `identity` may do what needs `access`.
absl::Status CheckAccess(const Identity& identity, Access access);
// The same error if `identity` is limited to prefixes.
absl::Status CheckUnlimited(const Identity& identity);

// Returns whether `identity` may do all that `other` may.
bool HasRightsOf(const Identity& identity, const Identity& other);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_TLS_IDENTITY_H_
