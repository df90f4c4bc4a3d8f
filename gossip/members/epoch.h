// Epoch: a numbered list of the members of a cluster. Start reading gossip/members here.
//
// All members agree on each epoch (paxos.h), so they agree on what a majority is. Rules and bytes:
// docs/internals/epochs.md.

#ifndef SLIPSTREAM_GOSSIP_MEMBERS_EPOCH_H_
#define SLIPSTREAM_GOSSIP_MEMBERS_EPOCH_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/coding.h"
#include "base/version.h"
#include "gossip/contact.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

inline constexpr size_t kSeatsMax = 64;
// The limits on Epoch::ancestors and Epoch::expelled. Beyond them the oldest entry is dropped.
inline constexpr size_t kAncestorsMax = 1024;
inline constexpr size_t kExpelledMax = 256;

struct Seat {
  SeatId id = 0;
  std::string name;  // Unique within the epoch.
  std::string endpoint;
  NodeId node_id = 0;
  // The life of that node which was admitted. A later one that may have lost writes is recovering.
  base::ActorId actor = base::ActorId{0};
  MemberRole role = MemberRole::kVoter;  // One for which IsSeated holds.

  // The remaining fields are set only in an epoch with a lineage.
  MachineNames machine = {};
  // The seat was made for a node that brings keys, and that node has yet to get ready.
  bool may_merge = false;

  friend bool operator==(const Seat&, const Seat&) = default;
};

// The life of a voter that serves the calls at level SERIAL: docs/serial.md.
struct Leader {
  uint64_t term = 0;  // The number of the epoch that has elected it; 0: there is no leader.
  NodeId node_id = 0;
  base::ActorId actor = base::ActorId{0};

  friend bool operator==(const Leader&, const Leader&) = default;
};

// Earlier epochs with one tag.
struct Ancestor {
  uint64_t tag = 0;
  uint64_t last_number = 0;

  friend bool operator==(const Ancestor&, const Ancestor&) = default;
};

// One election, as later leaders need to know it: succession.h.
struct Term {
  Leader leader;
  // Seat::actor of the leader at its election. That changes when its directory has lost writes.
  base::ActorId admitted = base::ActorId{0};

  friend bool operator==(const Term&, const Term&) = default;
};

inline constexpr size_t kTermsMax = 16;

struct Epoch {
  // These return null if there is none.
  const Seat* Find(SeatId id) const;
  const Seat* SeatOf(NodeId node_id) const;
  // `text` is a name or an endpoint.
  const Seat* Named(absl::string_view text) const;
  // Also returns null if the leader is no longer a voter.
  const Seat* LeaderSeat() const;

  std::set<SeatId> Voters() const;
  std::set<SeatId> EarlierVoters() const;
  // False for an epoch that version 0.3.0 has stored, and for its successors until a tag is drawn.
  bool has_lineage() const { return tag != 0; }
  // Whether `node_id` has the only seat.
  bool IsOnlyOf(NodeId node_id) const { return seats.size() == 1 && seats[0].node_id == node_id; }
  bool HasExpelled(NodeId node_id) const;

  uint64_t cluster_id = 0;
  uint64_t number = 0;  // 0: this is no epoch.
  std::vector<Seat> seats = {};
  // The sources of the state transfer: the previous epoch's voters, and a non-voter that has just
  // left.
  std::vector<Seat> earlier = {};
  // The id that the cluster had before it last went on without a majority; 0: it never has.
  uint64_t forced_from = 0;
  bool is_forced = false;  // This epoch itself was forced, without a majority.
  Leader leader = {};

  // The remaining fields are set only in an epoch with a lineage. The tag is a random number that
  // changes whenever a seat does.
  uint64_t tag = 0;
  std::vector<Ancestor> ancestors = {};  // The oldest first.
  std::vector<NodeId> expelled = {};  // An operator has removed these, so they do not join again.
  std::vector<Term> terms = {};       // The last elections, the oldest first and without a gap.

  friend bool operator==(const Epoch&, const Epoch&) = default;
};

// Whether `sound` is a majority of `voters`, or `sound` and `others` together are all of them. A
// sound majority suffices as it has lost nothing; all voters do as there is nobody else to ask.
bool IsEnough(const std::set<SeatId>& sound, const std::set<SeatId>& others,
              const std::set<SeatId>& voters);

// Whether `later` is `earlier`, or has followed from it. If neither of two epochs of one cluster
// descends from the other, the cluster has forked.
bool Descends(const Epoch& later, const Epoch& earlier);

// Empty for no epoch.
std::string PackEpoch(const Epoch& epoch);
// Returns INVALID_ARGUMENT (MESSAGE_INVALID) if `bytes` are malformed, or break a rule of Epoch.
absl::StatusOr<Epoch> UnpackEpoch(absl::string_view bytes);

// These encode and decode a leader, for the epoch and for the file `members`.
void AppendLeader(const Leader& leader, std::string& bytes);
Leader ReadLeader(base::ByteReader& reader);

// These encode and decode a length-prefixed string.
void AppendText(absl::string_view text, std::string& bytes);
absl::string_view ReadText(base::ByteReader& reader);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MEMBERS_EPOCH_H_
