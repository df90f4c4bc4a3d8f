// Replica: one member of the cluster as one deterministic object. Start reading node/ here.
//
// It composes the storage engine, the Merkle tree, marks and gossip. Everything that happens to it
// is a call; everything it wants done is a return value or an entry of the Outbox. It knows no
// thread, socket or clock: the server gives it real ones, the simulator false ones, and both link
// this target.
//
// Output rule: under SyncPolicy::kAlways nothing that depends on a record leaves the node, neither
// a reply to a client nor a message to a peer, before that record is durable. Results carry the Lsn
// to wait for; 0 or one that durable_lsn() has reached may go at once. Under a weaker policy they
// are 0, except for what counts for a level above ONE.
#ifndef SLIPSTREAM_NODE_REPLICA_REPLICA_H_
#define SLIPSTREAM_NODE_REPLICA_REPLICA_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/duration_histogram.h"
#include "base/random.h"
#include "gossip/clock_check.h"
#include "gossip/condition.h"
#include "gossip/marks/debt.h"
#include "gossip/marks/debt_kind.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/level.h"
#include "gossip/marks/token.h"
#include "gossip/marks/waits.h"
#include "gossip/marks/window.h"
#include "merkle/tree.h"
#include "node/clock/own_clock.h"
#include "node/messages/peer_messages.h"
#include "node/record/command.h"
#include "node/replica/cluster_view.h"
#include "node/replica/replica_types.h"
#include "node/store/key_count.h"
#include "node/store/replica_list.h"
#include "node/store/replica_scan.h"
#include "node/store/replica_store.h"
#include "storage/engine.h"
#include "storage/engine/write_stream.h"
#include "storage/entry.h"
#include "storage/io/file_system.h"
#include "storage/key_list.h"
#include "storage/precondition.h"

namespace slipstream::node {

class ReplicaProtocol;

// Thread-safe but for the protocol path, as said below.
class Replica {
 public:
  // Opens the store in `directory` and makes the tree dirty with all it holds. `fs` and `rng` must
  // outlive the replica; `rng` is used by Open and the protocol path only. Errors as Engine::Open.
  static absl::StatusOr<std::unique_ptr<Replica>> Open(storage::FileSystem* fs,
                                                       absl::string_view directory,
                                                       const ReplicaOptions& options,
                                                       base::Random* rng);
  Replica(const Replica&) = delete;
  Replica& operator=(const Replica&) = delete;
  ~Replica();

  // Data path. Thread-safe.

  // Write, Transact and CommitStream also fail as CheckClock does.

  // As Engine::Write; what was written is also queued to be pushed to the peers: see has_outgoing.
  absl::StatusOr<storage::WriteResult> Write(absl::Span<const storage::Mutation> mutations,
                                             storage::Atomicity atomicity, absl::Time now);
  // As Engine::Transact, and pushed as what Write wrote. `lsn` is set in any case: an answer, a
  // conflict too, speaks of records that may be lost until durable_lsn() has reached it.
  absl::StatusOr<storage::WriteResult> Transact(
      absl::Span<const storage::Precondition> preconditions,
      absl::Span<const storage::Mutation> mutations, absl::Time now, storage::Lsn* lsn,
      const storage::HlcRange& within = {});
  // As Engine::CommitStream; `lsn` as Transact. Not pushed: peers get it by catch-up, in parts.
  absl::StatusOr<storage::WriteResult> CommitStream(
      absl::Span<const storage::Precondition> preconditions, storage::WriteStream& stream,
      absl::Time now, storage::Lsn* lsn);
  // As ReadView::Get, for the node's own keys. The calls of clients take Service::Read.
  absl::StatusOr<storage::ReadResult> Get(absl::string_view key, absl::Time now);

  // Lists live keys by key_id. A damaged record ends it with DATA_LOSS that names the key_id.
  absl::StatusOr<ScanPage> Scan(const ScanOptions& options, absl::Time now);
  // Begins a list of live keys in byte order, or a count of them. The replica must outlive it.
  ReplicaList List(ListOptions options) { return ReplicaList(store_.get(), std::move(options)); }
  KeyCount Count(storage::ListRange range) { return KeyCount(store_.get(), std::move(range)); }
  // As Tree::Prove; `lsn` as in ReadResult.
  absl::StatusOr<merkle::Tree::RootedProof> Prove(absl::string_view key, storage::Lsn* lsn);
  // This node's root, key count and clock, now; `lsn` as in ReadResult.
  NodeSummary Summary(storage::Lsn* lsn);
  // Like Summary, with this node's heartbeat added. It waits less for the disk.
  ExchangeRootsResponse Describe(storage::Lsn* lsn);
  // Answers `caller`, a peer. The response may leave when durable_lsn() has reached `lsn`.
  // INVALID_ARGUMENT (MESSAGE_INVALID) if the request breaks the protocol, FAILED_PRECONDITION
  // (CLUSTER_FOREIGN) if the caller is of another cluster.
  absl::StatusOr<PeerResponse> Answer(PeerRequest request, absl::Time now, storage::Lsn* lsn,
                                      const PeerCaller& caller = {});
  // Whether `caller` may have this node write; errors as those of a push.
  absl::Status CheckWriter(const PeerCaller& caller) const;
  // Who this node is to its peers.
  PeerCaller caller() const;

  // Levels and tokens: docs/consistency.md. Thread-safe. What waits sets has_outgoing, and ends as
  // one of the answers of an Outbox.

  // Whether a call with `token` at `level` may begin now. None does while the clock is awaited.
  bool Admits(const gossip::Token& token, gossip::Level level) const;
  // Calls `done`, at once or later, when such a call may begin or is refused. Errors as
  // PeerMarks::Check and Wait.
  void Admit(gossip::Token token, gossip::Level level, absl::Duration timeout,
             absl::AnyInvocable<void(const absl::Status&)> done);
  // Ends `wait` when enough members cover its token. Call it once this node's own writes in the
  // token are durable; make the rest durable before answering.
  void Await(gossip::Wait wait);
  // From now on no wait lasts longer than `timeout` and two round trips to the farthest member.
  void LimitWaits(absl::Duration timeout);
  // Whether a voter is so far behind the pushes that writers should wait: gossip/backpressure.h.
  bool outruns_peers() const;
  // As PeerMarks::Check. ONE can be had if the node may read.
  absl::Status CheckLevel(gossip::Level level) const;
  // As Debtor's methods. The last two set has_outgoing.
  gossip::DebtKind DebtAt(absl::Time wall) const;
  bool is_blank() const;
  void Owe(gossip::MemberWrites writes);
  void NoteSoftWaitInVain();
  // Returns the versions of `token` that the marks do not cover, and whose writer is away.
  gossip::Token OrphansOf(const gossip::Token& token) const;
  // What the protocol has last published. It tells a read whom to ask.
  std::shared_ptr<const ClusterView> view() const;
  // What this node may sign at level SERIAL now.
  gossip::Lead lead() const;
  // Has the leader run `command`, which must live until `done` runs. Errors: docs/serial.md.
  void Forward(const Command* command, Forwarded done);
  // Returns a token that covers all reads so far, and raises `lsn` to match. After a crash the
  // survey of the store must finish first. The method waits for it if `given`, the client's token,
  // is not empty; otherwise it may return none.
  absl::StatusOr<absl::optional<gossip::Token>> TokenOfAll(const gossip::Token& given,
                                                           storage::Lsn* lsn);
  // Why this node counts for no quorum, in words; empty if it does.
  std::string VoteProblem() const;
  // Returns what this node can do at the wall clock's time `now`, as far as the replica knows.
  gossip::Fitness FitnessAt(absl::Time now) const;
  // As gossip::RefusalFor, if the disk or the node's removal bars `duty`. It is quick otherwise.
  absl::Status CheckDuty(gossip::Duty duty) const;
  bool was_cut_off_lately() const;  // It has lost all its peers within the last minute.
  // Returns this node's current heartbeat.
  gossip::Heartbeat heartbeat() const;
  // One bounded step of background work, as ReplicaStore::KeepMarks; some times a second.
  absl::StatusOr<bool> KeepMarks(absl::Duration steady, absl::Time wall) {
    return store_->KeepMarks(steady, wall);
  }
  // Carries `change` out, or plans it, and ends it as one of the answers of an Outbox.
  void ChangeMembers(MemberChange change);

  // Protocol path. Not thread-safe among themselves: one owner. `now` never goes back.

  // Does what is due by `now`: exchanges of roots, pushes of queued writes. Appends calls to
  // `outbox`.
  void Tick(absl::Time now, Outbox& outbox);
  // The earliest time at which Tick has something to do, but for what has_outgoing tells. Ask again
  // after each Tick and OnReply.
  absl::Time next_tick() const;
  // Says how far the `now` of this path is ahead of the wall clock, which was set back; 0 at first.
  void NoteClockLead(absl::Duration lead);
  // Says where this node listens, for peers that do not know it.
  void NoteListening(std::string endpoint);
  // Makes `endpoints` the list of ReplicaOptions::peers; call Tick soon. A peer that goes is
  // forgotten with its repairs and its queued writes, and replies to its calls are ignored.
  void SetPeers(const std::vector<std::string>& endpoints, absl::Time now);
  // Takes the answer to a call of an earlier Outbox; `bytes` may be zero if nothing arrived.
  void OnReply(CallId call_id, absl::StatusOr<PeerResponse> response, const WireBytes& bytes,
               absl::Time now, Outbox& outbox);
  // A task of an earlier Outbox has run.
  void OnTaskEnded(CallId call_id, absl::Time now, Outbox& outbox);

  // Thread-safe.

  // Changes ReplicaOptions::gossip_interval, longer than 0, from the next Tick on: call it soon.
  void SetGossipInterval(absl::Duration interval);
  // Whether writes wait to be pushed or a peer was heard of: call Tick soon.
  bool has_outgoing() const;
  // One bounded step of the search for damage: of Engine::Scrub and Tree::Verify. What is found is
  // quarantined or marked dirty, so that the roots differ and repair begins. Errors as
  // Engine::Scrub.
  absl::StatusOr<ScrubStep> Scrub() ABSL_LOCKS_EXCLUDED(scrub_mutex_);
  // Buckets of the tree that Scrub found to differ since Open.
  uint64_t tree_difference_count() const {
    return tree_difference_count_.load(std::memory_order_relaxed);
  }
  // Whether there is a member beside this node.
  bool has_peers() const;
  // Returns a copy of what this node knows of its cluster.
  ClusterView cluster() const;
  // Returns ClusterView::round_trip_max without copying the view.
  absl::Duration round_trip_max() const;
  OwnClock& clock() const;  // It is to observe each reading of the wall clock before that is used.
  // As gossip::CheckClock of a clock that shows `now`; OK for a node without peers.
  absl::Status CheckClock(absl::Time now) const;
  RepairStats repair_stats() const;
  PushStats push_stats() const;
  // As Repairer::difference_durations.
  const base::DurationHistogram& difference_durations() const;
  // As Engine::Close, after the marks are saved.
  absl::Status Close();
  ReplicaStore& store() { return *store_; }
  // For Flush, Maintain, stats and durable_lsn.
  storage::Engine& engine() { return store_->engine(); }
  merkle::Tree& tree() { return store_->tree(); }
  const ReplicaOptions& options() const { return options_; }

 private:
  Replica(const ReplicaOptions& options, std::unique_ptr<ReplicaStore> store, base::Random* rng);

  gossip::ClockState ClockAt(absl::Time now) const;
  // Runs `write`, which has the engine write `mutations` (none if they were streamed), and sees to
  // the watchers, the own mark and the pushes.
  absl::StatusOr<storage::WriteResult> WriteInOrder(
      absl::Span<const storage::Mutation> mutations, storage::Atomicity atomicity,
      absl::FunctionRef<absl::StatusOr<storage::WriteResult>()> write);

  const ReplicaOptions options_;
  const std::unique_ptr<ReplicaStore> store_;
  const std::unique_ptr<ReplicaProtocol> protocol_;

  absl::Mutex scrub_mutex_;
  // None: this pass has verified the whole tree.
  absl::optional<merkle::Tree::VerifyPlace> verify_place_ ABSL_GUARDED_BY(scrub_mutex_){
      absl::in_place};
  bool has_scrubbed_log_ ABSL_GUARDED_BY(scrub_mutex_) = false;  // In this pass.
  std::atomic<uint64_t> tree_difference_count_{0};
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_REPLICA_H_
