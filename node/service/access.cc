#include "node/service/access.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "base/error_reason.h"
#include "storage/quoted_key.h"

namespace slipstream::node {
namespace {

bool Gives(const Grant& grant, Access access) {
  return access == Access::kRead || access == grant.access;
}

// The grant for the anchor of one upload also covers the keys behind that, which node/mirror names.
// But only an operator sets the upload's limit.
constexpr absl::string_view kAnchors = "mirror:";
constexpr absl::string_view kLimitSuffix = ",bytes-max";

bool IsOfOneAnchor(const Grant& grant) {
  return grant.prefix.size() > kAnchors.size() && absl::StartsWith(grant.prefix, kAnchors) &&
         !absl::StrContains(grant.prefix, ',');
}

bool IsLimit(absl::string_view key) {
  return key.substr(std::min(key.find(','), key.size())) == kLimitSuffix;
}

// Whether all keys of `range` are behind one anchor, and its limit is not among them.
bool HasNoLimit(const storage::ListRange& range) {
  const std::string anchor = range.first.substr(0, range.first.find(','));
  return storage::Intersect(storage::RangeOfPrefix(anchor + ","), range) == range &&
         !range.Contains(absl::StrCat(anchor, kLimitSuffix));
}

std::string RangeInWords(const storage::ListRange& range) {
  if (range == storage::ListRange{}) return "all keys";
  const std::string first = storage::QuotedKey(range.first);
  if (range.end == range.first + '\0') return absl::StrCat("the key ", first);
  if (range == storage::RangeOfPrefix(range.first)) return absl::StrCat("the prefix ", first);
  if (!range.end.has_value()) return absl::StrCat("the keys from ", first, " on");
  return absl::StrCat("the keys from ", first, " to ", storage::QuotedKey(*range.end));
}

}  // namespace

absl::StatusOr<Grants> Grants::Limit(Role role, std::vector<Grant> grants) {
  if (role != Role::kReader && role != Role::kWriter) {
    return absl::InvalidArgumentError("only a reader or a writer can be limited to prefixes");
  }
  if (grants.empty() || grants.size() > kGrantsMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("there are ", grants.size(), " grants, not 1 to ", kGrantsMax));
  }
  for (const Grant& grant : grants) {
    if (grant.prefix.empty()) return absl::InvalidArgumentError("the prefix of a grant is empty");
    if (!MayDo(role, grant.access)) {
      return absl::InvalidArgumentError("a reader cannot have a grant to write");
    }
  }
  Grants limited;
  limited.grants_ = std::make_shared<const std::vector<Grant>>(std::move(grants));
  return limited;
}

absl::Span<const Grant> Grants::list() const {
  if (!is_limited()) return {};
  return *grants_;
}

absl::Status Grants::CheckLimitedKey(absl::string_view key, Access access) const {
  for (const Grant& grant : *grants_) {
    if (access == Access::kWrite && IsOfOneAnchor(grant) && IsLimit(key)) continue;
    if (Gives(grant, access) && absl::StartsWith(key, grant.prefix)) return absl::OkStatus();
  }
  return Refusal(absl::StrCat("the key ", storage::QuotedKey(key)), access);
}

absl::Status Grants::CheckRange(const storage::ListRange& range, Access access) const {
  if (!is_limited() || range.is_empty()) return absl::OkStatus();
  for (const Grant& grant : *grants_) {
    if (access == Access::kWrite && IsOfOneAnchor(grant) && !HasNoLimit(range)) continue;
    const bool holds = storage::Intersect(storage::RangeOfPrefix(grant.prefix), range) == range;
    if (holds && Gives(grant, access)) return absl::OkStatus();
  }
  return Refusal(RangeInWords(range), access);
}

absl::Status Grants::Conceal(absl::Status status) const {
  if (!is_limited() || status.ok()) return status;
  const std::string reason = base::ReasonOf(status);
  if (!absl::IsDataLoss(status) && reason != base::kReasonEngineFailed) return status;
  const absl::Status concealed(status.code(), "the node's storage has a fault; use another node");
  return reason.empty() ? concealed : base::WithReason(concealed, reason);
}

std::string Grants::InWords() const {
  return absl::StrJoin(list(), ", ", [](std::string* words, const Grant& grant) {
    absl::StrAppend(words, VerbOf(grant.access), " ", storage::QuotedKey(grant.prefix));
  });
}

absl::Status Grants::Refusal(absl::string_view what, Access access) const {
  return base::WithReason(
      absl::PermissionDeniedError(absl::StrCat("this call needs a grant to ", VerbOf(access), " ",
                                               what, ", and the client may only ", InWords())),
      base::kReasonAccessDenied);
}

absl::string_view VerbOf(Access access) { return access == Access::kRead ? "read" : "write"; }

}  // namespace slipstream::node
