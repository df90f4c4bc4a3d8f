// Round: a catch-up from every other member. After it a node holds all that the cluster held when
// the round began. So its marks may cover orphans, the writes whose own node can no longer vouch
// for them. Why: docs/internals/replication.md.
#ifndef SLIPSTREAM_GOSSIP_MARKS_ROUND_H_
#define SLIPSTREAM_GOSSIP_MARKS_ROUND_H_

#include <cstdint>
#include <map>
#include <set>

#include "absl/time/time.h"
#include "base/version.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/marks/token.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

// Not thread-safe; owned by the replica's protocol path. `now` never goes back.
class Round {
 public:
  // Both must outlive the round.
  Round(const PeerMarks* peer_marks, Ledger* ledger) : peer_marks_(*peer_marks), ledger_(*ledger) {}

  // Begins a round if one is needed and possible, and abandons one that no longer is. Orphans wait
  // for `patience`, as their actor may yet appear; it is infinite while newcomers call this node.
  void Review(absl::Time now, absl::Duration patience);
  // Whether the round lacks a catch-up from that member.
  bool Needs(NodeId node_id) const { return owing_.contains(node_id); }
  // A catch-up that began when number() was `number` has succeeded.
  void OnCaughtUp(NodeId node_id, uint64_t number);
  // Changes whenever a round begins.
  uint64_t number() const { return number_; }

 private:
  using Actors = std::map<NodeId, base::ActorId>;

  // Returns the actors of all other members; empty unless all are there and agree on who they are.
  Actors PresentActors() const;
  Token FindOrphans() const;

  const PeerMarks& peer_marks_;
  Ledger& ledger_;
  Actors actors_;
  Token orphans_;
  absl::Time orphans_since_;
  uint64_t number_ = 0;
  std::set<NodeId> owing_;  // Empty: no round is under way.
  Token covered_;           // The orphans that this round will cover.
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_ROUND_H_
