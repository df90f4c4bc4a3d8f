// EdgeRecords: the ordinary keys in which a hub keeps the last check-in of each edge. So every
// member can list them, also after a restart. Format: docs/internals/mirrors.md.
//
// A record is written when something has changed or the roll is called, and else once an hour: a
// thousand idle edges must not keep the hub's disks busy.
#ifndef SLIPSTREAM_NODE_EDGE_EDGE_RECORDS_H_
#define SLIPSTREAM_NODE_EDGE_EDGE_RECORDS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "base/version.h"
#include "node/service/service.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

inline constexpr uint64_t kEdgeRecordAgeMaxMs = 3'600'000;

// All functions are thread-safe.

// Returns what tells the machines of one name apart, and the lives of one machine.
std::string GuestIdOf(const v1::EdgeStatus& edge);

// The key of an edge's record, and that of a further machine with its name.
std::string MainKeyOf(const v1::EdgeStatus& edge);
std::string TwinKeyOf(const v1::EdgeStatus& edge);

// The result has no name if `value` is no record.
v1::EdgeStatus ParseEdgeRecord(const std::string& value);

// Returns the writers whose records may say "connected". A node that has stopped cannot say that
// its edges are gone.
std::set<base::ActorId> RunningActors(Replica& replica);

// As ListEdgesRequest.roll_call. It may wait for the disk. Errors as Service::Write.
absl::Status CallRoll(const Service& service);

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
