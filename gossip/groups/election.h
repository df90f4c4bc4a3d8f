// Election: one node's part in choosing the active node of its Redis group. It needs no majority,
// so each side of a partition gets an active node. The rules: docs/internals/redis_groups.md.
//
// A write is acknowledged only within a reign, and a successor is named only when it has all such
// writes. So a handover loses none. What an active node lacks otherwise is its debt: marks/debt.h.
#ifndef SLIPSTREAM_GOSSIP_GROUPS_ELECTION_H_
#define SLIPSTREAM_GOSSIP_GROUPS_ELECTION_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/groups/group_standing.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/token.h"

namespace slipstream::gossip {

// What becomes of a command that needs the active node.
enum class Door : uint8_t { kOpen, kHolding, kShut };

// Not thread-safe; owned by a redis::Group. Each `now` is as those of GroupNews.
class Election {
 public:
  // How long the active node holds its clients for writes to travel, beside the round trips.
  static constexpr absl::Duration kHoldTimeMax = absl::Seconds(2);
  // How long a handover waits for the commands that are under way.
  static constexpr absl::Duration kLastTurnsTimeMax = absl::Seconds(1);
  // How long it then waits to hear that the successor is active, beside the round trips.
  static constexpr absl::Duration kNamingTimeMax = absl::Seconds(1);
  // A node that serves on after a hold begins no other by itself for so long.
  static constexpr absl::Duration kHoldPause = absl::Seconds(10);

  // What the node finds at one moment.
  struct Outlook {
    Ability ability = Ability::kNone;
    std::vector<GroupStanding> mates = {};  // The other nodes of the group, also silent ones.
    bool has_heard_all = false;             // Every member has answered since this node's start.
    size_t turn_count = 0;                  // Of clients, that have begun at an open door.
    absl::Duration round_trip = {};         // To the farthest member.
  };

  // This node and another have both been active.
  struct Rivalry {
    std::string name;
    absl::Duration duration;
    absl::Duration ended_at;
    uint64_t count = 0;  // Of all rivalries so far.
  };

  // It begins as a standby. `self` says who it is. `ledger` must outlive it.
  Election(GroupStanding self, const Ledger* ledger, absl::Duration now);

  // Takes the steps that are due. To be called at each beat, at next_deadline and after any news.
  void Advance(const Outlook& outlook, absl::Duration now);
  absl::Duration next_deadline() const { return next_deadline_; }
  absl::Duration beat() const { return own_.down_after / kBeatsPerSilence; }

  // A node that has stood still holds its clients until the next Advance.
  Door DoorAt(absl::Duration now) const;
  bool IsActiveAt(absl::Duration now) const { return own_.is_active() && !HasStoodStill(now); }
  // Returns whether a write that began in `reign` may be acknowledged. If so, it is owed.
  bool Acknowledge(uint64_t reign, const base::Version& version, absl::Duration now);

  // Asks the active node, which may be this one, to hand over.
  void Ask(const GroupStanding::Request& request, absl::Duration now);
  // The node is about to stop. It hands over if it can, and takes over no more.
  void Leave() { is_leaving_ = true; }

  const GroupStanding& standing() const { return own_; }
  // The writes for which the last Advance has waited.
  const Token& wanted() const { return wanted_; }
  const absl::optional<Rivalry>& rivalry() const { return rivalry_; }

 private:
  static constexpr int kBeatsPerSilence = 12;

  // Two thirds of the silence, so that it gives up before a standby takes over.
  bool HasStoodStill(absl::Duration now) const {
    return !is_alone_ && now - advanced_at_ >= own_.down_after * 2 / 3;
  }
  // Returns whether `time` has come. If not, next_deadline is no later.
  bool HasCome(absl::Duration time);
  // Returns whether the node has the writes of `token`. If not, they are wanted.
  bool Has(const Token& token);

  void ActAsStandby(const Outlook& outlook);
  // Returns whether the node was named.
  bool FollowHandover(const Outlook& outlook);
  bool IsTurnToTakeOver(const Outlook& outlook);
  void TakeOver(const Outlook& outlook);

  void ActAsActive(const Outlook& outlook);
  // Returns whether the node stays active.
  bool MeetRivals(const Outlook& outlook);
  void HandOver(const Outlook& outlook);
  std::vector<const GroupStanding*> FindSuccessors(const Outlook& outlook) const;
  void ServeOn();
  void StandBy();

  const Ledger& ledger_;
  GroupStanding own_;
  absl::Duration started_at_;
  absl::Duration advanced_at_;
  absl::Duration next_deadline_ = absl::InfiniteDuration();
  Token wanted_;
  bool is_alone_ = false;  // The group has no other node.
  bool is_leaving_ = false;
  absl::Duration asks_until_ = -absl::InfiniteDuration();
  absl::optional<Rivalry> rivalry_;

  // Of a standby.
  absl::Duration quiet_since_;  // The last sign of an active node.
  absl::Duration names_until_ = -absl::InfiniteDuration();
  bool sees_handover_ = false;
  bool awaits_takeover_ = false;  // It knows no active node, so it or another will soon be that.

  // Of the active node.
  absl::Duration active_since_;
  Token owed_;
  absl::optional<absl::Duration> holds_since_;
  absl::Duration next_hold_at_ = -absl::InfiniteDuration();
  absl::optional<GroupStanding::Request> granted_;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_GROUPS_ELECTION_H_
