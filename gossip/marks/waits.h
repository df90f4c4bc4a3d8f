// Waits: the calls of clients that wait for writes to spread. A call with a session token waits
// until this node has its writes; a write at a consistency level waits until enough members have
// it.
#ifndef SLIPSTREAM_GOSSIP_MARKS_WAITS_H_
#define SLIPSTREAM_GOSSIP_MARKS_WAITS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/version.h"
#include "gossip/clock_check.h"
#include "gossip/marks/debt_kind.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/key_poll.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/level.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/marks/token.h"
#include "gossip/marks/window.h"

namespace slipstream::gossip {

// Callbacks that answer clients. They must run with no lock held.
using Answers = std::vector<absl::AnyInvocable<void()>>;

struct Wait {
  // Receives the outcome, and those of the client's writes that members have reported as
  // superseded.
  using Done = absl::AnyInvocable<void(const absl::Status&, std::vector<Superseded>)>;

  Token token;
  // At ONE this node must cover the token, or the wait ends with UNAVAILABLE (TOKEN_AHEAD). At
  // other levels enough voters must, or it ends with DEADLINE_EXCEEDED (OUTCOME_UNKNOWN).
  Level level = Level::kOne;
  absl::Duration timeout;
  // If not 0, the wait is for this node's own writes from this HLC on.
  base::Hlc first_written = 0;
  // If not zero, the wait is for this write, and fails if Marks::MayBeLost holds for it.
  base::Version doubted = {};
  // If not 0, the wait is for a serial call, whose outcome is unknown once this node no longer
  // leads in this term.
  uint64_t term = 0;
  bool needs_poll = false;      // The call also waits for a poll of the Window.
  KeyPoll* key_poll = nullptr;  // If set, that poll fills it. It must live until `done` runs.
  // The call only waits for backpressure to end; the outcome says nothing about any write.
  bool is_throttled = false;
  bool is_pause = false;           // The call only waits for `timeout`; the outcome says nothing.
  bool needs_all_present = false;  // The call also waits for PeerMarks::AllPresentCover.
  bool needs_clock = false;        // The call also waits while the verdict on the clock is awaited.
  DebtKind debt_max = DebtKind::kHard;  // The call also waits while the debt is graver.
  bool needs_known_debt = false;        // The call also waits while the debt is unknown.
  Done done;
};

// Not thread-safe; owned by the replica's protocol path. `now` never goes back.
class Waits {
 public:
  // `actor` is this node's. The others must outlive this object.
  Waits(base::ActorId actor, const PeerMarks* peer_marks, const Ledger* ledger, Window* window,
        absl::Duration clock_skew_max = kClockSkewMax)
      : actor_(actor),
        peer_marks_(*peer_marks),
        ledger_(*ledger),
        window_(*window),
        clock_skew_max_(clock_skew_max) {}

  void Add(Wait wait, absl::Time now);
  void NoteSuperseded(const Superseded& superseded);
  // Says whether throttled waits go on.
  void set_outruns_peers(bool outruns_peers) { outruns_peers_ = outruns_peers; }
  // While the verdict on this node's clock is awaited, the waits for its own writes go on. If the
  // clock is wrong, their outcome is unknown.
  enum class Clock { kUsable, kAwaited, kWrong };
  void set_clock(Clock clock) { clock_ = clock; }
  void set_debt(DebtKind debt) { debt_ = debt; }
  // `is_pushing` says whether a peer has yet to answer a push of the own write with that HLC.
  void set_is_pushing(std::function<bool(NodeId, base::Hlc)> is_pushing) {
    is_pushing_ = std::move(is_pushing);
  }
  // Lets no present wait last beyond `end`.
  void EndBy(absl::Time end);
  // Ends the waits that are over. `check` is PeerMarks::Check, or returns its cached result.
  void Settle(absl::Time now, absl::FunctionRef<absl::Status(Level)> check, Answers& answers);

  // Returns what `peer` covers of the tokens that have waited for this node since `since`.
  Token WantedFrom(const PeerMarks::Peer& peer, absl::Time since) const;
  // Returns the KeyPolls of the polls up to `poll` that are not over, the oldest first.
  std::vector<KeyPoll*> OpenPolls(uint64_t poll);
  // Whether `peer` would count for some wait if it synced what it has.
  bool NeedSyncOf(const PeerMarks::Peer& peer) const;
  // The start of the oldest unthrottled wait, and the earliest deadline of any wait; the infinite
  // future if there is none.
  absl::Time oldest() const;
  absl::Time next_deadline() const;
  size_t size() const { return waiting_.size(); }
  size_t serial_count() const { return serial_count_; }

  // How many of the latest superseded writes are remembered.
  static constexpr size_t kSupersededMax = 1 << 14;

 private:
  struct Waiting {
    Wait wait;
    absl::Time since;
    absl::Time deadline;
    uint64_t poll = 0;
  };

  bool IsReached(const Wait& wait) const;
  // Whether a member with versions from the future has yet to say if one beats a write of `wait`.
  bool MayBeShadowed(const Wait& wait) const;
  // Whether a write that `wait` is for is in quarantine on this node.
  bool IsQuarantined(const Wait& wait) const;
  // Whether a write that `wait` is for may lose to an earlier one, because of a clock.
  bool IsMisdated(const Wait& wait) const;
  bool IsBelowAFloor(base::Hlc hlc) const;
  absl::Status TokenAhead(const Token& token) const;
  absl::Status OutcomeUnknown(const Wait& wait, const absl::Status& refusal) const;
  std::vector<Superseded> SupersededOf(const Wait& wait) const;

  const base::ActorId actor_;
  const PeerMarks& peer_marks_;
  const Ledger& ledger_;
  Window& window_;
  const absl::Duration clock_skew_max_;
  std::list<Waiting> waiting_;  // The oldest first.
  size_t serial_count_ = 0;     // How many waits are for serial calls.
  std::map<base::Hlc, base::Version> superseded_;
  bool outruns_peers_ = false;
  Clock clock_ = Clock::kUsable;
  DebtKind debt_ = DebtKind::kNone;
  std::function<bool(NodeId, base::Hlc)> is_pushing_ = [](NodeId, base::Hlc) { return false; };
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_WAITS_H_
