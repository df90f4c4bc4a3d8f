// ReplicaProtocol: what a replica says to its peers by itself: exchanges of roots, repair sessions,
// pushes of new writes.
//
// Gossip decides, RepairSession and PushQueue make the requests; this class turns them into calls
// and brings each reply to whom it concerns. What is about marks it leaves to MarkProtocol.
//
// The peers may change at any time between two calls of the owner. What holds throughout:
// * `peers_` and Gossip have the same peers in the same order. No index leaves this class.
// * Each pending call is to a present peer, and a session has exactly one. A CallId is never given
//   twice, so the reply to a call that was forgotten finds nothing.
// * Each record that was queued for a peer is counted once, as pushed or as dropped.
// * Nothing is kept of a peer that was removed.
#ifndef SLIPSTREAM_NODE_REPLICA_REPLICA_PROTOCOL_H_
#define SLIPSTREAM_NODE_REPLICA_REPLICA_PROTOCOL_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/duration_histogram.h"
#include "base/random.h"
#include "gossip/agreement.h"
#include "gossip/gossip.h"
#include "gossip/marks/audit.h"
#include "gossip/newcomers.h"
#include "node/replica/mark_protocol.h"
#include "node/replica/peer_messages.h"
#include "node/replica/push_queue.h"
#include "node/replica/repair_session.h"
#include "node/replica/replica_types.h"
#include "node/store/replica_store.h"

namespace slipstream::node {

// Thread-compatible but for the methods that say otherwise: one owner makes all other calls.
class ReplicaProtocol {
 public:
  // `store` and `rng` must outlive this object; `rng` is used by the owner's calls only.
  ReplicaProtocol(ReplicaStore* store, const ReplicaOptions& options, base::Random* rng);

  // As Replica's methods of the same names.
  void Tick(absl::Time now, Outbox& outbox);
  absl::Time next_tick() const { return std::min(next_gossip_tick(), marks_.next_tick()); }
  void NoteClockLead(absl::Duration lead) { clock_lead_ = lead; }
  void NoteListening(std::string endpoint) { listen_endpoint_ = std::move(endpoint); }
  void SetPeers(const std::vector<std::string>& endpoints, absl::Time now);
  void OnReply(CallId call_id, absl::StatusOr<PeerResponse> response, const WireBytes& bytes,
               absl::Time now, Outbox& outbox);

  // The rest is thread-safe.

  // This node, now, but for its clock. While many keys change, gossip does without a root: it would
  // differ anyway, and take much hashing.
  enum class Purpose { kGossip, kClient };
  ExchangeRootsResponse Describe(Purpose purpose) const;
  // For its thread-safe methods.
  MarkProtocol& marks() { return marks_; }
  const MarkProtocol& marks() const { return marks_; }
  // Whether any peer takes pushes: if not, there is no need to make a batch.
  bool takes_pushes() const { return takes_pushes_.load(); }
  // Queues `batch` for every peer that takes pushes.
  void Push(const std::shared_ptr<const PushBatch>& batch);
  // A peer asked for an exchange of roots.
  void OnHeard(const ExchangeRootsRequest& request);
  // As Replica's method of the same name.
  void SetGossipInterval(absl::Duration interval);
  // A push of the node `node_id` was answered.
  void OnPushAnswered(uint64_t node_id, const PushRecordsResponse& response);

  // Whether some endpoint does not lead, or is not known yet to lead, to this node.
  bool has_peers() const { return has_peers_.load(std::memory_order_relaxed); }
  absl::Duration clock_error() const {
    return absl::Milliseconds(clock_error_ms_.load(std::memory_order_relaxed));
  }

  bool has_outgoing() const {
    return has_outgoing_.load(std::memory_order_acquire) || marks_.is_due();
  }
  std::vector<MemberState> members() const;
  std::vector<Newcomer> newcomers() const;
  RepairStats repair_stats() const;
  PushStats push_stats() const;
  // How long the differences lasted that have ended, from the first sight of each to agreement.
  const base::DurationHistogram& difference_durations() const { return difference_durations_; }

 private:
  using PeerIndex = gossip::PeerIndex;

  // A call under way.
  struct PendingCall {
    PeerIndex peer = 0;
    size_t kind = 0;  // The index of its request's alternative.
    bool is_of_session = false;
    uint64_t pushed_record_count = 0;
    absl::Time sent_at = absl::InfinitePast();  // Or later.
  };
  struct Peer {
    std::unique_ptr<PushQueue> queue;
    size_t push_call_count = 0;              // Under way.
    std::unique_ptr<RepairSession> session;  // Null if there is none.
    absl::Time session_began_at;
    gossip::Agreement agreement;
    gossip::Audit audit;
    absl::Status repair_error;
    absl::optional<absl::Duration> clock_ahead;  // As MemberState's.
    uint64_t held_back_record_count = 0;         // In the last session with it.
  };

  absl::Time next_gossip_tick() const {
    return std::min(gossip_.next_tick(), newcomers_.next_tick());
  }
  // What the wall clock shows at `now`.
  absl::Time WallAt(absl::Time now) const { return now - clock_lead_; }
  absl::optional<absl::Time> WallAt(const absl::optional<absl::Time>& now) const {
    return now.has_value() ? absl::make_optional(WallAt(*now)) : absl::nullopt;
  }
  // Returns what this node is called among its own peers; else where it listens.
  const std::string& OwnEndpoint() const;
  // The peer has `work` for its answer, beside the time of the way.
  void SendCall(const PendingCall& pending, PeerRequest request, storage::Lsn release_lsn,
                absl::Duration work, Outbox& outbox);
  void SendExchange(PeerIndex index, const NodeSummary& own, absl::Time now, Outbox& outbox);
  void SendPushes(PeerIndex index, Outbox& outbox);
  // Drops and starts the sessions that `actions` name.
  void ChangeSessions(const gossip::GossipActions& actions, absl::Time now, Outbox& outbox);
  void PublishRepairs();
  void StartSession(PeerIndex index, absl::Time now, Outbox& outbox);
  // Sends the session's next request, or ends it.
  void AdvanceSession(PeerIndex index, absl::Time now, Outbox& outbox);
  void EndSession(PeerIndex index, const absl::Status& status, absl::Time now);
  // Ends the session with a peer, if there is one, neither well nor badly. Gossip knows already.
  void DropSession(PeerIndex index);
  // Gives up all that is queued for a peer or under way with it.
  void DropPeer(PeerIndex index);
  // Finds out whether gossip may do without roots.
  void NoteLoad(absl::Time now);
  void OnExchanged(PeerIndex index, const ExchangeRootsResponse& theirs, absl::Time now,
                   gossip::GossipActions& actions);
  // Lets MarkProtocol do what follows from all that has happened.
  void AdvanceMarks(absl::Time now, Outbox& outbox);
  void OnExchangeReply(CallId call_id, const PendingCall& pending,
                       const absl::StatusOr<PeerResponse>& response, absl::Time now,
                       Outbox& outbox);
  void OnSessionReply(PeerIndex index, const absl::StatusOr<PeerResponse>& response,
                      const WireBytes& bytes, absl::Time now, Outbox& outbox);
  void OnPushReply(const PendingCall& pending, const absl::StatusOr<PeerResponse>& response,
                   absl::Time now, Outbox& outbox);
  void NoteDifferenceEnded(const absl::optional<absl::Duration>& lasted);
  std::map<uint64_t, ExchangeRootsRequest> TakeHeard();
  // Takes up what SetGossipInterval was told.
  void TakeGossipInterval(absl::Time now);
  void CountDropped(uint64_t record_count);
  // Brings what the thread-safe side shows of peers, newcomers and the clock up to date.
  void PublishMembers(absl::Time now);
  uint64_t DifferingKeyCount(const Peer& peer, const gossip::PeerView& view) const;
  void NoteHeldBack(absl::Time wall, MemberState& member) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  ReplicaStore* const store_;
  const ReplicaOptions options_;
  base::Random* const rng_;
  gossip::Gossip gossip_;
  gossip::Newcomers newcomers_{&gossip_};
  std::string listen_endpoint_;
  std::vector<Peer> peers_;
  std::map<CallId, PendingCall> pending_;
  CallId last_call_id_ = 0;
  MarkProtocol marks_{store_, &options_, &gossip_, &last_call_id_};
  absl::Duration clock_lead_;
  absl::Time load_noted_at_ = absl::InfinitePast();
  uint64_t noted_change_count_ = 0;  // Of the tree, then.

  // Writers hold it shared while they queue, so that no queue goes away under them.
  absl::Mutex queues_mutex_;
  std::vector<PushQueue*> queues_ ABSL_GUARDED_BY(queues_mutex_);  // Those of `peers_`.

  std::atomic<bool> takes_pushes_ = false;
  std::atomic<bool> has_outgoing_ = false;
  // From this count of the tree's changes on, gossip does without roots.
  std::atomic<uint64_t> busy_change_count_ = UINT64_MAX;
  std::atomic<bool> has_peers_ = false;
  std::atomic<int64_t> clock_error_ms_ = 0;
  base::DurationHistogram difference_durations_;
  mutable absl::Mutex mutex_;
  // Of each node_id the last request for an exchange; no more than kHeardMax.
  std::map<uint64_t, ExchangeRootsRequest> heard_ ABSL_GUARDED_BY(mutex_);
  absl::optional<absl::Duration> next_gossip_interval_ ABSL_GUARDED_BY(mutex_);
  // Of each node_id how many records of its last push were held back; no more than kHeardMax.
  std::map<uint64_t, uint64_t> held_back_counts_ ABSL_GUARDED_BY(mutex_);
  std::vector<MemberState> members_ ABSL_GUARDED_BY(mutex_);
  std::vector<Newcomer> newcomer_list_ ABSL_GUARDED_BY(mutex_);
  std::vector<uint64_t> repairs_with_ ABSL_GUARDED_BY(mutex_);  // As NodeSummary's.
  RepairStats repair_stats_ ABSL_GUARDED_BY(mutex_);
  PushStats push_stats_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_REPLICA_PROTOCOL_H_
