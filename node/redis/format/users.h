// The users of the Redis port, and their file. Layout: docs/internals/redis.md.
#ifndef SLIPSTREAM_NODE_REDIS_FORMAT_USERS_H_
#define SLIPSTREAM_NODE_REDIS_FORMAT_USERS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/digest.h"
#include "node/tls/identity.h"

namespace slipstream::node::redis {

// One password, and what it allows. A name has two while its password is being replaced.
struct User {
  Identity identity;  // Of no cluster.
  bool may_script = false;
  base::Digest password_digest = {};

  friend bool operator==(const User&, const User&) = default;
};

using Users = std::vector<User>;

inline constexpr size_t kUsersFileBytesMax = 1 << 20;

// INVALID_ARGUMENT that names the line.
absl::StatusOr<Users> ParseUsers(absl::string_view text);
std::string FormatUsers(const Users& users);

// As ParseUsers; NOT_FOUND and others if the file cannot be read. Errors name the path.
absl::StatusOr<Users> ReadUsers(const std::string& path);

// Returns null if there is none. Its time does not tell how near a digest is to a right one.
const User* FindUser(const Users& users, const base::Digest& password_digest);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_FORMAT_USERS_H_
