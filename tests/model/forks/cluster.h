// What the rules ask about epochs and nodes. Nothing here changes the cluster.
#ifndef SLIPSTREAM_TESTS_MODEL_FORKS_CLUSTER_H_
#define SLIPSTREAM_TESTS_MODEL_FORKS_CLUSTER_H_

#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

template <typename Predicate>
HostSet Those(Predicate predicate) {
  unsigned bits = 0;
  for (const Host host : kHosts) bits |= (predicate(host) ? 1u : 0u) << host;
  return bits;
}

inline bool IsMajority(HostSet some, HostSet all) { return 2 * (some & all).count() > all.count(); }
inline bool IsStale(const Node& node) { return node.stable < node.floor; }

HostSet Members(const Epoch& epoch);
HostSet Voters(const Epoch& epoch);

bool HasSeat(const Cluster& cluster, Host host);
bool IsOnlyMember(const Cluster& cluster, Host host);
// Returns whether the node serves by itself, and has always done so.
bool HasRunAlone(const Cluster& cluster, Host host);
bool IsAdmitted(const Cluster& cluster, Host host);
bool IsReady(const Cluster& cluster, Host host);

bool AreLinked(const Cluster& cluster, Host host, Host peer);
// Returns whether the two reach each other, and take their epochs for the same.
bool ShareScope(const Cluster& cluster, Host host, Host peer);
// Returns the ready nodes in the scope of `host`, which may be among them.
HostSet ReadyAround(const Cluster& cluster, Host host);

}  // namespace slipstream::model::forks

#endif  // SLIPSTREAM_TESTS_MODEL_FORKS_CLUSTER_H_
