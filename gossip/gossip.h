// Gossip: decides what to exchange with whom and when, and with whom to start a repair session.
// Start reading gossip/ here.
//
// A pure object: it has no transport, no thread and no clock. Its owner calls it with what
// happened and does what it appends to a GossipActions. Every interval it wants an exchange of
// NodeSummary with each peer, which is at once the heartbeat and the comparison of roots. Repair
// itself, and what a record is, it does not know.
//
// Who starts a session when two roots differ: of a group of nodes that share one root, the one with
// the smallest node_id, and of two such the smaller. So two sides do not repair one difference
// twice. The others step in only when the difference is neglected (difference.h), and only on the
// answer to an exchange of their own, so that one exchange does not set off both its ends. Each
// summary says whom its node repairs, and nobody starts on a difference that another is at. If two
// have started with each other all the same, as their messages crossed, the greater gives way.
#ifndef SLIPSTREAM_GOSSIP_GOSSIP_H_
#define SLIPSTREAM_GOSSIP_GOSSIP_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/random.h"
#include "gossip/difference.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

using PeerIndex = size_t;  // Into the endpoints that were given last.

struct GossipOptions {
  absl::Duration interval = absl::Seconds(1);
  size_t sessions_max = 2;  // Under way at a time; at most one with each peer.
};

// What the owner is asked to do now.
struct GossipActions {
  std::vector<PeerIndex> exchanges;         // Answer each with OnExchanged or OnExchangeFailed.
  std::vector<PeerIndex> sessions;          // Answer each with OnSessionEnded.
  std::vector<PeerIndex> dropped_sessions;  // End each at once, without OnSessionEnded.
};

enum class PeerState {
  kUnknown,      // Not tried yet.
  kReachable,    // Answered the last exchange.
  kUnreachable,  // Did not.
  kSelf,         // The endpoint leads back to this node.
  // Nothing is moved to or from it, as it answers
  kConflict,  // with a node_id that is another node's.
  kForeign,   // as a member of another cluster.
};

// A peer as this node sees it.
struct PeerView {
  std::string endpoint;
  PeerState state = PeerState::kUnknown;
  absl::Status error;                   // Why the state is neither kReachable nor kSelf.
  absl::optional<NodeSummary> summary;  // The last one heard.
  absl::optional<absl::Time> last_seen;
  // How long its exchanges take, up to kRoundTripMax; 0 unless it is reachable. It falls with one
  // quick answer, and rises only with many slow ones.
  absl::Duration round_trip;
};

// The longest link that members can work over.
inline constexpr absl::Duration kRoundTripMax = absl::Seconds(2);

// Returns the time-out of a call that may take `work` at a peer `round_trip` away. Any call may
// have to connect first, as connections have a greatest age: TCP, TLS and HTTP/2 take a round trip
// each.
inline absl::Duration TimeoutOver(absl::Duration round_trip, absl::Duration work) {
  return work + 4 * round_trip;
}

// Not thread-safe; owned by the replica's protocol path. `now` never goes back.
class Gossip {
 public:
  // `rng` must outlive this object.
  Gossip(const std::vector<std::string>& endpoints, const GossipOptions& options,
         base::Random* rng);

  // Makes `endpoints`, each named once, the peers. One that stays keeps all that is known of it,
  // and what is under way with it is answered under its new index. One that goes is forgotten, and
  // what is under way with it must not be answered. Returns for each old index the new one, if any.
  std::vector<absl::optional<PeerIndex>> SetPeers(const std::vector<std::string>& endpoints);

  // Appends the exchanges that are due by `now`: at the first call, with every peer.
  void Tick(absl::Time now, GossipActions& actions);
  // From now on exchanges are due so often; a pause that has begun ends by the shorter interval.
  void SetInterval(absl::Duration interval, absl::Time now);
  // The earliest time at which Tick has something to do.
  absl::Time next_tick() const;

  // The outcome of an exchange. `own` is this node at `now`.
  void OnExchanged(PeerIndex peer, const NodeSummary& theirs, const NodeSummary& own,
                   absl::Time now, GossipActions& actions);
  void OnExchangeFailed(PeerIndex peer, const absl::Status& error);
  // A node told its summary by itself. Proves that it lives, not that it can be reached: one that
  // was unreachable is asked soon.
  void OnHeard(const NodeSummary& theirs, const NodeSummary& own, absl::Time now,
               GossipActions& actions);
  void OnSessionEnded(PeerIndex peer, SessionOutcome outcome, absl::Time now);
  // Whether a difference with `peer` is being mended without a session; at first it is not.
  void SetAttended(PeerIndex peer, bool is_attended) { peers_[peer].is_attended = is_attended; }
  // Something else makes an exchange with `peer` worth while: makes it due soon.
  void HurryExchange(PeerIndex peer, absl::Time now);

  // Returns NodeSummary::repairs_with of this node.
  std::vector<uint64_t> RepairsWith() const;
  const PeerView& peer(PeerIndex peer) const { return peers_[peer].view; }
  size_t peer_count() const { return peers_.size(); }
  absl::Duration interval() const { return options_.interval; }

  // An endpoint that led to this node is asked again every so many intervals: it may lead to
  // another one later.
  static constexpr int kSelfIntervals = 60;

 private:
  struct Peer {
    PeerView view;
    Difference difference;
    bool exchanging = false;
    bool in_session = false;
    bool is_attended = false;
    absl::Time last_exchange = absl::InfinitePast();  // When the last one started.
    absl::Time next_exchange = absl::InfinitePast();
  };

  // How a summary came.
  enum class Occasion { kAnswered, kHeard };

  // Returns how long to wait between two exchanges with `peer`, but for chance.
  absl::Duration PauseOf(const Peer& peer) const;
  // Returns the peer, reachable or not, that is known to be `node_id`; null if there is none.
  Peer* FindNode(uint64_t node_id);
  static void LeaveOut(Peer& peer, PeerState state, const absl::Status& why);
  void ConsiderSession(PeerIndex index, Occasion occasion, const NodeSummary& own, absl::Time now,
                       GossipActions& actions);
  bool Starts(const Peer& peer, const NodeSummary& own) const;
  bool RepairsSameRoot(const Peer& peer) const;
  // Whether another node repairs the difference between the root of `peer` and the own.
  bool IsAttended(const Peer& peer, const NodeSummary& own) const;
  // Returns `node` and the reachable peers that have its root.
  std::vector<const NodeSummary*> GroupOf(const NodeSummary& node) const;

  GossipOptions options_;
  base::Random* const rng_;
  std::vector<Peer> peers_;
  size_t session_count_ = 0;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_GOSSIP_H_
