// EdgeRecords: the ordinary keys in which a hub keeps the last check-in of each edge. So every
// member can list them, also after a restart. Format: docs/internals/mirrors.md.
//
// A record is written when something has changed, and else once an hour: a thousand idle edges must
// not keep the hub's disks busy.
#ifndef SLIPSTREAM_NODE_EDGE_EDGE_RECORDS_H_
#define SLIPSTREAM_NODE_EDGE_EDGE_RECORDS_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "node/service/service.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

// Returns what tells the machines of one name apart, and the lives of one machine.
std::string GuestIdOf(const v1::EdgeStatus& edge);

// Reads all records, and may wait for the disk. UNAVAILABLE (KEY_INDEX_MISSING); other errors as
// ReplicaList::Next. Thread-safe.
absl::StatusOr<std::vector<v1::EdgeStatus>> ReadEdgeRecords(const Service& service);

// Writes those of the edges that check in at this node. Not thread-safe.
class EdgeRecords {
 public:
  // `service` must outlive this object.
  explicit EdgeRecords(const Service* service) : service_(*service) {}

  // Returns whether the record is up to date now; if not, the node's status says why it takes no
  // writes. An edge that is not connected is forgotten then. It may wait for the disk.
  bool Update(const v1::EdgeStatus& edge);

 private:
  // What this node has last written of an edge.
  struct Stored {
    std::string key;
    v1::EdgeStatus status;
    base::Version version;
  };

  std::string ChooseKey(const v1::EdgeStatus& edge, bool was_here) const;
  bool Store(const std::string& key, const v1::EdgeStatus& edge);

  const Service& service_;
  std::map<std::string, Stored> stored_;  // By GuestIdOf.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_EDGE_RECORDS_H_
