// Single-decree Paxos, by which the voters of one epoch choose the next. It has no transport and no
// disk: an acceptor's owner syncs the Promise before the Vote leaves.

#ifndef SLIPSTREAM_GOSSIP_MEMBERS_PAXOS_H_
#define SLIPSTREAM_GOSSIP_MEMBERS_PAXOS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/version.h"
#include "gossip/contact.h"
#include "gossip/members/epoch.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

struct Ballot {
  uint64_t round = 0;  // 0: this is no ballot.
  base::ActorId proposer = base::ActorId{0};

  friend auto operator<=>(const Ballot&, const Ballot&) = default;
};

// What an acceptor remembers of the choice of the next epoch.
struct Promise {
  // Promises `ballot`, and accepts `proposed` unless that is no epoch. Returns false, and changes
  // nothing, if it has promised a greater one.
  bool Grant(const Ballot& ballot, const Epoch& proposed);

  Ballot promised = {};
  Ballot accepted_in = {};
  Epoch accepted = {};

  friend bool operator==(const Promise&, const Promise&) = default;
};

std::string PackPromise(const Promise& promise);
// Errors as UnpackEpoch.
absl::StatusOr<Promise> UnpackPromise(absl::string_view bytes);

// The answer of an acceptor.
struct Vote {
  NodeId node_id = 0;
  bool is_granted = false;
  bool is_ready = false;
  bool is_recovering = false;
  Promise promise = {};
};

// One attempt to have an epoch chosen. Not thread-safe.
class Proposal {
 public:
  // `acceptors` has the node that is admitted in each voter's seat.
  Proposal(const Ballot& ballot, Epoch value, std::map<SeatId, NodeId> acceptors)
      : ballot_(ballot), value_(std::move(value)), acceptors_(std::move(acceptors)) {}

  enum class Progress {
    kWaiting,   // For more votes.
    kPrepared,  // Ask all acceptors again, and pass over late votes of the first phase.
    kChosen,
    kFailed,
  };
  // Takes the vote from the address of `seat`. Pass a vote that is not granted if the call failed.
  Progress OnVote(SeatId seat, const Vote& vote);

  const Ballot& ballot() const { return ballot_; }
  // What to ask the acceptors to accept: no epoch in the first phase.
  Epoch proposed() const { return is_prepared_ ? value_ : Epoch(); }
  // The proposed epoch, which may have been adopted from another proposer.
  const Epoch& value() const { return value_; }
  const std::map<SeatId, NodeId>& acceptors() const { return acceptors_; }

 private:
  const Ballot ballot_;
  Epoch value_;
  const std::map<SeatId, NodeId> acceptors_;
  Ballot greatest_accepted_;
  bool is_prepared_ = false;

  // These sets cover the current phase only.
  std::set<SeatId> answered_;
  std::set<SeatId> ready_;
  std::set<SeatId> recovering_;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MEMBERS_PAXOS_H_
