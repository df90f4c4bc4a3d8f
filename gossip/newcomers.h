// Newcomers: the nodes that have this one among their peers, and are not among its own.
//
// Peers are endpoints and callers are node_ids, and only an answer from an endpoint ties the two
// together. So an unknown caller may be a member that has not answered yet, was replaced, or can be
// reached one way only. It counts as a newcomer only when each peer is known to be somebody else.
// This is for the operator alone: nothing that a node does depends on it.
#ifndef SLIPSTREAM_GOSSIP_NEWCOMERS_H_
#define SLIPSTREAM_GOSSIP_NEWCOMERS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "gossip/gossip.h"

namespace slipstream::gossip {

struct Newcomer {
  uint64_t node_id = 0;
  std::string name;
  std::string endpoint;  // Where it can be reached; its host alone if it does not say.
};

// Not thread-safe; owned by the replica's protocol path. `now` never goes back.
class Newcomers {
 public:
  // For so long it must have been calling: the hosts of a cluster are told one after the other.
  static constexpr absl::Duration kPatience = absl::Seconds(3);
  // It is forgotten after so many of its intervals, and kPatience, without a call.
  static constexpr int kSilentIntervalsMax = 5;
  // Callers that are remembered; more are passed over until there is room.
  static constexpr size_t kCallersMax = 64;

  // `gossip` must outlive this object.
  explicit Newcomers(const Gossip* gossip) : gossip_(gossip) {}

  // Another node has asked for an exchange, as it does every `interval`. 0: it does not say, being
  // of an earlier version or asking out of turn; then what it said before stands.
  void OnCalled(const Newcomer& node, absl::Duration interval, absl::Time now);
  // Forgets who has become a member, or has stopped calling.
  void Tick(absl::Time now);
  // The earliest time at which somebody has stopped calling.
  absl::Time next_tick() const;

  // Returns the newcomers, by node_id.
  std::vector<Newcomer> List() const;

 private:
  struct Caller {
    Newcomer node;
    absl::Duration interval;
    absl::Time first_call;
    absl::Time forget_at;
    bool is_newcomer = false;  // As of its last call: it may have been replaced since.
  };

  bool IsMember(const Newcomer& node) const;
  bool MayBeMember(const Caller& caller) const;

  const Gossip* const gossip_;
  std::map<uint64_t, Caller> callers_;  // By node_id.
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_NEWCOMERS_H_
