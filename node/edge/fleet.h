// Fleet: what a hub knows of its edges. They check in at one node, which keeps an ordinary key for
// each, its *edge record*. So every member can list them, also after a restart.
//
// A record is written when something has changed, and else once an hour: a thousand idle edges must
// not keep the hub's disks busy. Format: docs/internals/mirrors.md.
#ifndef SLIPSTREAM_NODE_EDGE_FLEET_H_
#define SLIPSTREAM_NODE_EDGE_FLEET_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "base/version.h"
#include "node/edge/task_loop.h"
#include "node/service/service.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

struct FleetOptions {
  size_t edges_max = 10'000;  // That check in at this node.
  absl::Duration silence_max = absl::Seconds(70);
  absl::Duration sweep_period = absl::Milliseconds(500);
};

// Thread-safe.
class Fleet {
 public:
  // `service` must outlive the call of Stop.
  Fleet(const Service* service, const FleetOptions& options)
      : service_(*service), options_(options) {}

  void Stop() { loop_.Stop(); }

  // Notes a check-in, without waiting. INVALID_ARGUMENT (MESSAGE_INVALID) if it has no name or is
  // too long; RESOURCE_EXHAUSTED (TOO_BUSY) for an edge too many.
  absl::Status CheckIn(const v1::CheckInRequest& request) ABSL_LOCKS_EXCLUDED(mutex_);

  // Reads the edge records, and may wait for the disk. UNAVAILABLE (KEY_INDEX_MISSING); other
  // errors as ReplicaList::Next.
  absl::StatusOr<v1::ListEdgesResponse> List() const;

 private:
  struct Guest {
    v1::EdgeStatus status;
    absl::Duration heard_at;  // By the steady clock.
    bool is_new = false;      // It has checked in since the last sweep.
  };

  // What this node has last written of an edge.
  struct Stored {
    v1::EdgeStatus status;
    base::Version version;
  };

  void Sweep();
  // Returns the edges that have checked in since the last call, or are silent.
  std::vector<v1::EdgeStatus> TakeNews() ABSL_LOCKS_EXCLUDED(mutex_);
  bool NeedsRecord(const v1::EdgeStatus& edge) const;
  // Returns whether the record was written.
  bool Store(const v1::EdgeStatus& edge);

  const Service& service_;
  const FleetOptions options_;
  absl::Mutex mutex_;
  std::map<std::string, Guest> guests_ ABSL_GUARDED_BY(mutex_);
  bool is_sweeping_ ABSL_GUARDED_BY(mutex_) = false;
  std::map<std::string, Stored> stored_;  // Of the loop.
  TaskLoop loop_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_FLEET_H_
