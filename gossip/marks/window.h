// Window: what the leader of serial calls knows of its right to serve them.
//
// A leader may have been replaced without knowing it. So it reports a state only after a *poll*,
// in which a majority of the voters has confirmed that they are still in its epoch. And it signs
// only up to the *end* that a majority has synced in such a poll. The next leader learns that end
// in its state transfer and begins above it, so a write that it has not seen cannot beat one of its
// own. Rules: docs/internals/leader.md.

#ifndef SLIPSTREAM_GOSSIP_MARKS_WINDOW_H_
#define SLIPSTREAM_GOSSIP_MARKS_WINDOW_H_

#include <cstddef>
#include <cstdint>
#include <map>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

// What a leader may sign in its term.
struct Lead {
  uint64_t term = 0;    // 0: this node does not lead.
  base::Hlc begin = 0;  // No earlier leader has signed above this.
  base::Hlc end = 0;    // No later one will sign at or below this.
  // True unless this term or the one before is sure: gossip/members/succession.h.
  bool must_rewrite = true;

  friend bool operator==(const Lead&, const Lead&) = default;
};

// What a voter is asked to confirm.
struct Confirmation {
  uint64_t poll = 0;
  base::Hlc end = 0;
};

// Not thread-safe; owned by the replica's protocol path.
class Window {
 public:
  // Begins a term, or with a term of 0 ends one.
  void SetTerm(uint64_t term, base::Hlc begin);
  // Starts counting majorities among `voter_count` voters. What a majority has confirmed stays
  // valid.
  void OnNewEpoch(size_t voter_count);

  void StopRewriting() { lead_.must_rewrite = false; }

  // Returns the number of a poll that begins after this call.
  uint64_t NextPoll() { return ++wanted_.poll; }
  // The leader's clock is at `hlc`. Asks for a later end if less than half of the window is left.
  void KeepAheadOf(base::Hlc hlc);

  // Returns what to ask `voter`, a peer, now; none if a majority, or that voter, has confirmed all.
  absl::optional<Confirmation> DueFrom(NodeId voter) const;
  // `voter` has confirmed `confirmation` after `took`.
  void OnConfirmed(NodeId voter, const Confirmation& confirmation, absl::Duration took);
  // Returns what lacks only the leader for a majority, if anything. The leader confirms last, so
  // that an end which only its own wrong clock has made is on no disk.
  absl::optional<Confirmation> DueFromLeader() const;
  void OnConfirmedByLeader(const Confirmation& confirmation);

  const Lead& lead() const { return lead_; }
  bool IsOver(uint64_t poll) const { return poll <= granted_poll_; }

  // Bounds on how far ahead of the clock the requested end lies. The span grows when polls are
  // slow, or the window would have passed before it is granted.
  static constexpr absl::Duration kSpanMin = absl::Seconds(1);
  static constexpr absl::Duration kSpanMax = absl::Seconds(10);

 private:
  Confirmation granted() const { return {.poll = granted_poll_, .end = lead_.end}; }

  Lead lead_;
  Confirmation wanted_;
  uint64_t granted_poll_ = 0;
  absl::Duration span_ = kSpanMin;
  size_t voter_count_ = 1;
  std::map<NodeId, Confirmation> confirmed_;  // By peers, in this epoch.
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_WINDOW_H_
