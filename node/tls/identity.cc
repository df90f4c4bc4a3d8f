#include "node/tls/identity.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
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

bool IsPlainInUri(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '.' || c == '_' || c == '-';
}

std::string EncodePrefix(absl::string_view prefix) {
  std::string text;
  for (const char c : prefix) {
    text += IsPlainInUri(c) ? std::string(1, c)
                            : absl::StrFormat("%%%02X", static_cast<unsigned char>(c));
  }
  return text;
}

absl::StatusOr<std::string> DecodePrefix(absl::string_view text) {
  std::string prefix;
  for (size_t i = 0; i < text.size(); ++i) {
    const absl::string_view digits = text.substr(i + 1, 2);
    if (IsPlainInUri(text[i])) {
      prefix += text[i];
    } else if (text[i] == '%' &&
               std::count_if(digits.begin(), digits.end(), absl::ascii_isxdigit) == 2) {
      prefix += absl::HexStringToBytes(digits);
      i += 2;
    } else {
      return absl::InvalidArgumentError(
          "all bytes of a prefix but letters, digits and . _ - must be percent-encoded");
    }
  }
  return prefix;
}

absl::StatusOr<Grants> ParseGrants(absl::string_view query, Role role) {
  std::vector<Grant> grants;
  for (absl::string_view parameter : absl::StrSplit(query, '&')) {
    Grant& grant = grants.emplace_back();
    if (absl::ConsumePrefix(&parameter, "write=")) {
      grant.access = Access::kWrite;
    } else if (!absl::ConsumePrefix(&parameter, "read=")) {
      return absl::InvalidArgumentError("a grant is neither read=PREFIX nor write=PREFIX");
    }
    SLIP_ASSIGN_OR_RETURN(grant.prefix, DecodePrefix(parameter));
  }
  return Grants::Limit(role, std::move(grants));
}

}  // namespace

bool IsIdentityPart(absl::string_view text) {
  return !text.empty() && text.size() <= kIdentityPartBytesMax &&
         absl::ascii_isalnum(static_cast<unsigned char>(text.front())) &&
         std::all_of(text.begin(), text.end(), IsPlainInUri);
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
  std::string uri =
      absl::StrCat(kScheme, identity.cluster, "/", RoleName(identity.role), "/", identity.name);
  absl::string_view separator = "?";
  for (const Grant& grant : identity.grants.list()) {
    absl::StrAppend(&uri, std::exchange(separator, "&"), VerbOf(grant.access), "=",
                    EncodePrefix(grant.prefix));
  }
  return uri;
}

absl::StatusOr<Identity> ParseIdentity(absl::string_view uri) {
  if (uri.size() > kIdentityUriBytesMax) {
    return absl::InvalidArgumentError(absl::StrCat("the name and its grants take ", uri.size(),
                                                   " bytes, of at most ", kIdentityUriBytesMax));
  }
  const size_t question_mark = uri.find('?');
  absl::string_view rest = uri.substr(0, question_mark);
  const bool has_scheme = absl::ConsumePrefix(&rest, kScheme);
  const std::vector<absl::string_view> parts = absl::StrSplit(rest, '/');
  if (!has_scheme || parts.size() != 3 || !IsIdentityPart(parts[0]) || !IsIdentityPart(parts[2])) {
    return absl::InvalidArgumentError("it is not slipstream://CLUSTER/ROLE/NAME");
  }
  SLIP_ASSIGN_OR_RETURN(const Role role, ParseRole(parts[1]));
  Identity identity{.cluster = std::string(parts[0]), .role = role, .name = std::string(parts[2])};
  if (question_mark != uri.npos) {
    SLIP_ASSIGN_OR_RETURN(identity.grants, ParseGrants(uri.substr(question_mark + 1), role));
  }
  return identity;
}

bool NamesGrants(absl::string_view uri) {
  return absl::StartsWithIgnoreCase(uri, kScheme) && absl::StrContains(uri, '?');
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

absl::Status CheckUnlimited(const Identity& identity) {
  if (!identity.grants.is_limited()) return absl::OkStatus();
  return base::WithReason(absl::PermissionDeniedError(absl::StrCat(
                              "this needs a certificate for all keys, and ", InWords(identity),
                              " may only ", identity.grants.InWords())),
                          base::kReasonAccessDenied);
}

bool HasRightsOf(const Identity& identity, const Identity& other) {
  if (other.grants.is_limited()) {
    const absl::Span<const Grant> grants = other.grants.list();
    return std::all_of(grants.begin(), grants.end(), [&identity](const Grant& grant) {
      return MayDo(identity.role, grant.access) &&
             identity.grants.CheckKey(grant.prefix, grant.access).ok();
    });
  }
  for (const Access access : {Access::kWrite, Access::kAdminister, Access::kReplicate}) {
    if (MayDo(other.role, access) && !MayDo(identity.role, access)) return false;
  }
  return !identity.grants.is_limited();
}

}  // namespace slipstream::node
