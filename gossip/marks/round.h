// Round: a pass from every member. After it a node holds all that the cluster held when it began:
// so it may vote, and its marks may cover orphans. Why: docs/replication.md.
#ifndef SLIPSTREAM_GOSSIP_MARKS_ROUND_H_
#define SLIPSTREAM_GOSSIP_MARKS_ROUND_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/time/time.h"
#include "base/version.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/roster.h"
#include "gossip/marks/token.h"

namespace slipstream::gossip {

// Not thread-safe; owned by the replica's protocol path. `now` never goes back.
class Round {
 public:
  // Both must outlive the round.
  Round(const Roster* roster, Ledger* ledger) : roster_(*roster), ledger_(*ledger) {}

  // Begins a round if one is needed and possible, and gives up one that no longer is. Orphans wait
  // for `patience`, as their actor may yet be heard of: for ever while strangers call this node.
  void Review(absl::Time now, absl::Duration patience);
  // Whether the round lacks a pass from `endpoint`.
  bool Needs(const std::string& endpoint) const { return owing_.count(endpoint) > 0; }
  // A pass that began when number() was `number` has ended well.
  void OnPassed(const std::string& endpoint, uint64_t number);
  // Changes whenever a round begins.
  uint64_t number() const { return number_; }

 private:
  using Actors = std::map<std::string, base::ActorId>;

  // Returns the actors of all other members; empty unless all are there and agree on who they are.
  Actors PresentActors() const;
  Token FindOrphans() const;

  const Roster& roster_;
  Ledger& ledger_;
  Actors actors_;
  Token orphans_;
  absl::Time orphans_since_;
  uint64_t number_ = 0;
  std::set<std::string> owing_;  // Empty: no round is under way.
  Token covered_;                // The orphans that it is for.
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_ROUND_H_
