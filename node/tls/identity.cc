#include "node/tls/identity.h"

#include <algorithm>
#include <array>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/error_reason.h"
#include "base/status_macros.h"

namespace slipstream::node {
namespace {

constexpr absl::string_view kScheme = "slipstream://";

struct NamedRole {
  Role role;
  absl::string_view name;
};
constexpr std::array kRoles = {NamedRole{Role::kReader, "reader"},
                               NamedRole{Role::kWriter, "writer"}, NamedRole{Role::kAdmin, "admin"},
                               NamedRole{Role::kPeer, "peer"}};

// Who may do what needs `access`, in words.
absl::string_view Needed(Access access) {
  switch (access) {
    case Access::kRead:
      return "a certificate of this cluster";
    case Access::kWrite:
      return "the role writer or admin";
    case Access::kAdminister:
      return "the role admin";
    case Access::kReplicate:
      return "the certificate of a node";
  }
  return "";
}

}  // namespace

bool IsIdentityPart(absl::string_view text) {
  const auto is_allowed = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '.' || c == '_' || c == '-';
  };
  return !text.empty() && text.size() <= kIdentityPartBytesMax &&
         absl::ascii_isalnum(static_cast<unsigned char>(text.front())) &&
         std::all_of(text.begin(), text.end(), is_allowed);
}

absl::string_view RoleName(Role role) {
  for (const NamedRole& named : kRoles) {
    if (named.role == role) return named.name;
  }
  return "";
}

absl::StatusOr<Role> ParseRole(absl::string_view text) {
  for (const NamedRole& named : kRoles) {
    if (named.name == text) return named.role;
  }
  return absl::InvalidArgumentError(
      absl::StrCat("\"", text, "\" is no role; there are reader, writer, admin and peer"));
}

std::string ToUri(const Identity& identity) {
  return absl::StrCat(kScheme, identity.cluster, "/", RoleName(identity.role), "/", identity.name);
}

absl::StatusOr<Identity> ParseIdentity(absl::string_view uri) {
  absl::string_view rest = uri;
  const bool has_scheme = absl::ConsumePrefix(&rest, kScheme);
  const std::vector<absl::string_view> parts = absl::StrSplit(rest, '/');
  if (!has_scheme || parts.size() != 3 || !IsIdentityPart(parts[0]) || !IsIdentityPart(parts[2])) {
    return absl::InvalidArgumentError("it is not slipstream://CLUSTER/ROLE/NAME");
  }
  SLIP_ASSIGN_OR_RETURN(const Role role, ParseRole(parts[1]));
  return Identity{.cluster = std::string(parts[0]), .role = role, .name = std::string(parts[2])};
}

std::string InWords(const Identity& identity) {
  return absl::StrCat(identity.role == Role::kPeer ? "node" : RoleName(identity.role), " ",
                      identity.name, " of the cluster ", identity.cluster);
}

absl::Status CheckAccess(const Identity& identity, Access access) {
  if (MayDo(identity.role, access)) return absl::OkStatus();
  return base::WithReason(absl::PermissionDeniedError(absl::StrCat(
                              InWords(identity), " may not do this: it needs ", Needed(access))),
                          base::kReasonAccessDenied);
}

}  // namespace slipstream::node
