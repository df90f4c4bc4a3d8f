#include "tests/sim/node_description.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"

namespace slipstream::sim {

std::string DescribeNode(NodeHost& host) {
  std::string text;
  if (!host.is_up()) return text;
  const node::ClusterView view = host.replica().cluster();
  const gossip::EpochProgress& own = view.heartbeat.progress;
  absl::StrAppendFormat(
      &text, "\n  node %d, seat \"%s\": epoch %d, role %d, phase %d, floor %x, stable %x; %s; %s",
      host.index(), view.epoch.name, own.epoch, static_cast<int>(view.epoch.role),
      static_cast<int>(view.epoch.phase), own.floor.hlc, host.replica().store().ledger().stable(),
      view.Check(gossip::Level::kAll).message(), absl::StrJoin(view.epoch.problems, "; "));
  for (const node::MemberState& member : view.members) {
    const absl::Status& error = member.error.ok() ? member.repair_error : member.error;
    if (!error.ok()) absl::StrAppend(&text, "\n    ", member.endpoint, ": ", error.message());
  }
  return text;
}

}  // namespace slipstream::sim
