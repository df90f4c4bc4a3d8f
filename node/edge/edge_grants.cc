#include "node/edge/edge_grants.h"

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "node/mirror/state/prefixes.h"

namespace slipstream::node {

absl::Status LimitToGrants(Role role, const Grants& grants, v1::CheckInRequest& request) {
  const auto is_of_anchor = [](const Grant& grant) {
    return PrefixesOverlap(grant.prefix, kAnchorPrefix);
  };
  if (grants.is_limited() &&
      std::none_of(grants.list().begin(), grants.list().end(), is_of_anchor)) {
    return base::WithReason(
        absl::PermissionDeniedError(absl::StrCat(
            "this call needs the grants of an edge, and the client may only ", grants.InWords())),
        base::kReasonAccessDenied);
  }
  if (!request.has_report()) return absl::OkStatus();
  const auto is_foreign = [&](const v1::MirrorStatus& mirror) {
    const Access access = mirror.uploads() ? Access::kWrite : Access::kRead;
    return !MayDo(role, access) || !grants.CheckKey(AnchorKeyOf(mirror.prefix()), access).ok() ||
           !grants.CheckRange(storage::RangeOfPrefix(mirror.prefix()), access).ok();
  };
  v1::EdgeReport& report = *request.mutable_report();
  report.clear_ungranted_prefixes();
  auto& mirrors = *report.mutable_mirrors();
  for (const v1::MirrorStatus& mirror : mirrors) {
    if (is_foreign(mirror)) report.add_ungranted_prefixes(mirror.prefix());
  }
  mirrors.erase(std::remove_if(mirrors.begin(), mirrors.end(), is_foreign), mirrors.end());
  const auto is_unreadable = [&grants](const v1::FolderHost& host) {
    return !grants.CheckRange(storage::RangeOfPrefix(host.report().prefix()), Access::kRead).ok();
  };
  auto& folders = *report.mutable_folders();
  folders.erase(std::remove_if(folders.begin(), folders.end(), is_unreadable), folders.end());
  return absl::OkStatus();
}

void ConcealOutput(Role role, const Grants& grants, v1::ListRolloutsResponse& response) {
  for (v1::Rollout& rollout : *response.mutable_rollouts()) {
    if (MayDo(role, Access::kWrite) &&
        grants.CheckRange(storage::RangeOfPrefix(rollout.prefix()), Access::kWrite).ok())
      continue;
    for (v1::FolderHost& host : *rollout.mutable_hosts()) {
      if (host.has_report()) host.mutable_report()->clear_output();
    }
  }
}

}  // namespace slipstream::node
