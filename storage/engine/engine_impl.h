// EngineImpl: the engine behind engine.h, for engine*.cc alone. See docs/internals/storage.md.
#ifndef SLIPSTREAM_STORAGE_ENGINE_ENGINE_IMPL_H_
#define SLIPSTREAM_STORAGE_ENGINE_ENGINE_IMPL_H_

#include "storage/background/checkpointer.h"
#include "storage/background/expired_count.h"
#include "storage/background/expiry_sweep.h"
#include "storage/background/key_indexer.h"
#include "storage/background/lost_values.h"
#include "storage/background/mortal_finder.h"
#include "storage/background/scrubber.h"
#include "storage/background/stream_pins.h"
#include "storage/engine.h"
#include "storage/engine/engine_parts.h"
#include "storage/engine/record_batch.h"
#include "storage/engine/snapshot_source.h"
#include "storage/engine/write_stream.h"
#include "storage/format/identity.h"
#include "storage/format/index_file.h"
#include "storage/format/stream_commit.h"
#include "storage/log/log.h"
#include "storage/log/log_recovery.h"
#include "storage/memory/hot_memory.h"

namespace slipstream::storage {

// Thread-safe once started.
class EngineImpl final : public Engine, Compactor::Records, Evacuator::Records, Scrubber::Records {
 public:
  EngineImpl(FileSystem*, absl::string_view directory, const Options&, ChangeObserver*);
  absl::Status Start(base::Random* rng);  // The work of Engine::Open. The options are valid.

  absl::StatusOr<WriteResult> Write(absl::Span<const Mutation>, Atomicity, absl::Time) override;
  absl::StatusOr<WriteResult> Transact(absl::Span<const Precondition>, absl::Span<const Mutation>,
                                       absl::Time now, const HlcRange& within) override;
  absl::Status Stream(absl::Span<const Mutation> mutations, WriteStream& stream) override;
  absl::StatusOr<ReadResult> ReadStreamed(const StreamedRecord& streamed) override;
  absl::StatusOr<WriteResult> CommitStream(absl::Span<const Precondition> preconditions,
                                           WriteStream& stream, absl::Time now) override;
  void RollBackStream(WriteStream& stream) override;
  absl::StatusOr<WriteResult> Apply(absl::Span<const Record>, Atomicity, absl::Time now) override;
  absl::StatusOr<WriteResult> ApplyStored(absl::Span<const RecordView>, Atomicity) override;
  absl::StatusOr<WriteResult> Fill(absl::Span<const Record> records, absl::Time now) override;
  absl::StatusOr<ReadResult> Get(absl::string_view key, absl::Time now) override;
  absl::optional<ReadResult> GetInMemory(absl::string_view key, absl::Time now) override;
  std::vector<absl::StatusOr<ReadResult>> GetMany(absl::Span<const absl::string_view> keys,
                                                  absl::Time now, size_t bytes_max) override;
  base::Hlc Snapshot() override;
  absl::StatusOr<Record> GetRecord(const base::KeyId& key_id, Lsn* lsn) override;
  std::vector<absl::StatusOr<Record>> GetRecords(absl::Span<const base::KeyId>, size_t) override;
  absl::Status VisitEntries(const base::KeyRange& range, absl::FunctionRef<bool(const Entry&)>,
                            size_t expected_count) override;
  absl::StatusOr<std::vector<QuarantinedKey>> ListQuarantined(size_t count_max) override;
  absl::StatusOr<RecheckStep> Recheck(base::KeyId first, absl::Time now) override;
  absl::StatusOr<absl::optional<base::KeyId>> VisitCollectable(
      const Floor&, const base::KeyId& first, absl::FunctionRef<void(const Entry&)>) override;
  absl::StatusOr<std::unique_ptr<RecordScan>> ScanRecords() override;
  std::unique_ptr<KeyList> ListKeys(const ListRange& range, KeyOrder order) override;
  absl::StatusOr<std::vector<absl::optional<Entry>>> GetEntries(
      absl::Span<const absl::string_view> keys, Quarantined quarantined) override;
  bool LoadEntries(absl::Span<const base::KeyId> key_ids) override;
  absl::StatusOr<Lsn> Flush(FlushMode mode) override;
  absl::StatusOr<bool> Maintain() override ABSL_LOCKS_EXCLUDED(maintain_mutex_);
  absl::StatusOr<ScrubProgress> Scrub() override;
  std::vector<ScrubFinding> TakeFoundDamage() override { return found_damage_.Take(); }
  absl::StatusOr<SnapshotSource> PinSnapshot() override ABSL_LOCKS_EXCLUDED(maintain_mutex_);
  void AllowDroppingExpired(absl::Time until) override;
  void SpareExpired(const ListRange& range, base::Hlc after) override;
  absl::StatusOr<bool> FindLostValues(absl::Time now) override;
  absl::Status RaiseFloor(const Floor& floor) override ABSL_LOCKS_EXCLUDED(maintain_mutex_);
  Floor floor() const override { return collector_.floor(); }
  absl::StatusOr<bool> CountExpired(absl::Time now) override ABSL_LOCKS_EXCLUDED(maintain_mutex_);
  uint64_t expired_count() const override { return expired_count_.count(); }
  void PauseCompaction(bool paused) override { compaction_is_paused_ = paused; }
  absl::Status AcceptLoss() override ABSL_LOCKS_EXCLUDED(maintain_mutex_);
  absl::Status Close() override ABSL_LOCKS_EXCLUDED(maintain_mutex_);
  Lsn durable_lsn() const override { return log_->durable_lsn(); }
  Lsn appended_lsn() const override { return log_->appended_lsn(); }
  uint64_t apply_count() const override { return counts_.applies.load(std::memory_order_acquire); }
  uint64_t run_read_count() const override;
  absl::Status status() const override { return log_->status(); }
  base::ActorId actor() const override { return base::ActorId{identity_.actor}; }
  uint64_t node_id() const override { return identity_.node_id; }
  std::string cluster_name() const override { return ClusterNameOf(identity_); }
  base::Hlc last_hlc() const override { return clock_.last(); }
  EngineStats stats() const override ABSL_LOCKS_EXCLUDED(maintain_mutex_);
  const Limits& limits() const override { return options_.limits; }
  const RecoveryReport& recovery_report() const override { return report_; }

 private:
  // Opening; engine_open.cc and engine_damage.cc.
  absl::Status OpenDirectory();
  absl::Status Recover(base::Random* rng);
  void OpenLog(LogTail tail, base::Random rng) ABSL_LOCKS_EXCLUDED(maintain_mutex_);
  absl::StatusOr<LogRecovery> ReadLog(const LogRecoveryOptions& options);
  absl::Status LoadIndex(Runs& runs);
  absl::Status DiscardIndex();
  absl::Status JudgeDamage(const std::vector<DamagedRange>& damaged) const;
  void JudgeLoss(uint64_t damage_id);
  absl::Status BeginLife(base::Random* rng, uint64_t damage_id);
  absl::Status Restore(const RecoveredRecord& recovered);
  absl::Status NotifyAll();
  // Writing; engine_write.cc.
  absl::StatusOr<WriteResult> WriteIf(const Guard& guard, absl::Span<const Mutation> mutations,
                                      Atomicity atomicity, absl::Time now);
  absl::StatusOr<AppendPurpose> MakeRoom(const RecordBatch& batch, uint64_t payload_bytes);
  bool IsASegmentShort() const;
  absl::StatusOr<bool> MayUseRoomOfDeletes(const RecordBatch& batch);
  absl::StatusOr<Lsn> AppendNew(RecordBatch&, AppendPurpose, absl::Time now, const HlcRange& within,
                                KeyDir::Exclusive&);
  absl::StatusOr<WriteResult> ApplyOffered(const RecordBatch& offered, Atomicity, Intake);
  absl::StatusOr<Lsn> ApplyBatch(const RecordBatch&, Atomicity, Intake, size_t& applied_count);
  // Streams; engine_stream.cc.
  absl::Status StreamBatch(RecordBatch& batch, WriteStream& stream);
  absl::StatusOr<Lsn> AppendCommit(StreamCommit& commit, absl::Time now, KeyDir::Exclusive& locked);
  void PublishStream(const WriteStream&, const StreamCommit&, KeyDir::Exclusive&, WriteResult&);
  bool Upsert(const LocatedEntry&, absl::string_view key, Precedence, KeyDir::Shard& shard);
  void Publish(const RecordBatch& batch, KeyDir::Exclusive& locked);
  // Preconditions; engine_transact.cc.
  absl::StatusOr<Guard> MakeGuard(absl::Span<const Precondition> preconditions) const;
  absl::Status CheckGuard(const Guard& guard, absl::Time now, KeyDir::Exclusive& locked) const;
  bool IsDurable(const Guard& guard, KeyDir::Exclusive& locked) const;
  // Memory and runs as one; engine_cold.cc.
  absl::StatusOr<absl::optional<LocatedEntry>> FindEntry(const base::KeyId& key_id) override;
  absl::Status InsertClean(const LocatedEntry& located, KeyDir::Shard& shard);
  absl::StatusOr<FoundEntries> FindEntries(absl::Span<const base::KeyId> key_ids);
  absl::StatusOr<FoundEntries> PeekEntries(absl::Span<const base::KeyId> key_ids);
  absl::StatusOr<std::vector<base::KeyId>> LoadCold(std::vector<base::KeyId> key_ids);
  absl::StatusOr<Known> MakeKnown(absl::Span<const base::KeyId> key_ids);
  bool IsKnown(absl::Span<const base::KeyId>, const Known&, KeyDir::Exclusive&) const;
  absl::StatusOr<Visited> VisitSome(const base::KeyRange& range, size_t look_count,
                                    absl::FunctionRef<bool(const LocatedEntry&)> visit);
  absl::Status StopOver(const absl::Status& cause);
  // Background work; engine_maintain.cc.
  absl::StatusOr<bool> MaintainSome() ABSL_LOCKS_EXCLUDED(maintain_mutex_);
  absl::StatusOr<bool> TakeStep() ABSL_EXCLUSIVE_LOCKS_REQUIRED(maintain_mutex_);
  void NoteLoad() ABSL_EXCLUSIVE_LOCKS_REQUIRED(maintain_mutex_);
  BackgroundStats CountBackground() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(maintain_mutex_);
  BackgroundStats PublishBackground() ABSL_EXCLUSIVE_LOCKS_REQUIRED(maintain_mutex_);
  void UpdateLateness() ABSL_EXCLUSIVE_LOCKS_REQUIRED(maintain_mutex_);
  absl::Status HelpIfLate(const RecordBatch& batch) ABSL_LOCKS_EXCLUDED(maintain_mutex_);
  absl::StatusOr<bool> FreeForDeletes() ABSL_LOCKS_EXCLUDED(maintain_mutex_);
  // What may be where; engine_memory.cc.
  absl::StatusOr<bool> MaintainMemory() ABSL_EXCLUSIVE_LOCKS_REQUIRED(maintain_mutex_);
  absl::StatusOr<bool> StepCheckpointer() ABSL_EXCLUSIVE_LOCKS_REQUIRED(maintain_mutex_);
  absl::StatusOr<bool> StepKeyIndexer() ABSL_EXCLUSIVE_LOCKS_REQUIRED(maintain_mutex_);
  absl::Status JudgeDerived(const absl::Status& status);
  bool IsShortOfSpace() const { return log_->is_out_of_space() || help_.put_limit.is_reached(); }
  uint64_t HeadroomBytes() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(maintain_mutex_);
  void UpdateHotBudget() ABSL_EXCLUSIVE_LOCKS_REQUIRED(maintain_mutex_);
  uint64_t ReplayBytes() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(maintain_mutex_);
  uint64_t CheckpointDebtBytes() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(maintain_mutex_);
  bool CheckpointIsDue(const KeyDirStats&) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(maintain_mutex_);
  absl::StatusOr<bool> WarmUp() ABSL_EXCLUSIVE_LOCKS_REQUIRED(maintain_mutex_);
  absl::StatusOr<bool> WarmUpShard(uint8_t index, const SortedLog::View& view)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(maintain_mutex_);
  absl::Status MakeMemory(const RecordBatch* batch) ABSL_LOCKS_EXCLUDED(maintain_mutex_);
  absl::Status CheckpointAtEnd() ABSL_LOCKS_EXCLUDED(maintain_mutex_);
  // Compaction; engine_compact.cc.
  absl::StatusOr<bool> MoveIfNeeded(const LocatedRecord&, base::KeyId, Compactor::Age) override;
  bool HasFloor() override { return floor().hlc != 0; }
  absl::Status MoveCommit(const RecordView& record, const Location& from) override;
  uint64_t ExpiredBytes(uint64_t segment_number) override;
  bool HasLapsed(const SealedSegment& segment) override;
  uint64_t SlackBytes() override;
  bool IsPinned(uint64_t segment_number) override { return stream_pins_.Pins(segment_number); }
  void OnDamage(const Location& place, absl::string_view cause) override;
  absl::Status PrepareDrop(const SealedSegment& segment) override;
  Manifest GivenSoFar() override;
  absl::StatusOr<Held> FindHolder(const base::KeyId&, const RecordView&, const Location&);
  void AddDead(const Location& location, uint64_t record_bytes, const KeyDir::Shard& shard);
  void Revive(const Location& location, uint64_t record_bytes, const KeyDir::Shard& shard);
  absl::Status LoadManifest();
  void RaiseToManifest();
  absl::Status SettleKey(absl::string_view key);  // engine_list.cc
  // Collection; engine_collect.cc.
  absl::Status LoadFloor(Runs& runs);
  absl::StatusOr<MortalLook> VisitMortals(const base::KeyId& first, uint64_t until_ms,
                                          absl::FunctionRef<void(const LocatedEntry&)> visit);
  absl::StatusOr<bool> MoveRemnant(const RecordView& record, const base::KeyId& key_id,
                                   Compactor::Age age, absl::optional<Known> known);
  // Scrubbing; engine_scrub.cc.
  absl::StatusOr<bool> StepEvacuator() ABSL_EXCLUSIVE_LOCKS_REQUIRED(maintain_mutex_);
  absl::StatusOr<absl::optional<LocatedEntry>> MoveAway(const LocatedEntry& located) override;
  absl::StatusOr<uint64_t> Seal(uint64_t segment_number) override;
  bool Agrees(const RecordView& record, const Location& location) override;
  absl::StatusOr<absl::optional<base::KeyId>> VisitFrom(
      const base::KeyId& first, absl::FunctionRef<bool(const LocatedEntry&)> visit) override;
  absl::StatusOr<bool> Examine(const base::KeyId& key_id) override;
  absl::Status OnRunFailed(const absl::Status& cause) override { return StopOver(cause); }
  // Reading; engine.cc and engine_read_many.cc.
  absl::StatusOr<CurrentRecord> ReadCurrent(const base::KeyId&, absl::optional<absl::Time> now,
                                            Check check = Check::kChecksum);
  absl::optional<ReadResult> FindKept(const base::KeyId&, absl::string_view key, absl::Time now);
  ReadResult Reveal(const base::KeyId& key_id, ValueCache::Lease lease, absl::string_view key,
                    const CurrentRecord& current, absl::Time now);
  class ManyReads;  // One call of GetMany.
  bool IsDurable(const Location& location) const;
  Lsn LsnToAwait(const Location& location) const;  // As ReadResult::lsn.
  bool Quarantine(const LocatedEntry& located);
  void Notify(const base::KeyId& key_id);

  FileSystem* const fs_;
  const std::string directory_;
  const Options options_;
  ChangeObserver* const observer_;
  std::unique_ptr<DirectoryLock> lock_;  // From Open to Close.
  Identity identity_;
  RecoveryReport report_;
  IoPath io_path_;                      // As found by Open; segments may know better.
  absl::optional<LoadedIndex> loaded_;  // While opening: what the checkpoint says.
  base::HybridClock clock_{0};
  EngineCounts counts_;
  KeyDir keydir_;
  SortedLog sorted_log_;
  SegmentTable segment_table_;
  Manifest manifest_;  // As found by Open; the compactor goes on from it.
  ValueCache value_cache_;
  KeyIndexer key_indexer_;
  std::unique_ptr<Log> log_;
  std::unique_ptr<Compactor> compactor_;
  ColdSearch cold_search_;  // The compactor's.
  std::unique_ptr<Scrubber> scrubber_;
  FoundDamage found_damage_;
  std::atomic<bool> compaction_is_paused_{false};
  std::atomic<bool> has_open_loss_{false};  // What looks dead may not be, so nothing is compacted.
  HotMemory hot_;
  Collector collector_{{&keydir_, &hot_, &value_cache_, observer_}};
  ExpirySweep expiry_sweep_{&collector_};  // The steps of these four are under maintain_mutex_.
  LostValues lost_values_{&collector_};
  Evacuator evacuator_{&found_damage_};
  MortalFinder mortal_finder_{&keydir_, &sorted_log_, &collector_};
  ExpiredCount expired_count_;
  WritersHelp help_;
  mutable LastBackgroundStats last_background_;
  StreamPins stream_pins_;
  std::atomic<Lsn> stream_lsn_{0};  // Of the last Commit of one: what it made visible waits for it.
  // One step of background work at a time. Taken before every other lock.
  mutable absl::Mutex maintain_mutex_;
  std::unique_ptr<Checkpointer> checkpointer_ ABSL_GUARDED_BY(maintain_mutex_);
  bool compaction_is_late_ ABSL_GUARDED_BY(maintain_mutex_) = false;
  Sweeps sweeps_ ABSL_GUARDED_BY(maintain_mutex_);
  Rest rest_ ABSL_GUARDED_BY(maintain_mutex_);
  Slack slack_ ABSL_GUARDED_BY(maintain_mutex_);
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_ENGINE_ENGINE_IMPL_H_
