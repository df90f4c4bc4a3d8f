// Phase: where a node is on its way into its cluster, as a function of what it knows. What the node
// tells its peers of that, and what it refuses its clients, follow from the same facts.
// ARCHITECTURE.md has a diagram.
#ifndef SLIPSTREAM_GOSSIP_MEMBERS_PHASE_H_
#define SLIPSTREAM_GOSSIP_MEMBERS_PHASE_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "gossip/marks/heartbeat.h"

namespace slipstream::gossip {

enum class Phase {
  kAlone,         // The node has no epoch and no peers, and serves by itself.
  kFounding,      // It has peers, and no epoch yet.
  kOutside,       // It belongs to a cluster that has no seat for it yet.
  kRecovering,    // It waits for an epoch that admits its present life.
  kMerging,       // It writes the keys anew that it has brought along.
  kStale,         // It makes a full repair.
  kTransferring,  // It makes the state transfer.
  kReady,
  kRemoved,
  kReopening,  // It waits for its owner to open its data directory again.
};

struct PhaseFacts {
  uint64_t epoch = 0;     // The epoch's number; 0 if the node has none.
  uint64_t ready_in = 0;  // The last epoch whose state transfer it has made.
  bool has_peers = false;
  bool awaits_cluster = false;  // It must not serve by itself: founding.h.
  bool has_seat = false;
  bool may_inherit = false;       // It has no seat, but the address of one may lead to it.
  bool is_life_admitted = false;  // Its seat names its present actor.
  bool is_sound = false;          // It has lost no write that it has confirmed.
  bool is_merging = false;
  bool is_stale = false;
  bool is_removed = false;
  bool asks_back = false;  // It is a removed non-voter, which the members may be unable to call.
  bool must_reopen = false;
  bool wants_to_join = false;  // The node's flags ask to join a cluster.
  bool has_lost_epoch = false;
  bool has_run_alone = false;  // It has never had a peer, and has not always waited for one.
  bool is_stranded = false;  // It is a non-voter that finds another cluster where its voters were.
  bool knows_unsafe_bound = false;  // QuorumRule::unsafe_through is known.
  DiskState disk = DiskState::kSound;
};

Phase PhaseOf(const PhaseFacts& facts);

// Sets those flags of `progress` that follow from `facts`.
void DescribePhase(const PhaseFacts& facts, EpochProgress& progress);

// Whether a node in `phase` refuses all clients, and moves no records.
constexpr bool HasLeft(Phase phase) {
  return phase == Phase::kRemoved || phase == Phase::kReopening;
}
// Whether a node in `phase` acts as a member, even if it has yet to be admitted.
constexpr bool TakesPart(Phase phase) { return phase != Phase::kOutside && !HasLeft(phase); }

// Returns why the node at `endpoint` refuses all calls above ONE; OK if it accepts them.
absl::Status RefusalOf(const PhaseFacts& facts, absl::string_view endpoint);

// UNAVAILABLE (NODE_STALE).
absl::Status StaleError();

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MEMBERS_PHASE_H_
