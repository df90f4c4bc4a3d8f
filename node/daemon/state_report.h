// What changes in a node's surroundings while it serves, in words for the daemon's log: members
// that come and go, repair that does not get on, clocks that are apart, a disk without space. Each
// is told when it begins and when it ends. The events by name: docs/log.md.
#ifndef SLIPSTREAM_NODE_DAEMON_STATE_REPORT_H_
#define SLIPSTREAM_NODE_DAEMON_STATE_REPORT_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/condition.h"
#include "gossip/marks/audit.h"
#include "gossip/marks/ledger.h"
#include "node/daemon/log.h"
#include "node/files/restored_file.h"
#include "node/replica/epoch_view.h"
#include "node/replica/replica_types.h"

namespace slipstream::node {

// What a look at the node has found.
struct NodeState {
  std::vector<MemberState> members;            // As ClusterView::members.
  std::vector<Newcomer> newcomers;             // As ClusterView::newcomers.
  EpochView epoch;                             // As ClusterView::epoch.
  uint64_t failed_repair_count = 0;            // As RepairStats.
  gossip::Doubt doubt = gossip::Doubt::kNone;  // As Ledger's.
  std::string vote_problem;                    // As Replica::VoteProblem().
  bool was_rolled_back = false;                // As Heartbeat's.
  uint64_t discarded_count = 0;                // As Discarder's.
  gossip::Faults::Report faults;
  absl::optional<RestoredFile> restored = {};      // As RestoreWatch::report().
  std::vector<gossip::Condition> conditions = {};  // Of this node.
  uint64_t given_up_count = 0;                     // As ClockTrust's.
};

struct StateEvent {
  LogLevel level = LogLevel::kInfo;
  absl::string_view name;  // Lives for ever.
  std::string message;
  std::string member;  // Its endpoint; empty: the event is of this node.
};

// Not thread-safe.
class StateReport {
 public:
  // What comes and goes is told so often in kPeriod at most; afterwards, as it is then.
  static constexpr int kTellingsMax = 6;
  static constexpr absl::Duration kPeriod = absl::Minutes(1);
  // For so long after the first look at it no member is missed: nodes start one by one.
  static constexpr absl::Duration kStartGrace = absl::Seconds(3);
  // For so long repairs with a member must fail, one after the other, to be worth a word.
  static constexpr absl::Duration kRepairPatience = absl::Seconds(20);
  // For so long the number of restored keys that are gone must stand still, to be told in one line.
  static constexpr absl::Duration kRestoreCalm = absl::Seconds(2);

  // Returns what is new since the last look. `now` is of a clock that never goes back.
  std::vector<StateEvent> Look(const NodeState& state, absl::Duration now);

 private:
  // Something that is in one of several conditions, of which 0 is not worth a word at first.
  struct Topic {
    int told = 0;
    int telling_count = 0;  // Since `period_began`.
    absl::Duration period_began;
  };
  struct Member {
    std::string name;  // As it was last called.
    absl::Duration first_look_at;
    Topic presence;
    Topic repair;
    Topic holding_back;
    // While repair with it fails: since when, and what the count of failed repairs was then.
    absl::optional<absl::Duration> failing_since;
    uint64_t failed_repair_count = 0;
  };

  // Returns whether to tell now that `topic` is in `condition`, and notes that it was told.
  static bool Tells(Topic& topic, int condition, absl::Duration now);
  // Makes `members_` those of `states`, and tells who was added or removed.
  void LookAtList(const std::vector<MemberState>& states, absl::Duration now,
                  std::vector<StateEvent>& events);
  static void LookAtPresence(const MemberState& state, absl::Duration now, Member& member,
                             std::vector<StateEvent>& events);
  static void LookAtRepair(const MemberState& state, uint64_t failed_repair_count,
                           absl::Duration now, Member& member, std::vector<StateEvent>& events);

  static void LookAtHeldBack(const MemberState& state, absl::Duration now, Member& member,
                             std::vector<StateEvent>& events);
  void LookAtEpoch(const NodeState& state, absl::Duration now, std::vector<StateEvent>& events);
  void LookAtNewcomers(const NodeState& state, std::vector<StateEvent>& events);
  void LookAtConditions(const NodeState& state, absl::Duration now,
                        std::vector<StateEvent>& events);
  void LookAtVote(const NodeState& state, absl::Duration now, std::vector<StateEvent>& events);
  void LookAtLostValues(const NodeState& state, std::vector<StateEvent>& events);
  void LookAtFaults(const gossip::Faults::Report& faults, std::vector<StateEvent>& events);
  void LookAtRestore(const RestoredFile& restored, absl::Duration now,
                     std::vector<StateEvent>& events);

  bool has_looked_ = false;
  std::map<std::string, Member> members_;          // By endpoint.
  std::set<uint64_t> newcomer_ids_;                // Of the last look.
  std::map<absl::string_view, Topic> conditions_;  // By the event that tells of their beginning.
  uint64_t given_up_count_ = 0;
  Topic vote_;
  absl::optional<absl::Duration> first_look_at_;
  bool has_told_roll_back_ = false;
  uint64_t fault_count_ = 0;
  uint64_t epoch_ = 0;
  std::string leader_;
  std::map<std::string, absl::Duration> problems_;  // Since when; the infinite future once told.
  uint64_t discarded_count_ = 0;
  uint64_t undone_count_ = 0;                    // Of restored keys, at the last look,
  absl::optional<absl::Duration> undone_since_;  // and since when, unless that was told.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DAEMON_STATE_REPORT_H_
