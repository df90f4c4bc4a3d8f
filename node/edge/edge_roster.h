// EdgeRoster: reads the records of all edges, and says which of them are connected. It does not
// look at their copies; edge_verdict.h does that.
#ifndef SLIPSTREAM_NODE_EDGE_EDGE_ROSTER_H_
#define SLIPSTREAM_NODE_EDGE_EDGE_ROSTER_H_

#include <map>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "node/service/service.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

// Thread-safe. Its times are those of the steady clock.
class EdgeRoster {
 public:
  // `service` must outlive the roster.
  EdgeRoster(const Service* service, absl::Duration now) : service_(*service), started_at_(now) {}

  // Returns the edges by their names, and may wait for the disk. UNAVAILABLE (KEY_INDEX_MISSING);
  // other errors as ReplicaList::Next.
  absl::StatusOr<std::vector<v1::EdgeStatus>> Read(absl::Duration now) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  // It is kept, as a gate asks ten times a second, and parsing would be most of that work.
  struct Parsed {
    base::Version version;
    v1::EdgeStatus edge;
    // When its writer was first missed, if the edge was connected there.
    absl::optional<absl::Duration> orphaned_at = {};
  };

  absl::Status Refresh() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool IsAwaited(const Parsed& record, absl::Duration now) const;

  const Service& service_;
  const absl::Duration started_at_;
  absl::Mutex mutex_;  // Held while the records are read, so that each is parsed only once.
  std::map<std::string, Parsed> records_ ABSL_GUARDED_BY(mutex_);  // By their keys.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_EDGE_ROSTER_H_
