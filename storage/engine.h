// Engine: one node's durable map from keys to versioned values. Start reading storage/ here.
//
// A log is the single source of truth, and the indexes are derived: docs/internals/storage.md. The
// engine starts no thread and reads no clock: time is an argument, and its owner calls the steps of
// background work. It knows neither peers nor the Merkle tree: a ChangeObserver hears of changes.
#ifndef SLIPSTREAM_STORAGE_ENGINE_H_
#define SLIPSTREAM_STORAGE_ENGINE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/key_id.h"
#include "base/random.h"
#include "base/version.h"
#include "storage/change_observer.h"
#include "storage/engine_results.h"
#include "storage/engine_stats.h"
#include "storage/entry.h"
#include "storage/floor.h"
#include "storage/io/file_system.h"
#include "storage/key_list.h"
#include "storage/options.h"
#include "storage/precondition.h"
#include "storage/record_scan.h"
#include "storage/recovery_report.h"
#include "storage/scrub_progress.h"
#include "storage/stored_records.h"

namespace slipstream::storage {

struct SnapshotSource;  // Of snapshot_source.h.
struct StreamedRecord;  // Of write_stream.h, as the next.
struct WriteStream;

// Thread-safe: a lock per stripe of 8 shards (a shard is the first byte of key_id), then one for
// the log's open frame. Readers and writers wait for no disk, except that a write may have to make
// room (Write). Keys that left memory cost a page of a run: Get, GetRecord, Apply, Transact and
// VisitEntries may read the disk for them. If that page is damaged, the engine stops: status().
class Engine : public StoredRecords {
 public:
  // Opens the store in `directory`, taking its lock, creating it if options.create_if_missing.
  // Replays the log: a torn tail is cut and reported, never an error; damage before the tail
  // follows options.on_damage. `fs`, `rng` (called only inside Open, Flush and Maintain) and
  // `observer` (may be null) must outlive the engine. FAILED_PRECONDITION (reasons
  // DIRECTORY_IN_USE, DIRECTORY_FOREIGN for files of another format or a newer version), NOT_FOUND,
  // INVALID_ARGUMENT (options), DATA_LOSS (LOG_DAMAGED).
  static absl::StatusOr<std::unique_ptr<Engine>> Open(FileSystem* fs, absl::string_view directory,
                                                      const Options& options, base::Random* rng,
                                                      ChangeObserver* observer);

  virtual ~Engine() = default;  // Without Close, what is not flushed is lost, as in a crash.
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  // Gives each mutation a version and a dot, appends them and makes them visible to reads. Blind:
  // no disk read. kAll: all or none survive a crash, and no read sees some without the others; a
  // key may occur only once. kEach: every mutation is a write of its own, in order. `now` is the
  // wall clock. INVALID_ARGUMENT beyond a limit (nothing is written), RESOURCE_EXHAUSTED
  // (DISK_FULL; reads go on), UNAVAILABLE (ENGINE_FAILED) after a failed write or sync,
  // FAILED_PRECONDITION where the clock is beyond kClockCeiling.
  virtual absl::StatusOr<WriteResult> Write(absl::Span<const Mutation> mutations,
                                            Atomicity atomicity, absl::Time now) = 0;

  // Writes as Write with kAll does if all `preconditions` hold at that moment; else ABORTED
  // (TRANSACTION_CONFLICT) naming the key and what was found, and nothing is written. Without
  // mutations it only compares. Mutations are bounded by Limits::transaction_*; beyond a batch they
  // take several frames of the log. Any number of preconditions a key; together they are bounded as
  // mutations are. The result's lsn covers what was compared as well: 0 if all of it is durable.
  // DATA_LOSS (RECORD_DAMAGED) for a key in quarantine; others as Write. The versions lie `within`,
  // or it is OUT_OF_RANGE and writes nothing. transaction.h builds on this.
  virtual absl::StatusOr<WriteResult> Transact(absl::Span<const Precondition> preconditions,
                                               absl::Span<const Mutation> mutations, absl::Time now,
                                               const HlcRange& within = {}) = 0;

  // Appends writes that nobody sees before CommitStream: each in order, blind, durable with what
  // commits them. All that a stream has is bounded by Limits::transaction_operations_max and
  // transaction_bytes_max. After an error that is not INVALID_ARGUMENT it can only be rolled back.
  // FAILED_PRECONDITION if it is over; others as Write.
  virtual absl::Status Stream(absl::Span<const Mutation> mutations, WriteStream& stream) = 0;
  // Reads a write of a stream that is open; its result has no version. Errors as Get.
  virtual absl::StatusOr<ReadResult> ReadStreamed(const StreamedRecord& streamed) = 0;
  // Transact with what was streamed for mutations; of a key that occurs more often the last write
  // stays. The result has a version and a dot for each write, in order. If nothing was committed,
  // the stream stays as it is. RESOURCE_EXHAUSTED (TRANSACTION_SIZE) if it is spread over more
  // segments than a Commit can name; others as Transact.
  virtual absl::StatusOr<WriteResult> CommitStream(absl::Span<const Precondition> preconditions,
                                                   WriteStream& stream, absl::Time now) = 0;
  // Forgets the stream, for good; the space of its writes is compaction's. May be called when it is
  // over. Waits for no disk.
  virtual void RollBackStream(WriteStream& stream) = 0;

  // Takes over records that another node wrote: each is stored if it is newer than the entry of its
  // key, or its entry is damaged and it is not older; else skipped. Idempotent. kAll: those that
  // are stored become so together. Advances the clock past every version. Errors as Write; limits
  // are the ceilings, not this node's smaller settings, so that replicas with other limits agree.
  virtual absl::StatusOr<WriteResult> Apply(absl::Span<const Record> records, Atomicity atomicity,
                                            absl::Time now) = 0;
  // Apply with kEach of records that are current in a copy with the same floor. Takes those at or
  // below it too, and a collectable entry yields to them whatever its version. Of collectable
  // records it takes only a tombstone that is not older than a live entry: that discards the key.
  virtual absl::StatusOr<WriteResult> Fill(absl::Span<const Record> records, absl::Time now) = 0;

  // Reads the value of `key`, from the cache or the disk; hidden if it expired by `now`. Else
  // DATA_LOSS (RECORD_DAMAGED) if its record fails its checks: the key is then quarantined (out of
  // the tree) until a Write or an Apply replaces it. INVALID_ARGUMENT, UNAVAILABLE (device).
  virtual absl::StatusOr<ReadResult> Get(absl::string_view key, absl::Time now) = 0;
  // The same for who must not wait for the disk: nullopt if memory alone cannot tell, or `key` is
  // not valid. Ask Get then.
  virtual absl::optional<ReadResult> GetInMemory(absl::string_view key, absl::Time now) = 0;
  // Get of several keys, whose reads go to the disk together: as many from the front as have no
  // more than `bytes_max` bytes of records to be read and of values, but at least one. Each for
  // itself: there is no moment at which all of them were current.
  virtual std::vector<absl::StatusOr<ReadResult>> GetMany(absl::Span<const absl::string_view> keys,
                                                          absl::Time now, size_t bytes_max) = 0;
  // Returns an HLC that every Write made visible before this call is at or below, and every one
  // made visible later above. What Apply makes visible later may be at either side.
  virtual base::Hlc Snapshot() = 0;
  // Reads the current record, tombstones and expired ones too, of `key_id`. NOT_FOUND; others as
  // Get. `lsn`, if not null, is set as ReadResult::lsn.
  virtual absl::StatusOr<Record> GetRecord(const base::KeyId& key_id, Lsn* lsn) = 0;
  // GetRecord of several keys, whose reads go to the disk together, best in key_id order: as many
  // from the front as have `bytes_max` bytes of records to be read and of values, or one more.
  virtual std::vector<absl::StatusOr<Record>> GetRecords(absl::Span<const base::KeyId> key_ids,
                                                         size_t bytes_max) = 0;
  // Calls `visit` for each entry in `range` in key_id order, tombstones and expired ones too, until
  // it returns false. Under the shard's lock: `visit` must be short and must not call the engine.
  // Sees one moment of each shard that is in memory; of another, `expected_count` entries at a
  // time, kVisitLookEntriesMax at most. Costs what the range holds. UNAVAILABLE (ENGINE_FAILED) if
  // a run cannot be read: some entries were then not visited, and status() says so already.
  static constexpr size_t kVisitLookEntriesMax = 1024;
  virtual absl::Status VisitEntries(const base::KeyRange& range,
                                    absl::FunctionRef<bool(const Entry&)> visit,
                                    size_t expected_count = kVisitLookEntriesMax) = 0;
  // Begins a scan, which the engine must outlive. Flushes with kSync; errors as Flush.
  virtual absl::StatusOr<std::unique_ptr<RecordScan>> ScanRecords() { return Unsupported(); }
  // Returns up to so many keys in quarantine. Looks at all entries; errors as VisitEntries.
  using QuarantinedKeys = std::vector<QuarantinedKey>;
  virtual absl::StatusOr<QuarantinedKeys> ListQuarantined(size_t) { return Unsupported(); }
  // One bounded step of reading them again, from the given id on. A key leaves quarantine if the
  // record of its entry is sound, unless its value is lost at that time. Errors as VisitEntries.
  virtual absl::StatusOr<RecheckStep> Recheck(base::KeyId, absl::Time) { return Unsupported(); }
  // One bounded step of a walk over the entries that `floor`, a higher one, would collect. They
  // come in no order, and else as in VisitEntries. Returns where to go on; nullopt at the end.
  virtual absl::StatusOr<absl::optional<base::KeyId>> VisitCollectable(
      const Floor&, const base::KeyId& /*first*/, absl::FunctionRef<void(const Entry&)>) {
    return Unsupported();
  }

  // Returns the live keys of `range`; what it gives is live at some moment of the list's life, and
  // what is live all the while is given once. Null where there is no whole index of keys
  // (EngineStats::key_index_share): VisitEntries finds them then. The engine must outlive the list.
  virtual std::unique_ptr<KeyList> ListKeys(const ListRange& range, KeyOrder order) = 0;
  // Returns the entries of `keys`, tombstones and expired ones too; nullopt of a key that has none,
  // or is hidden in quarantine. Reads cold ones together. Errors as VisitEntries; INVALID_ARGUMENT.
  virtual absl::StatusOr<std::vector<absl::optional<Entry>>> GetEntries(
      absl::Span<const absl::string_view> keys, Quarantined quarantined = Quarantined::kHidden) = 0;
  // Reads the entries of `key_ids` into memory together, for calls to come, unless others would
  // have to leave for them. Returns whether it did. Those calls report what fails here.
  virtual bool LoadEntries(absl::Span<const base::KeyId> /*key_ids*/) { return false; }

  // Writes out what was appended and, with kSync, makes it durable; returns the new durable_lsn().
  // Up to options.frames_in_flight_max callers write at the same time, further ones wait; writers
  // fill the next frame meanwhile. After an error the engine has failed for good: `status()`.
  enum class FlushMode { kWrite, kSync };
  virtual absl::StatusOr<Lsn> Flush(FlushMode mode) = 0;

  // One bounded step of background work (docs/internals/storage.md), such as preparing a segment,
  // warm-up, a checkpoint, compaction or collection. Stops the engine if its directory is gone.
  // Returns whether there is more to do now. After kRestCalls that found nothing to do, with no
  // write between them, compaction goes on to half of the dead share. RESOURCE_EXHAUSTED
  // (DISK_FULL) while there is no space for a segment and none can be freed.
  static constexpr size_t kRestCalls = 64;
  virtual absl::StatusOr<bool> Maintain() = 0;

  // One bounded step of a search for damage: reads Options::scrub_step_bytes of the segments,
  // oldest first, or of the runs, and starts anew after the last. Each record is held against its
  // checksums, its value's digest and its entry; a current one that fails quarantines its key as
  // Get does, damage of others is only counted. UNAVAILABLE (device; the next call goes on behind
  // it, ENGINE_FAILED). A damaged run stops the engine.
  virtual absl::StatusOr<ScrubProgress> Scrub() = 0;
  // Returns the damage that others than Scrub came across since the last call, each place once.
  virtual std::vector<ScrubFinding> TakeFoundDamage() = 0;

  // Returns this moment of the store, all of it durable, for SaveSnapshot (snapshot.h): each record
  // appended before the call is in it, of a batch all or none. Waits for a step of Maintain, not
  // for writers, nor they for it. Errors as Flush, or if the manifest cannot be read.
  virtual absl::StatusOr<SnapshotSource> PinSnapshot() = 0;

  // Lets compaction drop, for good, values that expire at `until` or before; at first none, and the
  // last call counts. Such a key keeps its entry and its leaf in the tree, and stays hidden.
  virtual void AllowDroppingExpired(absl::Time until) = 0;
  // Exempts the values in a range whose HLC is above `after`. A range's last call counts.
  virtual void SpareExpired(const ListRange&, base::Hlc /*after*/) {}
  // One bounded step of putting the keys into quarantine whose value was dropped, and expires after
  // `now`; the others leave it again. Returns whether there is more to do. Errors as VisitEntries.
  virtual absl::StatusOr<bool> FindLostValues(absl::Time /*now*/) { return false; }

  // Forgets, for good, the keys that `floor` makes collectable, by Floor::Add. Apply takes no
  // record at or below it but for a key in quarantine. Flushes with kSync. INVALID_ARGUMENT beyond
  // kClockCeiling, or if it is not valid; others as Flush, or of the file system.
  virtual absl::Status RaiseFloor(const Floor& floor) = 0;
  virtual Floor floor() const = 0;

  // One bounded step of counting the entries that have expired by `now`, if a count is due; returns
  // whether there is more to do now. Errors as VisitEntries.
  virtual absl::StatusOr<bool> CountExpired(absl::Time now) = 0;
  virtual uint64_t expired_count() const = 0;  // By the last count. They count as live keys too.
  // Whether Maintain leaves compaction alone, unless the disk is full. Not at first.
  virtual void PauseCompaction(bool paused) = 0;
  // Ends an open loss (RecoveryReport), for good. Errors as Flush, or of the file system.
  virtual absl::Status AcceptLoss() { return Unsupported(); }

  // Flushes with kSync, marks the directory clean and unlocks it. Only destruction may follow.
  virtual absl::Status Close() = 0;
  // Everything up to here survives a crash. (SyncPolicy kInterval, kNone: what was synced so far.)
  virtual Lsn durable_lsn() const = 0;
  virtual Lsn appended_lsn() const = 0;  // The last record appended.
  // How often Apply or Fill stored something in this life. Counted before it is visible.
  virtual uint64_t apply_count() const = 0;
  // About how many reads of runs the calls above have taken: the time of who has no clock.
  virtual uint64_t run_read_count() const = 0;
  // OK, or why the engine stopped taking writes: the process should leave and be started anew.
  virtual absl::Status status() const = 0;

  virtual base::ActorId actor() const = 0;
  virtual uint64_t node_id() const = 0;  // Drawn with the directory; the same in all its lives.
  virtual std::string cluster_name() const = 0;  // As in Options; empty if it never got one.
  virtual base::Hlc last_hlc() const = 0;
  virtual EngineStats stats() const = 0;
  virtual const Limits& limits() const = 0;
  virtual const RecoveryReport& recovery_report() const = 0;  // What Open found and did.

 protected:
  Engine() = default;
  static absl::Status Unsupported() { return absl::UnimplementedError("this engine lacks that"); }
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_ENGINE_H_
