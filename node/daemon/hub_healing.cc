#include "node/daemon/hub_healing.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/status_macros.h"
#include "node/edge/host_reports.h"

namespace slipstream::node {
namespace {

bool HasCompared(const MirrorReport& report) {
  return report.phase == MirrorPhase::kFollowing && report.problem.ok() &&
         report.gap_cause != GapCause::kLostRecords;
}

// Whether clients keep keys here that the hub never sees.
absl::StatusOr<bool> HasLocalKeys(Replica& replica, absl::Span<const MirrorReport> reports,
                                  absl::Time now) {
  std::vector<std::string> prefixes = {std::string(kPairingPrefix), std::string(kReplacedPrefix),
                                       std::string(kHostRecordPrefix)};
  for (const MirrorReport& report : reports) prefixes.push_back(report.mirrored.prefix);
  for (absl::optional<std::string> first = ""; first.has_value();) {
    ReplicaList list = replica.List({.range = {.first = *first}, .detail = ListDetail::kKeys});
    ListPage page;
    while (page.items.empty() && !page.is_last) {
      SLIP_ASSIGN_OR_RETURN(page, list.Next({.items_max = 1}, now));
    }
    if (page.items.empty()) break;
    const auto prefix = std::ranges::find_if(prefixes, [&page](const std::string& each) {
      return page.items.front().key.starts_with(each);
    });
    if (prefix == prefixes.end()) return true;
    first = storage::RangeOfPrefix(*prefix).end;
  }
  return false;
}

}  // namespace

absl::Status EndLossByHub(Replica& replica, absl::Span<const MirrorReport> reports,
                          absl::Time now) {
  ReplicaStore& store = replica.store();
  if (!store.lacks_records() || store.members().saved()->epoch.seats.size() > 1 ||
      reports.empty() || !std::ranges::all_of(reports, HasCompared))
    return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const bool has_local_keys, HasLocalKeys(replica, reports, now));
  return has_local_keys ? absl::OkStatus() : store.loss().End();
}

}  // namespace slipstream::node
