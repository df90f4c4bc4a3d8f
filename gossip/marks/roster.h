// Roster: the other members as a node knows them: what each covers, and who counts for a level.
#ifndef SLIPSTREAM_GOSSIP_MARKS_ROSTER_H_
#define SLIPSTREAM_GOSSIP_MARKS_ROSTER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/lsn.h"
#include "base/version.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/level.h"
#include "gossip/marks/standing.h"
#include "gossip/marks/token.h"

namespace slipstream::gossip {

// A member beside this node, as gossip sees it.
struct Contact {
  std::string endpoint;
  uint64_t node_id = 0;   // 0: it never answered.
  bool is_tried = false;  // An exchange with it has ended, well or not.
  bool is_reachable = false;
  absl::Duration round_trip;
};

// Not thread-safe; owned by the replica's protocol path.
class Roster {
 public:
  struct Member {
    Contact contact;
    bool is_old = false;                // It runs a version without marks.
    absl::optional<Standing> standing;  // The last that it told; none while it is not reachable.
    Token marks;                        // All that it has told in that life.
    uint64_t believed_call = 0;
  };

  // `ledger`, this node's, must outlive the roster. `others` is what an earlier life knew.
  Roster(uint64_t node_id, const Ledger* ledger, const std::vector<Sighting>& others);

  void SetMembers(const std::vector<Contact>& contacts);
  // The member at `endpoint` has answered the call of the number `call`; later calls have greater
  // ones.
  enum class Heard { kIgnored, kFirst, kAgain };
  Heard OnStanding(const std::string& endpoint, uint64_t call,
                   const absl::optional<Standing>& standing);
  // Its life `actor` has answered a push. Returns false if that is not the life that is known.
  bool OnMark(const std::string& endpoint, base::ActorId actor, const base::Version& mark,
              base::Lsn lsn);

  // FAILED_PRECONDITION (MEMBER_OLD) if a member has no marks.
  absl::Status CheckVersions() const;
  // That, or FAILED_PRECONDITION (MEMBERS_DIFFER) if members disagree on who they are.
  absl::Status CheckMembers() const;
  // Of a level above ONE: that, or UNAVAILABLE (LEVEL_UNREACHABLE) if too few vote.
  absl::Status Check(Level level) const;

  bool Votes(const Member& member) const;
  // Whether this node does. Who is alone has nobody to catch up with.
  bool votes() const { return members_.empty() || ledger_->votes(); }
  bool Covers(const Member& member, const Token& token) const;
  // Returns how many members vote and cover `token`, this node too.
  size_t CountCovering(const Token& token) const;
  // Whether `actor` is the present one of a reachable member.
  bool Runs(base::ActorId actor) const;
  // Whether `standing` says that its node can call this one.
  bool IsReachedBy(const Standing& standing) const;
  // Returns Standing::others.
  std::vector<Sighting> Others() const;

  // By endpoint.
  const std::map<std::string, Member>& members() const { return members_; }
  // With this node.
  size_t member_count() const { return members_.size() + 1; }

 private:
  // Null if there is none.
  const Member* FindNode(uint64_t node_id) const;
  void Remember(const Standing& standing);
  bool NamesSameMembers(const Standing& standing) const;

  const uint64_t node_id_;
  const Ledger* const ledger_;
  std::map<std::string, Member> members_;
  std::map<uint64_t, Sighting> sightings_;  // By node_id.
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_ROSTER_H_
