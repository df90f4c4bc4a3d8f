// PassPlan: decides from which member a node catches up next. What a push is likely to bring is
// given time to come.
#ifndef SLIPSTREAM_GOSSIP_MARKS_PASS_PLAN_H_
#define SLIPSTREAM_GOSSIP_MARKS_PASS_PLAN_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/roster.h"
#include "gossip/marks/round.h"
#include "gossip/marks/token.h"

namespace slipstream::gossip {

// Not thread-safe; owned by the replica's protocol path. `now` never goes back.
class PassPlan {
 public:
  // All must outlive the plan.
  PassPlan(const Roster* roster, const Ledger* ledger, const Round* round)
      : roster_(*roster), ledger_(*ledger), round_(*round) {}

  // The member at `endpoint` has told its heads. Pushes get `patience` to bring them.
  void OnHeads(const std::string& endpoint, const Token& heads, absl::Time now,
               absl::Duration patience);
  // It covers `token`, which is needed now.
  void Want(const std::string& endpoint, const Token& token) {
    sources_[endpoint].wanted.Add(token);
  }
  // It was away, or has restarted.
  void Forget(const std::string& endpoint) { sources_.erase(endpoint); }

  // Returns with whom to begin a pass now, if with anybody. Members take turns.
  absl::optional<std::string> Next(absl::Time now);
  // Returns with whom to begin a pass over all entries, if the node has been damaged for a while:
  // no tree shows a tombstone in quarantine. The pauses grow, as nobody may have it.
  absl::optional<std::string> NextHealer(bool is_damaged, absl::Time now, absl::Duration interval);
  // After a failure the member is left alone, for up to kPauseIntervalsMax times `interval`.
  void OnEnded(const std::string& endpoint, const absl::Status& status, absl::Time now,
               absl::Duration interval);
  // Returns why the last pass from `endpoint` failed, if it is reachable and another is needed.
  absl::Status ErrorOf(const std::string& endpoint) const;
  // Whether some member has such an error.
  bool IsStuck() const;

  static constexpr int kPauseIntervalsMax = 8;

 private:
  struct Source {
    Token wanted;
    Token expected;
    absl::Time expected_by;
    absl::Status error;    // Of the last pass.
    absl::Duration pause;  // 0 unless that failed.
    absl::Time not_before = absl::InfinitePast();
    uint64_t turn = 0;  // Its last.
  };

  const Roster& roster_;
  const Ledger& ledger_;
  const Round& round_;
  std::map<std::string, Source> sources_;
  uint64_t turn_ = 0;
  absl::optional<absl::Time> damaged_since_;
  absl::Time next_healing_;
  size_t healing_count_ = 0;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_PASS_PLAN_H_
