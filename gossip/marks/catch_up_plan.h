// CatchUpPlan: decides from which member a node catches up next. What a push is likely to bring is
// given time to come.
#ifndef SLIPSTREAM_GOSSIP_MARKS_CATCH_UP_PLAN_H_
#define SLIPSTREAM_GOSSIP_MARKS_CATCH_UP_PLAN_H_

#include <cstddef>
#include <cstdint>
#include <map>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/marks/round.h"
#include "gossip/marks/token.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {

// Not thread-safe; owned by the replica's protocol path. `now` never goes back.
class CatchUpPlan {
 public:
  // `actor` is this node's. The others must outlive the plan.
  CatchUpPlan(base::ActorId actor, const PeerMarks* peer_marks, const Ledger* ledger,
              const Round* round)
      : actor_(actor), peer_marks_(*peer_marks), ledger_(*ledger), round_(*round) {}

  // A member has answered for the first time since it was away or has restarted.
  void OnMet(NodeId node_id, const Token& heads) { sources_[node_id] = {.wanted = heads}; }
  // A member has reported its heads. Pushes get `patience` to bring those writes, which is renewed
  // as long as they make progress.
  void OnHeads(NodeId node_id, const Token& heads, absl::Time now, absl::Duration patience);
  // The member covers `token`, which this node needs now.
  void Want(NodeId node_id, const Token& token) { sources_[node_id].wanted.Add(token); }

  // The next call of Next takes that member before others, whatever marks say.
  void Require(NodeId node_id) { sources_[node_id].is_required = true; }
  // A catch-up from that member has ended early, though nothing is wrong: it is due again `until`.
  void Postpone(NodeId node_id, absl::Time until);
  // Clears all errors and backoffs: a catch-up may succeed in a new epoch, or under another floor.
  void ForgetFailures();

  // Returns from whom to begin a catch-up now, if from anybody. Members take turns.
  absl::optional<NodeId> Next(absl::Time now);
  // Like Next, but considers only the members passed to Require.
  absl::optional<NodeId> NextRequired(absl::Time now);
  // Returns from whom to heal, if the node has been damaged for a while: an audit does not find a
  // tombstone in quarantine. The pauses grow, as nobody may have it.
  absl::optional<NodeId> NextHealer(bool is_damaged, absl::Time now, absl::Duration interval);
  // Records the outcome of a catch-up. A failure backs off for up to kPauseIntervalsMax intervals.
  void OnEnded(NodeId node_id, const absl::Status& status, absl::Time now, absl::Duration interval);
  // Whether pushes are likely to bring what the node lacks of `token`, and nothing else is wanted.
  bool LeavesToPushes(const Token& token) const;
  // Returns when the next backoff ends; the infinite future if there is none.
  absl::Time NextPauseEnd(absl::Time now) const;
  // Returns why the last catch-up from a member failed, if it is present and another is needed.
  absl::Status ErrorOf(NodeId node_id) const;
  // Whether some member has such an error.
  bool IsStuck() const;

  static constexpr int kPauseIntervalsMax = 8;

 private:
  struct Source {
    Token wanted;
    Token pursued;  // What was wanted when the last catch-up began.
    Token expected;
    absl::Time expected_by;
    Token had;             // This node's marks for `expected` when `expected_by` was set.
    absl::Status error;    // Why the last catch-up failed, if it did.
    absl::Duration pause;  // The backoff; 0 after a success.
    absl::Time not_before = absl::InfinitePast();
    // This node's heads of past actors that the member's heads do not cover.
    Token unexplained;
    absl::Time explain_at = absl::InfiniteFuture();  // From then on a catch-up is due for them.
    uint64_t turn = 0;                               // The value of `turn_` at its last catch-up.
    bool is_required = false;
    bool was_required = false;  // The value of `is_required` at the last NextRequired.
  };

  // Returns the member whose turn it is, of those that are `due`.
  absl::optional<NodeId> Take(absl::Time now, absl::FunctionRef<bool(NodeId, const Source&)> due);
  // Updates Source::unexplained. The member may only lag; if that lasts, it may know a base that
  // this node lacks.
  void NoteUnexplained(const Token& heads, absl::Time until, Source& source) const;
  // Whether some head is still unexplained at Source::explain_at or later.
  bool NeedsBase(const Source& source, absl::Time now) const;
  // Whether each mark that is short of what `source` expects has risen meanwhile.
  bool IsGettingOn(const Source& source) const;
  void Await(absl::Time until, Source& source) const;
  // Makes what an unfinished catch-up was for wanted again.
  static void WantAgain(Source& source);
  bool MayServe(const Member& member) const;

  const base::ActorId actor_;
  const PeerMarks& peer_marks_;
  const Ledger& ledger_;
  const Round& round_;
  std::map<NodeId, Source> sources_;
  uint64_t turn_ = 0;
  absl::optional<absl::Time> damaged_since_;
  absl::Time next_healing_;
  size_t healing_count_ = 0;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_CATCH_UP_PLAN_H_
