// Epoch: a numbered list of the members of a cluster. Start reading gossip/members here.
//
// All members agree on each epoch (paxos.h), so they agree on what a majority is. Rules and bytes:
// docs/members.md.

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

struct Seat {
  SeatId id = 0;
  std::string name;  // No other seat has it.
  std::string endpoint;
  NodeId node_id = 0;
  // The life of that node which was admitted. A later one that may have lost writes is recovering.
  base::ActorId actor = base::ActorId{0};
  MemberRole role = MemberRole::kVoter;  // One for which IsSeated holds.

  friend bool operator==(const Seat&, const Seat&) = default;
};

// The life of a voter that serves the calls at level SERIAL: docs/serial.md.
struct Leader {
  uint64_t term = 0;  // The number of the epoch that has elected it; 0: there is no leader.
  NodeId node_id = 0;
  base::ActorId actor = base::ActorId{0};

  friend bool operator==(const Leader&, const Leader&) = default;
};

struct Epoch {
  // These return null if there is none.
  const Seat* Find(SeatId id) const;
  const Seat* SeatOf(NodeId node_id) const;
  // `text` is a name or an endpoint.
  const Seat* Named(absl::string_view text) const;
  // A leader that is no voter any more is none.
  const Seat* LeaderSeat() const;

  std::set<SeatId> Voters() const;
  std::set<SeatId> EarlierVoters() const;

  uint64_t cluster_id = 0;
  uint64_t number = 0;  // 0: this is no epoch.
  std::vector<Seat> seats = {};
  // From whom the state transfer is made: the voters of the epoch before, and a non-voter that has
  // just left.
  std::vector<Seat> earlier = {};
  // The id that the cluster had before it last went on without a majority; 0: it never has.
  uint64_t forced_from = 0;
  bool is_forced = false;  // That was by this epoch.
  Leader leader = {};

  friend bool operator==(const Epoch&, const Epoch&) = default;
};

// Whether `sound` is a majority of `voters`, or with `others` is all of them. The first suffices as
// those have lost nothing; the second as there is nobody else to ask.
bool IsEnough(const std::set<SeatId>& sound, const std::set<SeatId>& others,
              const std::set<SeatId>& voters);

// Whether the node `node_id`, which is in `present`, enters `heard`. Of another cluster that takes
// an epoch that has gone on without the majority, or a node that has always been alone.
enum class Past { kAlone, kAmongOthers };
bool Supersedes(const Epoch& heard, const Epoch& present, NodeId node_id, Past past);

// Empty for no epoch.
std::string PackEpoch(const Epoch& epoch);
// INVALID_ARGUMENT (MESSAGE_INVALID) if `bytes` are not of PackEpoch, or break a rule of Epoch.
absl::StatusOr<Epoch> UnpackEpoch(absl::string_view bytes);

// Bytes after their count, as the formats of this folder have them.
void AppendText(absl::string_view text, std::string& bytes);
absl::string_view ReadText(base::ByteReader& reader);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MEMBERS_EPOCH_H_
