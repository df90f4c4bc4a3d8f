// ReplicaStore: the storage engine, and the Merkle tree and the marks over it, as one thing.
//
// The engine tells the tree which keys changed; the tree reads the engine's entries: live ones are
// in it, tombstones and damaged ones are not. How a repair sees both:
// node/store/repair_view.h.
#ifndef SLIPSTREAM_NODE_STORE_REPLICA_STORE_H_
#define SLIPSTREAM_NODE_STORE_REPLICA_STORE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/digest.h"
#include "base/key_id.h"
#include "base/random.h"
#include "base/version.h"
#include "gossip/marks/audit.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/token.h"
#include "gossip/members/epoch.h"
#include "gossip/members/phase.h"
#include "gossip/node_summary.h"
#include "merkle/leaf.h"
#include "merkle/leaf_source.h"
#include "merkle/tree.h"
#include "node/clock/clock_trust.h"
#include "node/read/quarantine.h"
#include "node/read/read_view.h"
#include "node/read/recheck_schedule.h"
#include "node/store/bulk_source.h"
#include "node/store/change_index.h"
#include "node/store/discarder.h"
#include "node/store/disk_watch.h"
#include "node/store/feed.h"
#include "node/store/floor_keeper.h"
#include "node/store/ledger_keeper.h"
#include "node/store/loss_keeper.h"
#include "node/store/members_keeper.h"
#include "node/store/restore_watch.h"
#include "node/store/root_keeper.h"
#include "node/store/scope.h"
#include "node/store/write_order.h"
#include "storage/change_observer.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/io/file_system.h"
#include "storage/options.h"

namespace slipstream::node {

using gossip::StaleError;

struct StoreOptions {
  storage::Options storage;
  size_t waiting_bytes_max = 0;                   // Of WriteOrder.
  absl::Duration expired_grace = absl::Hours(1);  // Of FloorKeeper.
};

// Thread-safe.
class ReplicaStore final : public storage::ChangeObserver, public merkle::LeafSource {
 public:
  // Opens the engine in `directory` and marks the tree dirty with all it holds. `fs` must outlive
  // the store; `rng` is called here only. Errors as Engine::Open.
  static absl::StatusOr<std::unique_ptr<ReplicaStore>> Open(storage::FileSystem* fs,
                                                            absl::string_view directory,
                                                            const StoreOptions& options,
                                                            base::Random* rng);

  storage::Engine& engine() { return *engine_; }
  // These five are the engine's, for those who must not read it past the ReadView.
  base::ActorId actor() const { return engine_->actor(); }
  uint64_t node_id() const { return engine_->node_id(); }
  bool is_new() const { return engine_->recovery_report().created; }  // This process has made it.
  storage::Floor floor() const { return engine_->floor(); }
  storage::Lsn durable_lsn() const { return engine_->durable_lsn(); }
  void SpareExpired(const storage::ListRange& range, base::Hlc after) {
    engine_->SpareExpired(range, after);
  }

  merkle::Tree& tree() { return tree_; }
  RootKeeper& roots() { return roots_; }
  gossip::Ledger& ledger() { return ledger_; }
  LedgerKeeper& keeper() { return *keeper_; }
  MembersKeeper& members() { return *members_; }
  FloorKeeper& floors() { return *floors_; }
  const Discarder& discarder() const { return *discarder_; }
  LossKeeper& loss() { return *loss_; }
  Quarantine& quarantine() { return *quarantine_; }
  RestoreWatch& restore_watch() { return *restore_watch_; }
  WriteOrder& order() { return order_; }
  ChangeIndex& changes() { return changes_; }
  BulkSource& bulk_source() { return bulk_source_; }
  Feed& feed() { return feed_; }
  DiskWatch& disk() { return disk_; }
  ClockTrust& clock_trust() { return clock_trust_; }
  const gossip::Faults& faults() const { return faults_; }
  // Whether the owner has to close the store and open it again: reopening.h.
  bool must_reopen() const;
  // Whether records are missing whose keys are unknown: loss_keeper.h. Takes no lock.
  bool lacks_records() const { return loss_->is_open(); }

  // As Engine::Apply; the one way in for records of other nodes. Call Feed::Wake afterwards. With
  // a floor in `scope` it is Engine::Fill. Errors also as CheckScope.
  absl::StatusOr<storage::WriteResult> Apply(absl::Span<const storage::Record> records,
                                             storage::Atomicity atomicity, absl::Time now,
                                             const absl::optional<Scope>& scope = {})
      ABSL_LOCKS_EXCLUDED(applying_mutex_);
  // The same as Engine::ApplyStored.
  absl::StatusOr<storage::WriteResult> ApplyStored(absl::Span<const storage::RecordView> records,
                                                   storage::Atomicity atomicity, absl::Time now,
                                                   const absl::optional<Scope>& scope)
      ABSL_LOCKS_EXCLUDED(applying_mutex_);
  // Of a stale node: takes out those of `key_ids` that are live, and at or below the floor of
  // `scope`. Returns how many. Keeps a copy of each first. Errors as Apply and the file system.
  absl::StatusOr<uint64_t> Discard(absl::Span<const base::KeyId> key_ids, absl::Time now,
                                   const Scope& scope);

  // At the end of a full repair: takes out those of `keys` that are still damaged, at or below the
  // floor of `scope`, and have a name. Errors as Apply.
  absl::Status DiscardDamaged(const QuarantinedKeys& keys, absl::Time now, const Scope& scope);

  // The gate for reads of this store. A client's call takes Service::Read, which knows more.
  ReadView Read(absl::Time now) { return {ReadParts(), now}; }
  ReadView::Parts ReadParts();

  // When this returns, no record of another epoch is applied any more.
  void EnterEpoch(const gossip::Epoch& epoch) ABSL_LOCKS_EXCLUDED(applying_mutex_);
  // The present one, without a floor.
  Scope scope() const ABSL_LOCKS_EXCLUDED(scope_mutex_);
  // ABORTED (SCOPE_CHANGED) unless the node has the epoch of `scope`, and its floor if it has one.
  absl::Status CheckScope(const Scope& scope) const;
  // Hands `record`, which has become visible, to those who watch its key.
  void Publish(const storage::Record& record);
  // Returns Ledger::Covered, with nothing in it that is yet to be published.
  gossip::Token Published() ABSL_LOCKS_EXCLUDED(applying_mutex_);
  // Returns the stamp for a peer's Descent. What becomes visible from now on arrives in it or
  // later.
  Stamp BeginRepair() ABSL_LOCKS_EXCLUDED(applying_mutex_);
  bool AreNews(absl::Span<const storage::RecordView> records);
  bool IsReplaced(const storage::Record& record);

  // As Step of the keepers, ClockTrust and RestoreWatch, and a step of reading the keys in
  // quarantine again. Updates is_damaged. For one thread at a time.
  absl::StatusOr<bool> KeepMarks(absl::Duration steady, absl::Time wall);
  // DATA_LOSS (RECORD_DAMAGED) if a key is in quarantine. May wait for a step of maintenance.
  absl::Status CheckUndamaged();
  bool is_damaged() const { return is_damaged_.load(); }  // What that found the last time.
  // Returns Heartbeat::lsn, for an answer that waits for ExposedLsn.
  storage::Lsn ToldLsn() const;

  // This node now, under `name`, but for its clock. It is settling unless `find_root` has a root.
  gossip::NodeSummary Summary(absl::string_view name,
                              absl::FunctionRef<absl::optional<base::Digest>()> find_root);
  // As NodeSummary::run.
  uint64_t run() const { return run_; }

  // What has been read up to now may be lost in a crash until durable_lsn() has reached this; 0:
  // nothing may, or the sync policy makes no such promise. Never reached once the engine has
  // failed: it may have been read in part.
  storage::Lsn ExposedLsn() const;

  // `lsn`, or 0 if the sync policy promises nothing.
  storage::Lsn ReleaseLsn(storage::Lsn lsn) const;
  // Returns what an answer waits for if it counts for a level above ONE, and would otherwise wait
  // for `lsn`. Under a weak sync policy that is all that has been appended.
  storage::Lsn LevelLsn(storage::Lsn lsn) const;
  // Whether an answer that waits for ExposedLsn may speak of records that are not synced.
  bool ShowsUnsynced() const { return LevelLsn(0) > engine_->durable_lsn(); }

  // The version of the entry of `key_id`; zero if it has none.
  base::Version VersionOf(const base::KeyId& key_id);

  // Calls `visit` as Engine::VisitEntries does. An error stops the engine: then ExposedLsn keeps
  // what was seen in part from leaving the node.
  void VisitEntries(const base::KeyRange& range, size_t expected_count,
                    absl::FunctionRef<bool(const storage::Entry&)> visit) const;

  // How much has been done up to now, by all threads, to read entries: a read of the disk counts as
  // much as the entries that could be visited and hashed meanwhile.
  uint64_t work() const;

  // Says what the replica holds for pushes and repairs, which counts against the memory limit.
  void set_transit_bytes(uint64_t bytes) { transit_bytes_.store(bytes, std::memory_order_relaxed); }

  // storage::ChangeObserver, merkle::LeafSource.
  void OnChange(const base::KeyId& key_id) override;
  void OnQuarantine() override { quarantine_->NoteArrival(); }
  std::string Save(uint8_t shard) override;
  bool Load(uint8_t shard, absl::string_view saved) override;
  uint64_t memory_bytes() const override;
  void VisitLeaves(const base::KeyRange& range,
                   absl::FunctionRef<bool(const merkle::Leaf&)> visit) const override;

 private:
  ReplicaStore(storage::SyncPolicy sync, size_t waiting_bytes_max, base::Random* rng);
  // One bounded step of reading the keys in quarantine again; returns whether there is more to do.
  absl::StatusOr<bool> Recheck(absl::Duration steady, absl::Time wall);
  absl::Status LoadQuarantine(storage::FileSystem* fs, absl::string_view directory);

  const storage::SyncPolicy sync_;
  const uint64_t run_;       // Not 0.
  base::Random engine_rng_;  // The engine's own: it is called from threads that flush.
  merkle::Tree tree_;        // Hears from the engine, so it is there before and after it.
  ChangeIndex changes_;      // Likewise.
  std::unique_ptr<Quarantine> quarantine_;  // The tree asks it, so it is there before the engine.
  std::unique_ptr<storage::Engine> engine_;
  RootKeeper roots_;
  gossip::Ledger ledger_;
  WriteOrder order_;
  DiskWatch disk_;
  ClockTrust clock_trust_;
  std::unique_ptr<LedgerKeeper> keeper_;
  std::unique_ptr<MembersKeeper> members_;
  std::unique_ptr<LossKeeper> loss_;
  std::unique_ptr<Discarder> discarder_;
  std::unique_ptr<FloorKeeper> floors_;
  std::unique_ptr<RestoreWatch> restore_watch_;
  RecheckSchedule recheck_schedule_;
  BulkSource bulk_source_;
  Feed feed_;
  gossip::Faults faults_;
  absl::Mutex applying_mutex_;  // Shared from before a record is noted until it is published.
  mutable absl::Mutex scope_mutex_;
  Scope scope_ ABSL_GUARDED_BY(scope_mutex_);
  std::atomic<uint64_t> transit_bytes_ = 0;
  std::atomic<bool> is_damaged_ = false;
  std::atomic<bool> is_rechecking_ = false;  // A key may have left quarantine, unpublished.
  std::atomic<uint64_t> checked_change_count_ = UINT64_MAX;
  mutable std::atomic<uint64_t> visited_count_ = 0;
};

// The leaf that the tree has of `entry`, which is live.
merkle::Leaf LeafOf(const storage::Entry& entry);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_REPLICA_STORE_H_
