// ReportTroubles of epoch_report.h: the members' clocks, disks, damage, certificates and links.

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gossip/clock_check.h"
#include "gossip/marks/disk_state.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/marks/troubles.h"
#include "gossip/members/fitness.h"
#include "gossip/peer_table.h"
#include "node/replica/epoch_report.h"

namespace slipstream::node {
namespace {

void ReportDiskState(absl::string_view name, gossip::DiskState disk,
                     std::vector<std::string>& problems) {
  if (disk == gossip::DiskState::kSound) return;
  problems.push_back(absl::StrCat("the disk of ", name, " ", InWords(disk),
                                  IsStalled(disk) ? "; mend or replace it" : "; give it room"));
}

void ReportTold(absl::string_view name, const gossip::EpochProgress& progress, absl::Time wall,
                std::vector<std::string>& problems) {
  const gossip::Troubles& troubles = progress.troubles;
  if (troubles.has_disk_errors) {
    problems.push_back(absl::StrCat("the disk of ", name,
                                    " reports errors, which its log names; mend or replace it"));
  }
  if (troubles.is_disk_nearly_full && progress.disk != gossip::DiskState::kFull)
    problems.push_back(absl::StrCat("the disk of ", name, " is nearly full; give it room"));
  if (troubles.has_damaged_keys) {
    problems.push_back(absl::StrCat(name,
                                    " has damaged keys, which repair fetches from the others; if "
                                    "this stays, `slipctl status` on that node names them"));
  }
  if (troubles.has_future_versions) {
    problems.push_back(absl::StrCat(name,
                                    " takes no writes, as it has versions from the future of its "
                                    "clock; `slipctl status` on that node says what to do"));
  }
  if (troubles.certificate_ends_at_ms != 0) {
    const absl::Time end =
        absl::FromUnixMillis(static_cast<int64_t>(troubles.certificate_ends_at_ms));
    problems.push_back(
        absl::StrCat("the certificate of ", name, end > wall ? " ends on " : " has ended on ",
                     absl::FormatTime("%Y-%m-%d", end, absl::UTCTimeZone()),
                     "; make it a new one with `slipctl cert renew`, and copy that to the node"));
  }
}

void ReportOwn(const ProtocolState& state, EpochView& view) {
  ReportDiskState("this node", state.own.disk, view.problems);
  if (const absl::Status error = state.store.disk().error(); !error.ok()) {
    view.problems.push_back(absl::StrCat(
        "the disk of this node reports errors; mend or replace it: ", error.message()));
  }
  const ClockTrust& trust = state.store.clock_trust();
  if (const uint64_t count = trust.lost().count; count != 0) {
    view.remarks.push_back(absl::StrCat("a clock was ahead, so this node has dropped ", count,
                                        " values before their time; they count as damaged"));
  }
  if (const uint64_t count = trust.given_up_count(); count != 0) {
    view.remarks.push_back(absl::StrCat("a clock was ahead, so ", count,
                                        " values were dropped before their time, and no member "
                                        "has them; their keys count as expired"));
  }
}

}  // namespace

void ReportTroubles(const ProtocolState& state, const Pusher& pusher, absl::Duration clock_error,
                    absl::Time wall, ClusterView& view) {
  EpochView& told = view.epoch;
  ReportOwn(state, told);
  for (const MemberState& each : view.members) {
    const gossip::Member* const member = state.members().At(each.endpoint);
    if (each.self || each.member_name.empty() || member == nullptr) continue;
    const std::string& name = each.member_name;
    ReportDiskState(name, each.disk, told.problems);
    const gossip::PeerMarks::Peer* const peer = state.peer_marks.Find(*member);
    if (peer == nullptr) continue;
    // If this node's clock is the wrong one, the others are right.
    const absl::Duration ahead = each.clock_ahead.value_or(-clock_error) + clock_error;
    if (absl::AbsDuration(ahead) > gossip::kClockErrorMax &&
        absl::AbsDuration(each.clock_ahead.value_or(ahead)) > gossip::kClockErrorMax) {
      told.problems.push_back(absl::StrCat("the clock of ", name, " is ",
                                           gossip::DistanceInWords(*each.clock_ahead),
                                           " that of this node; set the wrong one right"));
    }
    ReportTold(name, peer->heartbeat.progress, wall, told.problems);
    if (const uint64_t bytes = pusher.LongBacklogBytes(member->node_id()); bytes != 0) {
      told.remarks.push_back(absl::StrCat(
          "the link to ", name, " is too slow for what is written here, or that node is; it is ",
          bytes >> 10, " KiB behind, and those who write most wait for it"));
    }
  }
}

}  // namespace slipstream::node
