// Fleet: what a hub knows of its edges. Each checks in at one node, which keeps its record.
// Whichever node is asked reads all records, and holds them against its own keys.
#ifndef SLIPSTREAM_NODE_EDGE_FLEET_H_
#define SLIPSTREAM_NODE_EDGE_FLEET_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/edge/edge_records.h"
#include "node/edge/edge_roster.h"
#include "node/edge/host_reports.h"
#include "node/edge/prefix_roots.h"
#include "node/edge/task_loop.h"
#include "node/service/service.h"
#include "node/threads/steady_condition.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

struct FleetOptions {
  size_t edges_max = 10'000;                        // That check in at this node.
  size_t machines_max = 2'000;                      // Of those, with one name.
  absl::optional<absl::Duration> silence_max = {};  // In place of SilenceMaxOf.
  absl::Duration sweep_period = absl::Milliseconds(500);
  HostReportOptions hosts = {};
};

// For the metrics.
struct FleetCounts {
  std::map<v1::EdgeState, uint64_t> by_state;  // Empty for a node that knows no edge.
  uint64_t troubled_count = 0;  // Connected, with a full disk, a wrong clock or damaged keys.
  uint64_t first_certificate_end_ms = 0;
  uint64_t first_seen_at_ms = 0;                     // The earliest of their last check-ins.
  std::map<v1::HostState, uint64_t> hosts_by_state;  // Of all applied folders.
};

// Thread-safe.
class Fleet {
 public:
  // `service` must outlive the fleet.
  Fleet(const Service* service, const FleetOptions& options);
  ~Fleet() { Stop(); }

  void Stop() { loop_.Stop(); }

  // Notes a check-in, without waiting. INVALID_ARGUMENT (MESSAGE_INVALID) if it has no name or is
  // too long; RESOURCE_EXHAUSTED (TOO_BUSY) for an edge too many. FAILED_PRECONDITION for one of a
  // version before 0.6.0, which is listed as held up by that.
  absl::Status CheckIn(const v1::CheckInRequest& request) ABSL_LOCKS_EXCLUDED(mutex_);

  // May wait for the disk. Errors as EdgeRoster::Read.
  absl::StatusOr<v1::ListEdgesResponse> List();
  // Likewise. The reports have their output.
  absl::StatusOr<v1::ListRolloutsResponse> ListRollouts(const std::string& prefix);
  HostReports& hosts() { return hosts_; }
  // Waits for a moment at most, and returns the last counts if that is not enough.
  FleetCounts Count() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Guest {
    v1::EdgeStatus status;
    absl::Duration silent_at;  // By the steady clock.
    bool is_new = false;       // It has checked in since the last sweep.
  };

  absl::Status CheckRoom(const std::string& name) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Sweep() ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns the edges that have checked in since the last call, or are silent.
  std::vector<v1::EdgeStatus> TakeNews() ABSL_LOCKS_EXCLUDED(mutex_);
  void Recount() ABSL_LOCKS_EXCLUDED(mutex_);

  const Service& service_;
  const FleetOptions options_;
  absl::Mutex mutex_;
  std::map<std::string, Guest> guests_ ABSL_GUARDED_BY(mutex_);  // By GuestIdOf.
  bool is_sweeping_ ABSL_GUARDED_BY(mutex_) = false;
  FleetCounts counts_ ABSL_GUARDED_BY(mutex_);
  bool has_counted_ ABSL_GUARDED_BY(mutex_) = true;  // Else the loop is at it.
  SteadyCondition counted_;
  EdgeRecords records_;  // Of the loop.
  EdgeRoster roster_;
  TaskLoop loop_;
  PrefixRoots roots_;
  HostReports hosts_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_FLEET_H_
