#include "node/edge/edge_roster.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include "base/status_macros.h"
#include "node/edge/edge_records.h"
#include "node/edge/edge_verdict.h"
#include "node/mirror/state/prefixes.h"
#include "node/service/ranges/digest_run.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

// An edge that was trying to reach the hub is back so soon after a node has started.
constexpr absl::Duration kReconnectionMax = absl::Seconds(15);

}  // namespace

absl::StatusOr<std::vector<v1::EdgeStatus>> EdgeRoster::Read(absl::Duration now) {
  absl::MutexLock lock(&mutex_);
  SLIP_RETURN_IF_ERROR(Refresh());
  const std::set<base::ActorId> running = RunningActors(*service_.replica);
  std::vector<v1::EdgeStatus> edges;
  for (auto& [key, record] : records_) {
    const bool is_connected = record.edge.connected() && running.contains(record.version.actor);
    // Any writer may put such a key.
    const bool is_listed =
        key == MainKeyOf(record.edge) || (key == TwinKeyOf(record.edge) && is_connected);
    if (record.edge.name().empty() || !is_listed) continue;
    if (is_connected) {
      record.orphaned_at.reset();
    } else if (record.edge.connected()) {
      record.orphaned_at = record.orphaned_at.value_or(now);
    }
    v1::EdgeStatus& edge = edges.emplace_back(record.edge);
    edge.set_connected(is_connected);
    edge.set_awaited(!is_connected && IsAwaited(record, now));
  }
  std::stable_sort(edges.begin(), edges.end(),
                   [](const auto& a, const auto& b) { return a.name() < b.name(); });
  return edges;
}

absl::Status EdgeRoster::Refresh() {
  const storage::ListRange range = storage::RangeOfPrefix(kEdgeRecordPrefix);
  SLIP_RETURN_IF_ERROR(CheckKeyIndex(service_, range));
  std::map<std::string, Parsed> earlier = std::exchange(records_, {});
  ReplicaList list = service_.replica->List({.range = range});
  for (ListPage page; !page.is_last;) {
    SLIP_ASSIGN_OR_RETURN(page, list.Next({}, WallNow()));
    for (const ListItem& item : page.items) {
      auto known = earlier.extract(item.key);
      if (!known.empty() && known.mapped().version == item.version) {
        records_.insert(std::move(known));
      } else {
        records_[item.key] = {item.version, ParseEdgeRecord(item.value)};
      }
    }
  }
  return absl::OkStatus();
}

// An edge whose hub node is gone has as long to find another as it may otherwise be silent.
bool EdgeRoster::IsAwaited(const Parsed& record, absl::Duration now) const {
  if (now - started_at_ < kReconnectionMax) return true;
  const absl::Duration patience = SilenceMaxOf(record.edge.report());
  if (!record.orphaned_at.has_value() || now - *record.orphaned_at >= patience) return false;
  // A writer renews its records while it runs. So that of an old one is long gone, though the edge
  // may have had no other node to go to.
  const absl::Time renewal_due_at =
      absl::FromUnixMillis(static_cast<int64_t>(record.edge.seen_at_ms() + kEdgeRecordAgeMaxMs));
  return WallNow() < renewal_due_at + 2 * patience || now - started_at_ < patience;
}

}  // namespace slipstream::node
