// Access: what callers may do by their roles, and with which keys by their grants. Certificates say
// who has which: node/tls/identity.h. The rules are in docs/security.md and docs/grants.md.
#ifndef SLIPSTREAM_NODE_SERVICE_ACCESS_H_
#define SLIPSTREAM_NODE_SERVICE_ACCESS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "storage/key_list.h"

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

// The right to the keys with one prefix. Writing includes reading, because preconditions and
// increments reveal values.
struct Grant {
  Access access = Access::kRead;  // That or kWrite.
  std::string prefix;

  friend bool operator==(const Grant&, const Grant&) = default;
};

inline constexpr size_t kGrantsMax = 16;

// The keys that a caller may use: all, unless the caller is *limited*. Immutable, and cheap to
// copy.
class Grants {
 public:
  Grants() = default;
  // Returns those of a limited caller. INVALID_ARGUMENT for no grant, more than kGrantsMax, an
  // empty prefix, or a grant that `role` cannot have.
  static absl::StatusOr<Grants> Limit(Role role, std::vector<Grant> grants);

  bool is_limited() const { return grants_ != nullptr; }
  // Empty unless the caller is limited.
  absl::Span<const Grant> list() const;

  // The next two return PERMISSION_DENIED (ACCESS_DENIED) unless a grant gives `access`.
  absl::Status CheckKey(absl::string_view key, Access access) const {
    return is_limited() ? CheckLimitedKey(key, access) : absl::OkStatus();
  }
  // One grant must hold the whole range. A filtered list would look complete, and a program that
  // synchronizes by it would delete the rest.
  absl::Status CheckRange(const storage::ListRange& range, Access access) const;

  // Returns `status` as the caller may see it. A fault of storage may name a foreign key's hash.
  absl::Status Conceal(absl::Status status) const;

  // For people, of a limited caller: read "config/", write "shop/17/".
  std::string InWords() const;

  friend bool operator==(const Grants& a, const Grants& b) { return a.list() == b.list(); }

 private:
  absl::Status CheckLimitedKey(absl::string_view key, Access access) const;
  absl::Status Refusal(absl::string_view what, Access access) const;

  // Shared, as each call copies its caller's identity.
  std::shared_ptr<const std::vector<Grant>> grants_;
};

// Returns "read" or "write", for the access of a grant.
absl::string_view VerbOf(Access access);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_ACCESS_H_
