// RestlessRoots: takes the roots of busy downloads out of an edge's report. Such a root would be
// outdated when it reaches the hub, which would then take the edge to be behind.
#ifndef SLIPSTREAM_NODE_EDGE_RESTLESS_ROOTS_H_
#define SLIPSTREAM_NODE_EDGE_RESTLESS_ROOTS_H_

#include <map>
#include <string>

#include "absl/time/time.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

// Not thread-safe.
class RestlessRoots {
 public:
  // Drops a root until it has lasted a few seconds, unless the one before it has. Call it for each
  // look at the mirrors, with the time of a steady clock.
  void Drop(v1::EdgeReport& report, absl::Duration now);

 private:
  // The last root that a download has had. The time until the next one does not count for it: on a
  // slow disk, a busy download has no root at most looks.
  struct SeenRoot {
    std::string root;
    absl::Duration first_seen = -absl::InfiniteDuration();
    bool has_lasted = true;
    bool follows_lasting = true;
  };

  std::map<std::string, SeenRoot> roots_;  // By prefixes.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_RESTLESS_ROOTS_H_
