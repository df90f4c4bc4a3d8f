// The beginning and the end of an engine's life: the directory, its identity, recovery, Close.

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/engine/engine_impl.h"
#include "storage/format/file_names.h"
#include "storage/format/floor_file.h"
#include "storage/format/index_file.h"
#include "storage/format/key_catalog.h"
#include "storage/format/replace_file.h"
#include "storage/format/run_format.h"
#include "storage/format/segment.h"
#include "storage/log/log_recovery.h"
#include "storage/sorted_log/run_reader.h"

namespace slipstream::storage {
namespace {

// Memory for what compaction looks for in the runs and finds, as a multiple of what a step copies.
constexpr size_t kSearchBytesPerStepByte = 16;

constexpr uint64_t kFirstSegmentBytes = 12 << 20;

// What a directory holds.
struct Inventory {
  bool has_identity = false;
  std::vector<uint64_t> segment_numbers;  // Ascending.
  std::vector<uint64_t> run_numbers;
  std::vector<std::string> temporary_names;  // Of files that were not finished.
  std::vector<std::string> other_names;
};

Inventory TakeInventory(const std::vector<std::string>& names) {
  Inventory inventory;
  for (const std::string& name : names) {
    const std::string finished = name.substr(0, name.size() - std::min<size_t>(4, name.size()));
    if (name == kIdentityFileName) {
      inventory.has_identity = true;
    } else if (const absl::optional<uint64_t> number = ParseSegmentFileName(name)) {
      inventory.segment_numbers.push_back(*number);
    } else if (const absl::optional<uint64_t> run_number = ParseRunFileName(name)) {
      inventory.run_numbers.push_back(*run_number);
    } else if (name == TemporaryName(finished) && IsStoreFileName(finished)) {
      inventory.temporary_names.push_back(name);
    } else if (name == kIndexFileName || name == absl::StrCat(kManifestFileName, kSpareSuffix)) {
      // Derived or empty: says nothing about whose directory it is.
    } else if (name != "lock" && name != "lost+found") {
      inventory.other_names.push_back(name);
    }
  }
  // A store whose files were set aside was here before, so what else is here has its owner's
  // consent.
  if (std::count(names.begin(), names.end(), kSetAsideDirectoryName) > 0)
    inventory.other_names.clear();
  std::sort(inventory.segment_numbers.begin(), inventory.segment_numbers.end());
  return inventory;
}

absl::StatusOr<Inventory> ListFiles(FileSystem* fs, const std::string& directory) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, fs->ListDirectory(directory));
  return TakeInventory(names);
}

absl::Status RemoveOtherRuns(FileSystem* fs, const std::string& directory,
                             absl::Span<const uint64_t> kept_numbers) {
  SLIP_ASSIGN_OR_RETURN(const Inventory inventory, ListFiles(fs, directory));
  for (const uint64_t number : inventory.run_numbers) {
    if (std::find(kept_numbers.begin(), kept_numbers.end(), number) != kept_numbers.end()) continue;
    SLIP_RETURN_IF_ERROR(fs->Remove(JoinPath(directory, RunFileName(number))));
  }
  return absl::OkStatus();
}

// Returns how long the first segments are: as short as holds the largest batch, and whatever a peer
// sends in one message.
uint64_t FirstSegmentBytes(const Options& options) {
  const uint64_t batch_bytes = kPageBytes + FrameBytes(OneFrameBytesMax(options.limits));
  return std::min(options.segment_bytes, std::max(kFirstSegmentBytes, batch_bytes));
}

Location EndOf(const LogTail& tail) {
  return {.segment_number = static_cast<uint32_t>(tail.segment_number),
          .offset = static_cast<uint32_t>(tail.end_offset)};
}

// Removes segments behind the log's end, the last one first, each durably before the next: a gap
// among them would be taken for a loss.
absl::Status RemoveSegments(FileSystem* fs, const std::string& directory,
                            absl::Span<const uint64_t> numbers) {
  for (const uint64_t number : numbers) {
    SLIP_RETURN_IF_ERROR(fs->Remove(JoinPath(directory, SegmentFileName(number))));
    SLIP_RETURN_IF_ERROR(fs->SyncDirectory(directory));
  }
  return absl::OkStatus();
}

// Gives the directory of `identity` the cluster's name `name`, if that is not empty.
absl::Status SetClusterNameOnce(const std::string& name, const std::string& directory,
                                Identity& identity) {
  const std::string present = ClusterNameOf(identity);
  if (name.empty() || name == present) return absl::OkStatus();
  if (!present.empty()) {
    return base::WithReason(
        absl::FailedPreconditionError(absl::StrFormat(
            "%s belongs to the cluster \"%s\", not to \"%s\"", directory, present, name)),
        base::kReasonDirectoryForeign);
  }
  SetClusterName(name, identity);
  return absl::OkStatus();
}

// Says what a damaged identity means; what else is wrong with it speaks for itself.
absl::Status RefuseIdentity(const absl::Status& status) {
  if (!absl::IsDataLoss(status)) return status;
  return base::WithReason(
      absl::DataLossError(absl::StrCat(
          status.message(),
          ". It says who this node is. A node with peers goes on as a new actor; alone, accept the "
          "loss to do the same: it costs no record that the log has.")),
      base::kReasonLogDamaged);
}

uint64_t NonZero(base::Random* rng) {
  uint64_t number = 0;
  while (number == 0) number = rng->Next();
  return number;
}

// Takes over the account of dead bytes that `index` has, of those segments that are still there.
void LoadDeadBytes(const Index& index, const LogTail& tail, SegmentTable& segment_table) {
  for (const IndexSegment& segment : index.segments) {
    const bool in_use =
        std::any_of(tail.segments.begin(), tail.segments.end(),
                    [&segment](const auto& each) { return each->number == segment.number; });
    if (in_use) segment_table.AddDead(segment.number, segment.dead_bytes);
  }
}

// Returns whether the log has all that the files derived from it know of, up to `last_position`. If
// it lost some, the runs and the tree would go on claiming it.
bool CanTrust(const Location& last_position, const LogRecovery& recovery,
              const Identity& identity) {
  return last_position <= EndOf(recovery.tail) &&
         identity.Accepts(DamageId(recovery.report.damaged));
}

// Returns where the checkpoint ends, if there is one: no record before that is read.
Location EndOf(const absl::optional<LoadedIndex>& loaded) {
  return loaded.has_value() ? loaded->index.last_position() : Location{};
}

}  // namespace

EngineImpl::EngineImpl(FileSystem* fs, absl::string_view directory, const Options& options,
                       ChangeObserver* observer)
    : fs_(fs),
      directory_(directory),
      options_(options),
      observer_(observer),
      value_cache_(options.value_cache_bytes),
      key_indexer_(fs, directory, options, &keydir_),
      cold_search_(fs, &keydir_, &sorted_log_,
                   kSearchBytesPerStepByte * options.compaction_step_bytes),
      slack_(options.compaction_slack_segments * options.segment_bytes) {
  // Far below the limit, and not under a small one, where 2 MiB count.
  constexpr uint64_t kSmallLimitBytes = 256 << 20;
  const uint64_t limit = options.memory_limit_bytes == 0 ? UINT64_MAX : options.memory_limit_bytes;
  if (limit > kSmallLimitBytes) keydir_.AllowHugePages(limit / 2);
}

absl::StatusOr<std::unique_ptr<Engine>> Engine::Open(FileSystem* fs, absl::string_view directory,
                                                     const Options& options, base::Random* rng,
                                                     ChangeObserver* observer) {
  SLIP_RETURN_IF_ERROR(ValidateOptions(options));
  auto engine = std::make_unique<EngineImpl>(fs, directory, options, observer);
  SLIP_RETURN_IF_ERROR(engine->Start(rng));
  return engine;
}

absl::Status EngineImpl::Start(base::Random* rng) {
  SLIP_RETURN_IF_ERROR(OpenDirectory());
  SLIP_RETURN_IF_ERROR(Recover(rng));
  SLIP_RETURN_IF_ERROR(NotifyAll());
  // Only memory counts the keys in quarantine, and it never evicts them.
  const std::shared_ptr<const RunSet> runs = sorted_log_.view().runs;
  absl::optional<base::KeyId> next;
  for (const auto& run : runs->runs()) {
    if (run->damaged_count() != 0) next.emplace();
  }
  while (next.has_value()) {
    std::vector<base::KeyId> damaged;
    SLIP_ASSIGN_OR_RETURN(next, VisitFrom(*next, [&damaged](const LocatedEntry& located) {
                            if (located.damaged) damaged.push_back(located.entry.key_id);
                            return true;
                          }));
    for (const base::KeyId& key_id : damaged) SLIP_RETURN_IF_ERROR(FindEntry(key_id).status());
  }
  loaded_.reset();
  absl::MutexLock lock(&maintain_mutex_);
  PublishBackground();
  return absl::OkStatus();
}

// Makes sure that there is a directory that is, or may become, ours, and takes its lock.
absl::Status EngineImpl::OpenDirectory() {
  absl::Status listed = fs_->ListDirectory(directory_).status();
  if (absl::IsNotFound(listed) && options_.create_if_missing) {
    SLIP_RETURN_IF_ERROR(fs_->CreateDirectory(directory_));
  } else if (!listed.ok()) {
    return listed;
  }
  SLIP_ASSIGN_OR_RETURN(lock_, fs_->LockDirectory(directory_));
  SLIP_ASSIGN_OR_RETURN(const Inventory inventory, ListFiles(fs_, directory_));
  if (inventory.has_identity) return absl::OkStatus();
  if (!inventory.segment_numbers.empty() || !inventory.other_names.empty()) {
    const std::string& name = inventory.segment_numbers.empty()
                                  ? inventory.other_names.front()
                                  : SegmentFileName(inventory.segment_numbers.front());
    return base::WithReason(
        absl::FailedPreconditionError(absl::StrFormat(
            "%s holds %s but no identity: not a slipstream directory, and not empty", directory_,
            name)),
        base::kReasonDirectoryForeign);
  }
  if (!options_.create_if_missing) {
    return absl::NotFoundError(absl::StrCat(directory_, " holds no store"));
  }
  report_.created = true;
  return absl::OkStatus();
}

absl::Status EngineImpl::Recover(base::Random* rng) {
  LogRecoveryOptions recovery_options{.segment_bytes = options_.segment_bytes,
                                      .first_segment_bytes = FirstSegmentBytes(options_)};
  if (report_.created) {
    identity_.node_id = NonZero(rng);
    recovery_options.node_id = identity_.node_id;
  } else if (absl::StatusOr<Identity> identity = ReadIdentity(fs_, directory_); identity.ok()) {
    identity_ = *identity;
    recovery_options.node_id = identity_.node_id;
    recovery_options.has_all_numbers = identity_.has_all_numbers();
  } else if (!absl::IsDataLoss(identity.status()) || options_.on_damage == OnDamage::kRefuse) {
    return RefuseIdentity(identity.status());
  } else {
    report_.identity_damaged = true;
  }
  SLIP_RETURN_IF_ERROR(SetClusterNameOnce(options_.cluster_name, directory_, identity_));
  if (!report_.created) SLIP_RETURN_IF_ERROR(LoadManifest());
  recovery_options.gaps = manifest_.gaps;
  if (!recovery_options.node_id.has_value() && manifest_.header.node_id != 0) {
    recovery_options.node_id = manifest_.header.node_id;
  }
  SLIP_ASSIGN_OR_RETURN(const Inventory inventory, ListFiles(fs_, directory_));
  for (const std::string& name : inventory.temporary_names) {
    SLIP_RETURN_IF_ERROR(fs_->Remove(JoinPath(directory_, name)));
  }
  Runs runs;
  SLIP_RETURN_IF_ERROR(LoadIndex(runs));
  SLIP_RETURN_IF_ERROR(LoadFloor(runs));
  SLIP_RETURN_IF_ERROR(key_indexer_.Open(identity_.node_id, EndOf(loaded_)));
  recovery_options.durable_lsn = std::max(identity_.durable_lsn, manifest_.header.durable_lsn);
  if (loaded_.has_value()) {
    recovery_options.durable_lsn =
        std::max(recovery_options.durable_lsn, loaded_->index.durable_lsn);
  }
  SLIP_ASSIGN_OR_RETURN(LogRecovery recovery, ReadLog(recovery_options));
  // Before the files are removed that bear witness to it.
  SLIP_RETURN_IF_ERROR(JudgeDamage(recovery.report.damaged));
  if (loaded_.has_value() &&
      !CanTrust(std::max(EndOf(loaded_), key_indexer_.position()), recovery, identity_)) {
    runs.clear();
    SLIP_RETURN_IF_ERROR(DiscardIndex());
    SLIP_RETURN_IF_ERROR(key_indexer_.Open(identity_.node_id, EndOf(loaded_)));
    SLIP_ASSIGN_OR_RETURN(recovery, ReadLog(recovery_options));
    SLIP_RETURN_IF_ERROR(JudgeDamage(recovery.report.damaged));
  }
  if (loaded_.has_value()) LoadDeadBytes(loaded_->index, recovery.tail, segment_table_);
  recovery.report.created = report_.created;
  recovery.report.clean = identity_.clean();
  recovery.report.manifest_damaged = report_.manifest_damaged;
  recovery.report.identity_damaged = report_.identity_damaged;
  recovery.report.floor_damaged = report_.floor_damaged;
  report_ = std::move(recovery.report);
  for (const DamagedRange& range : report_.damaged) found_damage_.Know(range);
  // A damaged identity does not know its node; the segments, if there are any, do.
  if (recovery.node_id == 0 && !report_.unread_pages.empty())
    return absl::UnavailableError(
        absl::StrCat(directory_, ": nothing can be read that names its node"));
  identity_.node_id = recovery.node_id != 0 ? recovery.node_id : NonZero(rng);
  const uint64_t damage_id = DamageId(report_.damaged);
  identity_.durable_lsn = recovery.tail.last_lsn;
  SLIP_RETURN_IF_ERROR(BeginLife(rng, damage_id));
  SLIP_RETURN_IF_ERROR(RemoveSegments(fs_, directory_, recovery.abandoned_numbers));
  OpenLog(std::move(recovery.tail), rng->Fork());
  // Until there is a segment, the identity shows what the file system does here.
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> identity_file,
                        fs_->OpenDirect(JoinPath(directory_, kIdentityFileName), OpenMode::kRead));
  io_path_ = identity_file->io_path();
  return absl::OkStatus();
}

// Makes what works on the log, which goes on at `tail`.
void EngineImpl::OpenLog(LogTail tail, base::Random rng) {
  for (const auto& segment : tail.segments) {
    if (segment->damaged) found_damage_.NoteSegment(segment->number);
  }
  const LogOptions log_options{
      .node_id = identity_.node_id,
      .segment_bytes = options_.segment_bytes,
      .first_segment_bytes = FirstSegmentBytes(options_),
      .frame_bytes_target = options_.frame_bytes_target,
      .unflushed_bytes_max = options_.unflushed_bytes_max,
      .frames_in_flight_max = options_.frames_in_flight_max,
      .reserve_segments = options_.reserve_segments,
      .directory_lock = lock_.get(),
      .zero_writes = options_.sync == SyncPolicy::kAlways ? ZeroWrites::kShort : ZeroWrites::kLong};
  log_ = std::make_unique<Log>(fs_, directory_, log_options, rng, std::move(tail));
  Index index = loaded_.has_value() ? loaded_->index : Index{};
  index.node_id = identity_.node_id;
  key_indexer_.Start(log_.get());
  {
    absl::MutexLock lock(&maintain_mutex_);
    checkpointer_ =
        std::make_unique<Checkpointer>(Checkpointer::Parts{.fs = fs_,
                                                           .directory = directory_,
                                                           .keydir = &keydir_,
                                                           .log = log_.get(),
                                                           .sorted_log = &sorted_log_,
                                                           .segment_table = &segment_table_,
                                                           .observer = observer_,
                                                           .key_indexer = &key_indexer_,
                                                           .collector = &collector_},
                                       std::move(index));
    UpdateHotBudget();
  }
  compactor_ = std::make_unique<Compactor>(
      fs_, directory_,
      CompactorOptions{.dead_share = options_.compaction_dead_share,
                       .step_bytes = options_.compaction_step_bytes,
                       .frame_bytes_target = options_.frame_bytes_target},
      log_.get(), &segment_table_, &keydir_, &cold_search_, &evacuator_,
      static_cast<Compactor::Records*>(this), std::move(manifest_.gaps));
  scrubber_ = std::make_unique<Scrubber>(options_.scrub_step_bytes, log_.get(), &sorted_log_,
                                         &key_indexer_, static_cast<Scrubber::Records*>(this));
}

// Reads the log, from where the checkpoint says if there is one, into the KeyDir.
absl::StatusOr<LogRecovery> EngineImpl::ReadLog(const LogRecoveryOptions& options) {
  SLIP_ASSIGN_OR_RETURN(const Inventory inventory, ListFiles(fs_, directory_));
  std::vector<KnownSegment> known;
  if (loaded_.has_value()) {
    const uint64_t first_needed = loaded_->index.first_position().segment_number;
    for (const IndexSegment& segment : loaded_->index.segments) {
      if (segment.number >= first_needed || (segment.flags & kIndexSegmentFull) == 0) continue;
      known.push_back({.number = segment.number,
                       .record_bytes = segment.record_bytes,
                       .holds_writes = (segment.flags & kIndexSegmentHoldsWrites) != 0,
                       .holds_commits = (segment.flags & kIndexSegmentHoldsCommits) != 0,
                       .damaged = (segment.flags & kIndexSegmentDamaged) != 0});
    }
  }
  LogRecoveryOptions from = options;
  from.known_segments = known;
  if (loaded_.has_value()) from.known_before = loaded_->index.first_position();
  return RecoverLog(fs_, directory_, inventory.segment_numbers, from,
                    [this](const RecoveredRecord& recovered) { return Restore(recovered); });
}

// Reads the checkpoint, if there is a whole one, into loaded_ and opens its runs. Files that it
// does not name are removed; if something is wrong with it, all of them.
absl::Status EngineImpl::LoadIndex(Runs& runs) {
  absl::StatusOr<LoadedIndex> loaded = ReadIndex(fs_, directory_);
  if (loaded.ok() && loaded->index.node_id == identity_.node_id) {
    loaded_ = *std::move(loaded);
  } else if (!loaded.ok() && !absl::IsNotFound(loaded.status()) &&
             !absl::IsDataLoss(loaded.status())) {
    return loaded.status();
  }
  // What was derived during an open loss lacks the records that may have returned since.
  if (!loaded_.has_value() || identity_.has_open_loss()) return DiscardIndex();
  for (const uint64_t number : loaded_->index.run_numbers) {
    absl::StatusOr<std::shared_ptr<const SortedRun>> run =
        SortedRun::Open(fs_, directory_, {.node_id = identity_.node_id, .run_number = number});
    // Whatever is wrong with it, the log has all that it says.
    if (absl::IsNotFound(run.status()) || absl::IsDataLoss(run.status()) ||
        absl::IsUnavailable(run.status()) || absl::IsOutOfRange(run.status())) {
      runs.clear();
      return DiscardIndex();
    }
    SLIP_RETURN_IF_ERROR(run.status());
    runs.push_back(*std::move(run));
  }
  SLIP_RETURN_IF_ERROR(RemoveOtherRuns(fs_, directory_, loaded_->index.run_numbers));
  const Index& index = loaded_->index;
  clock_.Observe(index.last_hlc);
  counts_.last_tx_id = std::max(counts_.last_tx_id.load(), index.last_tx_id);
  sorted_log_.Replace(runs);
  KeyDir::Exclusive locked(&keydir_, kAllStripes);
  for (int i = 0; i < base::kShardCount; ++i) {
    KeyDir::Shard& shard = locked.shard(static_cast<uint8_t>(i));
    shard.complete = runs.empty();
    if (index.actor == identity_.actor) shard.last_sequence = index.shards[i].last_sequence;
  }
  return absl::OkStatus();
}

// Forgets the checkpoint and removes its files: all is read from the log.
absl::Status EngineImpl::DiscardIndex() {
  if (loaded_.has_value() && loaded_->index.durable_lsn > identity_.durable_lsn) {
    // It bears witness to how far the log went: what is missing of that must not be forgotten with
    // it, whether this start refuses or dies.
    identity_.durable_lsn = loaded_->index.durable_lsn;
    SLIP_RETURN_IF_ERROR(WriteIdentity(fs_, directory_, identity_));
  }
  loaded_.reset();
  sorted_log_.Replace({});
  keydir_.Clear();
  segment_table_.Clear();
  hot_.NoteCleared();
  const absl::Status removed = fs_->Remove(JoinPath(directory_, kIndexFileName));
  if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
  if (removed.ok()) SLIP_RETURN_IF_ERROR(fs_->SyncDirectory(directory_));
  return RemoveOtherRuns(fs_, directory_, {});
}

// Takes a record of the log into the KeyDir, unless the runs have it or what superseded it.
absl::Status EngineImpl::Restore(const RecoveredRecord& recovered) {
  SLIP_RETURN_IF_ERROR(key_indexer_.Unload());
  const RecordView& record = recovered.record;
  const Location& location = recovered.location;
  const base::KeyId key_id = base::KeyIdOf(record.key);
  if (loaded_.has_value() && recovered.effect < loaded_->index.shards[key_id.shard()].position()) {
    return absl::OkStatus();
  }
  counts_.last_tx_id = std::max(counts_.last_tx_id.load(), record.header.tx_id);
  KeyDir::Exclusive locked(&keydir_, StripeOf(key_id.shard()));
  KeyDir::Shard& shard = locked.shard(key_id.shard());
  if (recovered.fate == RecordFate::kStreamed) {
    AddDead(location, record.bytes(), shard);
    return absl::OkStatus();
  }
  const base::Version version = record.version();
  clock_.Observe(version.hlc);
  if (record.header.actor == identity_.actor) {
    shard.last_sequence = std::max(shard.last_sequence, record.header.sequence);
  }
  if (recovered.fate == RecordFate::kCommitted) {
    if (recovered.IsOvertakenBy(shard.table.Find(key_id))) return absl::OkStatus();
    Revive(location, record.bytes(), shard);
  }
  SLIP_RETURN_IF_ERROR(hot_.Admit({version.actor}, shard));
  const LocatedEntry located{.entry = EntryOf(record.header, key_id), .location = location};
  if (!Upsert(located, record.key, PrecedenceOf(record.header), shard)) {
    // Of a record and its copy the later one counts: so the segment that compaction was about to
    // empty when a crash came goes on getting empty.
    const LocatedEntry first = *shard.table.Find(key_id);
    // (The remnant of a streamed record may have the version of a put, and is no copy of it.)
    const bool is_copy = first.entry.version == version && first.location < location &&
                         !first.damaged && first.entry.tombstone == located.entry.tombstone;
    const RecordCopy copy{.location = location,
                          .record_bytes = located.entry.record_bytes,
                          .value_dropped = located.entry.value_dropped};
    if (is_copy && shard.table.Move(key_id, first.location, copy)) {
      Revive(location, copy.record_bytes, shard);
      AddDead(first.location, first.entry.record_bytes, shard);
      if (first.entry.value_dropped)
        key_indexer_.Note(key_id.shard(), record.key, StateOf(first.entry), StateOf(located.entry));
    }
  }
  return absl::OkStatus();
}

// Decides whether this is the actor's next life or a new actor's, and writes it down.
absl::Status EngineImpl::BeginLife(base::Random* rng, uint64_t damage_id) {
  RaiseToManifest();
  JudgeLoss(damage_id);
  const bool gives_up = identity_.has_open_loss() && damage_id != 0 && !has_open_loss_;
  const bool new_damage = !identity_.Accepts(damage_id) || gives_up;
  // Under these policies versions and dots may have been handed out that the disk never saw.
  const bool forgetful = !report_.clean && identity_.sync_policy != SyncPolicy::kAlways;
  const bool has_no_actor = identity_.actor == 0;  // Created, or the identity was damaged.
  report_.log_missing =
      !report_.created && !report_.clean && report_.segment_count == 0 && report_.damaged.empty();
  // Without the manifest or the log, what their records had may be given again.
  report_.new_actor =
      new_damage || forgetful || has_no_actor || report_.manifest_damaged || report_.log_missing;
  if (report_.new_actor || options_.actor_change == ActorChange::kAlways) {
    identity_.actor = NonZero(rng);
    KeyDir::Exclusive locked(&keydir_, kAllStripes);
    for (int shard = 0; shard < base::kShardCount; ++shard) {
      locked.shard(static_cast<uint8_t>(shard)).last_sequence = 0;
    }
  }
  clock_.Observe(identity_.last_hlc);
  ++identity_.life_count;
  identity_.last_hlc = clock_.last();
  // What lies before a checkpoint was not looked at: it stays accepted.
  if (damage_id != 0 || !loaded_.has_value()) {
    identity_.accepted_damage = damage_id;
    identity_.remaining_damage = 0;
  }
  identity_.flags = kIdentityFlagAllNumbers | (has_open_loss_ ? kIdentityFlagOpenLoss : 0);
  identity_.sync_policy = options_.sync;
  SLIP_RETURN_IF_ERROR(WriteIdentity(fs_, directory_, identity_));
  if (!report_.manifest_damaged || has_open_loss_) return absl::OkStatus();
  // Only now that there is a new actor. What is missing is accepted damage from here on.
  SLIP_RETURN_IF_ERROR(fs_->Remove(JoinPath(directory_, kManifestFileName)));
  return fs_->SyncDirectory(directory_);
}

// Brings the observer up to date.
absl::Status EngineImpl::NotifyAll() {
  if (observer_ == nullptr) return absl::OkStatus();
  const auto notify = [this](const base::KeyId& key_id) {
    Notify(key_id);
    return true;
  };
  for (int i = 0; i < base::kShardCount; ++i) {
    const auto shard = static_cast<uint8_t>(i);
    const base::KeyRange range = RangeOfShard(shard);
    if (loaded_.has_value() && observer_->Load(shard, loaded_->derived[shard])) {
      // What memory has now was read from the log behind the checkpoint.
      keydir_.Visit(range,
                    [&](const LocatedEntry& located) { return notify(located.entry.key_id); });
    } else {
      SLIP_RETURN_IF_ERROR(VisitEntries(
          range, [&](const Entry& entry) { return notify(entry.key_id); }, kVisitLookEntriesMax));
    }
  }
  return absl::OkStatus();
}

absl::Status EngineImpl::Close() {
  SLIP_CHECK(lock_ != nullptr);
  // Whatever happens below, the directory is free for another process afterwards.
  const std::unique_ptr<DirectoryLock> lock = std::move(lock_);
  SLIP_RETURN_IF_ERROR(log_->CheckDirectory());
  SLIP_RETURN_IF_ERROR(CheckpointAtEnd());
  SLIP_RETURN_IF_ERROR(log_->WriteWitness());
  identity_.durable_lsn = log_->durable_lsn();
  identity_.last_hlc = clock_.last();
  identity_.flags = kIdentityFlagClean | (identity_.flags & kIdentityFlagOpenLoss);
  return WriteIdentity(fs_, directory_, identity_);
}

}  // namespace slipstream::storage
