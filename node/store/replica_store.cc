#include "node/store/replica_store.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/marks/level.h"
#include "gossip/members/epoch.h"
#include "node/files/marks_file.h"
#include "node/store/discarder.h"
#include "node/store/floor_keeper.h"
#include "node/store/members_keeper.h"
#include "node/store/reopening.h"
#include "node/store/restore_watch.h"
#include "node/store/scope.h"
#include "storage/engine.h"
#include "storage/format/compression.h"
#include "storage/format/identity.h"
#include "storage/format/record.h"
#include "storage/io/shared_thread.h"

namespace slipstream::node {
namespace {

// Entries that are visited and hashed in about the time of a read of the disk.
constexpr uint64_t kEntriesPerRead = 300;

// Of the records that are read, and discarded, at once.
constexpr size_t kDiscardBytesMax = 256 << 10;

// As Engine::Fill. But a put that has expired by this node's horizon, though not by the peer's,
// takes an older value of its key along, where Fill would only skip it.
absl::StatusOr<storage::WriteResult> FillOver(storage::Engine& engine,
                                              absl::Span<const storage::Record> records,
                                              absl::Time now) {
  const storage::Floor floor = engine.floor();
  std::vector<storage::Record> tombstones;
  for (const storage::Record& record : records) {
    if (!floor.Forgets(record.version.hlc, record.expires_at_ms)) continue;
    tombstones.push_back({.key = record.key,
                          .version = record.version,
                          .sequence = record.sequence,
                          .tombstone = true});
  }
  if (!tombstones.empty()) SLIP_RETURN_IF_ERROR(engine.Fill(tombstones, now).status());
  return engine.Fill(records, now);
}

// Whether `store` lacks `record`, and no loss, horizon or quarantine explains that.
bool LacksWithoutCause(ReplicaStore& store, const storage::Record& record) {
  if (store.lacks_records()) return false;
  if (store.engine().floor().Forgets(record.version.hlc, record.expires_at_ms)) return false;
  const base::KeyId key_id = base::KeyIdOf(record.key);
  if (store.VersionOf(key_id) >= record.version || !store.quarantine().Check(record.key, {}).ok())
    return false;
  // A damaged or lost value is in the engine's quarantine, unless another thread has just healed
  // it.
  return !absl::IsDataLoss(store.engine().GetRecord(key_id, nullptr).status()) &&
         store.VersionOf(key_id) < record.version;
}

}  // namespace

ReplicaStore::ReplicaStore(storage::SyncPolicy sync, size_t waiting_bytes_max, base::Random* rng)
    : sync_(sync),
      run_(1 + rng->Below(UINT64_MAX)),
      engine_rng_(rng->Fork()),
      tree_(this),
      roots_(&tree_,
             [this] {
               return RootKeeper::Work{visited_count_, engine_->run_read_count()};
             }),
      order_(waiting_bytes_max) {}

absl::StatusOr<std::unique_ptr<ReplicaStore>> ReplicaStore::Open(storage::FileSystem* fs,
                                                                 absl::string_view directory,
                                                                 const StoreOptions& options,
                                                                 base::Random* rng) {
  storage::Options engine_options = options.storage;
  SLIP_RETURN_IF_ERROR(PrepareReopening(fs, directory, engine_options));
  // Before the engine writes it anew. If it is missing, foreign or damaged, the engine says so.
  const absl::StatusOr<storage::Identity> identity = storage::ReadIdentity(fs, directory);
  if (absl::IsUnavailable(identity.status())) return identity.status();
  const uint64_t last_actor = identity.value_or(storage::Identity{}).actor;
  std::unique_ptr<ReplicaStore> store(
      new ReplicaStore(options.storage.sync, options.waiting_bytes_max, rng));
  store->quarantine_ = std::make_unique<Quarantine>(fs, directory, store.get());
  SLIP_ASSIGN_OR_RETURN(store->engine_, storage::Engine::Open(fs, directory, engine_options,
                                                              &store->engine_rng_, store.get()));
  SLIP_RETURN_IF_ERROR(store->LoadQuarantine(fs, directory));
  store->keeper_ =
      std::make_unique<LedgerKeeper>(LedgerKeeper::Parts{.fs = fs,
                                                         .directory = std::string(directory),
                                                         .engine = store->engine_.get(),
                                                         .ledger = &store->ledger_,
                                                         .order = &store->order_,
                                                         .changes = &store->changes_});
  SLIP_RETURN_IF_ERROR(store->keeper_->Load(base::ActorId{last_actor}));
  store->members_ =
      std::make_unique<MembersKeeper>(fs, directory, store->engine_.get(), &store->disk_);
  SLIP_RETURN_IF_ERROR(
      store->members_->Load(base::ActorId{last_actor}, *store->keeper_, store->ledger_));
  store->loss_ = std::make_unique<LossKeeper>(LossKeeper::Parts{.fs = fs,
                                                                .directory = std::string(directory),
                                                                .engine = store->engine_.get(),
                                                                .members = store->members_.get(),
                                                                .ledger = &store->ledger_});
  store->discarder_ = std::make_unique<Discarder>(fs, directory);
  store->floors_ =
      std::make_unique<FloorKeeper>(FloorKeeper::Parts{.engine = store->engine_.get(),
                                                       .ledger = &store->ledger_,
                                                       .members = store->members_.get(),
                                                       .marks = store->keeper_.get(),
                                                       .discarder = store->discarder_.get(),
                                                       .clock = &store->clock_trust_,
                                                       .quarantine = store->quarantine_.get()},
                                    options.expired_grace);
  store->restore_watch_ = std::make_unique<RestoreWatch>(fs, directory, store->engine_.get());
  SLIP_RETURN_IF_ERROR(store->restore_watch_->Load());
  store->EnterEpoch(store->members_->file().epoch);
  return store;
}

bool ReplicaStore::must_reopen() const {
  return loss_->has_returned() || members_->saved()->reopening != Reopening::kNone;
}

absl::Status ReplicaStore::LoadQuarantine(storage::FileSystem* fs, absl::string_view directory) {
  const absl::Status loaded = quarantine_->Load(engine_.get());
  if (!absl::IsDataLoss(loaded)) return loaded;
  // The marks vouch for keys that only the damaged file has named.
  const absl::Status removed = fs->Remove(storage::JoinPath(directory, kMarksFileName));
  if (!absl::IsNotFound(removed)) SLIP_RETURN_IF_ERROR(removed);
  SLIP_RETURN_IF_ERROR(fs->SyncDirectory(directory));
  return WriteQuarantineFile(fs, directory, {});
}

absl::StatusOr<storage::WriteResult> ReplicaStore::Apply(absl::Span<const storage::Record> records,
                                                         storage::Atomicity atomicity,
                                                         absl::Time now,
                                                         const absl::optional<Scope>& scope) {
  storage::NoteDiskWait("applying records");
  const bool fills = scope.has_value() && scope->floor.has_value();
  std::vector<gossip::Fault> faults;
  // At or below the floor, a key that is absent may have been deleted; and a stale node lacks much.
  const base::Hlc excused =
      fills && !floors_->is_stale() && !members_->saved()->is_pooled ? 0 : floors_->heard_hlc();
  for (const storage::Record& record : records) {
    // The marks first: one that rose after the look at the entry would prove nothing.
    if (record.version.hlc > excused && ledger_.NoteHeld(record.version) &&
        LacksWithoutCause(*this, record))
      faults.push_back({.key = record.key, .version = record.version});
  }
  absl::ReaderMutexLock lock(&applying_mutex_);
  absl::optional<absl::ReaderMutexLock> floor_lock;
  if (fills) floor_lock.emplace(&floors_->rise_mutex());
  if (scope.has_value()) SLIP_RETURN_IF_ERROR(CheckScope(*scope));
  changes_.NoteArriving(records);
  absl::StatusOr<storage::WriteResult> result = restore_watch_->Watch(records, now, [&] {
    return fills ? FillOver(*engine_, records, now) : engine_->Apply(records, atomicity, now);
  });
  if (result.ok() && result->applied_count == 0) return result;
  // After an error, too: some may have been applied.
  for (const storage::Record& record : records) Publish(record);
  if (!result.ok()) return result;
  for (gossip::Fault& fault : faults) faults_.Add(std::move(fault));
  return result;
}

// Whether `records` are of one actor, and beyond all that Apply holds them against: the marks, the
// floor and a restore. If so, the ledger has noted them.
bool ReplicaStore::AreNews(absl::Span<const storage::RecordView> records) {
  base::Version first = records.front().version();
  base::Version last = first;
  for (const storage::RecordView& record : records) {
    if (record.version().actor != first.actor) return false;
    first.hlc = std::min(first.hlc, record.header.hlc);
    last.hlc = std::max(last.hlc, record.header.hlc);
  }
  if (first.hlc <= floors_->heard_hlc() || restore_watch_->Watches(first.hlc)) return false;
  return !ledger_.NoteHeld(first) && !ledger_.NoteHeld(last);
}

absl::StatusOr<storage::WriteResult> ReplicaStore::ApplyStored(
    absl::Span<const storage::RecordView> records, storage::Atomicity atomicity, absl::Time now,
    const absl::optional<Scope>& scope) {
  if ((scope.has_value() && scope->floor.has_value()) || !AreNews(records)) {
    std::vector<storage::Record> raw;
    for (const storage::RecordView& record : records) {
      SLIP_ASSIGN_OR_RETURN(raw.emplace_back(), storage::RawRecordOf(record));
    }
    return Apply(raw, atomicity, now, scope);
  }
  storage::NoteDiskWait("applying records");
  absl::ReaderMutexLock lock(&applying_mutex_);
  if (scope.has_value()) SLIP_RETURN_IF_ERROR(CheckScope(*scope));
  changes_.NoteArriving({{.version = records.front().version()}});
  absl::StatusOr<storage::WriteResult> result = engine_->ApplyStored(records, atomicity);
  if (result.ok() && result->applied_count == 0) return result;
  // After an error, too: some may have been applied.
  for (const storage::RecordView& record : records) {
    if (!feed_.Watches(record.key)) continue;
    const absl::StatusOr<storage::Record> raw = storage::RawRecordOf(record);
    if (raw.ok()) {
      Publish(*raw);
    } else if (result.ok()) {
      result = raw.status();
    }
  }
  return result;
}

absl::StatusOr<uint64_t> ReplicaStore::Discard(absl::Span<const base::KeyId> key_ids,
                                               absl::Time now, const Scope& scope) {
  uint64_t count = 0;
  while (!key_ids.empty()) {
    std::vector<storage::Record> unconfirmed;
    std::vector<storage::Record> others;
    std::vector<storage::Record> tombstones;
    for (absl::StatusOr<storage::Record>& record : engine_->GetRecords(key_ids, kDiscardBytesMax)) {
      key_ids.remove_prefix(1);
      // One that turns out to be damaged stays in quarantine, where status shows it.
      if (absl::IsNotFound(record.status()) || absl::IsDataLoss(record.status())) continue;
      SLIP_RETURN_IF_ERROR(record.status());
      if (record->tombstone || record->version.hlc > *scope.floor) continue;
      tombstones.push_back({.key = record->key,
                            .version = record->version,
                            .sequence = record->sequence,
                            .tombstone = true});
      if (storage::IsHidden(*record, now)) continue;
      (floors_->IsUnconfirmed(record->version) ? unconfirmed : others)
          .push_back(*std::move(record));
    }
    if (tombstones.empty()) continue;
    SLIP_RETURN_IF_ERROR(discarder_->KeepUnconfirmed(unconfirmed));
    SLIP_RETURN_IF_ERROR(discarder_->KeepDiscarded(others));
    SLIP_ASSIGN_OR_RETURN(const storage::WriteResult result,
                          Apply(tombstones, storage::Atomicity::kEach, now, scope));
    discarder_->NoteDiscarded(result.applied_count);
    count += result.applied_count;
  }
  return count;
}

absl::Status ReplicaStore::DiscardDamaged(const QuarantinedKeys& keys, absl::Time now,
                                          const Scope& scope) {
  for (const storage::QuarantinedKey& each : keys) {
    if (each.key.empty() || each.version.hlc > *scope.floor ||
        !absl::IsDataLoss(engine_->GetRecord(each.key_id, nullptr).status()))
      continue;
    // The tombstone is collected at once, so no one reads its dot.
    const storage::Record tombstone{
        .key = each.key, .version = each.version, .sequence = 1, .tombstone = true};
    SLIP_RETURN_IF_ERROR(Apply({tombstone}, storage::Atomicity::kEach, now, scope).status());
    discarder_->NoteDiscarded(1);
  }
  return absl::OkStatus();
}

ReadView::Parts ReplicaStore::ReadParts() {
  return {.engine = engine_.get(),
          .quarantine = quarantine_.get(),
          .clock = &clock_trust_,
          .awaits_sync = sync_ == storage::SyncPolicy::kAlways};
}

void ReplicaStore::EnterEpoch(const gossip::Epoch& epoch) {
  absl::MutexLock barrier(&applying_mutex_);
  absl::MutexLock lock(&scope_mutex_);
  scope_ = {.cluster_id = epoch.cluster_id, .epoch = epoch.number, .tag = epoch.tag};
}

Scope ReplicaStore::scope() const {
  absl::MutexLock lock(&scope_mutex_);
  return scope_;
}

absl::Status ReplicaStore::CheckScope(const Scope& scope) const {
  const Scope own = this->scope();
  const bool has_epoch =
      scope.cluster_id == own.cluster_id && scope.epoch == own.epoch && scope.tag == own.tag;
  if (has_epoch && (!scope.floor.has_value() || *scope.floor == engine_->floor().hlc))
    return absl::OkStatus();
  return ScopeChanged(has_epoch ? "the two nodes have different floors"
                                : "the two nodes are in different epochs");
}

void ReplicaStore::Publish(const storage::Record& record) {
  feed_.Publish(record, [&] { return !IsReplaced(record); });
}

gossip::Token ReplicaStore::Published() {
  // Two threads may bring one record, and the second raise the mark before the first publishes it.
  gossip::Token covered = ledger_.Covered();
  absl::MutexLock barrier(&applying_mutex_);
  return covered;
}

Stamp ReplicaStore::BeginRepair() {
  absl::MutexLock barrier(&applying_mutex_);
  return changes_.BeginStamp();
}

bool ReplicaStore::IsReplaced(const storage::Record& record) {
  return VersionOf(base::KeyIdOf(record.key)) != record.version;
}

absl::StatusOr<bool> ReplicaStore::KeepMarks(absl::Duration steady, absl::Time wall) {
  SLIP_ASSIGN_OR_RETURN(const bool has_more_for_clock, clock_trust_.Step(*engine_, wall));
  // A key that enters quarantine, or leaves it, changes the tree, unless the floor collects it.
  const storage::Floor floor = is_damaged_ ? engine_->floor() : storage::Floor();
  const uint64_t count = tree_.mark_count() + floor.hlc + floor.expiry_horizon_ms;
  const bool has_changed = checked_change_count_.exchange(count) != count;
  // Before the floor rises over a delete that has healed a key. On a full disk it is tried again.
  if (has_changed && !quarantine_->Release().ok()) checked_change_count_ = UINT64_MAX;
  // The engine counts a collected key for a while longer, and nothing tells when that ends.
  if (has_changed || is_damaged_) {
    is_damaged_ = !CheckUndamaged().ok();
    if (is_damaged_ ? has_changed : !quarantine_->last()->keys.empty())
      SLIP_RETURN_IF_ERROR(quarantine_->Current().status());
  }
  if (is_damaged_ || clock_trust_.lost().count != 0) clock_trust_.Count(engine_->stats());
  SLIP_ASSIGN_OR_RETURN(const bool has_more_to_recheck, Recheck(steady, wall));
  const bool has_more_to_reread = loss_->Step(steady);
  bulk_source_.Step(steady);
  restore_watch_->Step(wall);
  discarder_->Refresh();
  SLIP_ASSIGN_OR_RETURN(const bool has_more_for_floor, floors_->Step(steady, wall));
  SLIP_ASSIGN_OR_RETURN(const bool has_more_for_marks, keeper_->Step(steady));
  return has_more_for_clock || has_more_to_recheck || has_more_to_reread || has_more_for_floor ||
         has_more_for_marks;
}

absl::StatusOr<bool> ReplicaStore::Recheck(absl::Duration steady, absl::Time wall) {
  if (!is_damaged_) return false;
  const absl::optional<base::KeyId> first =
      recheck_schedule_.Next(steady, quarantine_->arrival_count());
  if (!first.has_value() || engine_->stats().damaged_key_count == 0) {
    if (first.has_value()) recheck_schedule_.NoteStep(steady, absl::nullopt);
    return false;
  }
  is_rechecking_ = true;
  const absl::StatusOr<storage::RecheckStep> step = engine_->Recheck(*first, wall);
  if (step.ok()) {
    for (const storage::Record& record : step->restored) {
      if (quarantine_->Check(record.key, record.version).ok()) Publish(record);
    }
  }
  is_rechecking_ = false;
  SLIP_RETURN_IF_ERROR(step.status());
  feed_.Wake();
  if (!step->restored.empty()) recheck_schedule_.NoteRestored();
  recheck_schedule_.NoteStep(steady, step->next);
  return step->next.has_value() || !step->restored.empty();
}

absl::Status ReplicaStore::CheckUndamaged() {
  const uint64_t count = engine_->stats().damaged_key_count + quarantine_->inherited_count();
  if (count == 0 && !is_rechecking_) return absl::OkStatus();
  return base::WithReason(
      absl::DataLossError(absl::StrCat("the node has keys in quarantine: ", count)),
      base::kReasonRecordDamaged);
}

storage::Lsn ReplicaStore::ToldLsn() const {
  return std::max(engine_->durable_lsn(), ReleaseLsn(engine_->appended_lsn()));
}

gossip::NodeSummary ReplicaStore::Summary(
    absl::string_view name, absl::FunctionRef<absl::optional<base::Digest>()> find_root) {
  gossip::NodeSummary summary;
  summary.node_id = engine_->node_id();
  summary.actor = engine_->actor();
  summary.name = std::string(name);
  const bool is_sweeping = floors_->is_sweeping();
  const absl::optional<base::Digest> root = find_root();
  summary.settling = !root.has_value() || is_sweeping || floors_->is_sweeping();
  summary.root =
      root.has_value() ? *root : base::Sha256(absl::StrCat(run_, " ", tree_.mark_count()));
  summary.key_count = tree_.leaf_count();
  summary.expired_count = std::min(summary.key_count, engine_->expired_count());
  summary.hlc = engine_->last_hlc();
  summary.run = run_;
  summary.cluster_name = engine_->cluster_name();
  summary.cluster_id = scope().cluster_id;
  return summary;
}

storage::Lsn ReplicaStore::ExposedLsn() const {
  if (!engine_->status().ok()) return storage::kNeverDurable;
  const storage::Lsn appended = engine_->appended_lsn();
  return appended > engine_->durable_lsn() ? ReleaseLsn(appended) : 0;
}

storage::Lsn ReplicaStore::ReleaseLsn(storage::Lsn lsn) const {
  return sync_ == storage::SyncPolicy::kAlways ? lsn : 0;
}

storage::Lsn ReplicaStore::LevelLsn(storage::Lsn lsn) const {
  return sync_ == storage::SyncPolicy::kAlways ? lsn : std::max(lsn, engine_->appended_lsn());
}

base::Version ReplicaStore::VersionOf(const base::KeyId& key_id) {
  base::Version version;
  VisitEntries({.first = key_id, .last = key_id}, 1, [&version](const storage::Entry& entry) {
    version = entry.version;
    return false;
  });
  return version;
}

void ReplicaStore::OnChange(const base::KeyId& key_id) {
  tree_.MarkDirty(key_id);
  changes_.Note(key_id);
}

void ReplicaStore::VisitLeaves(const base::KeyRange& range,
                               absl::FunctionRef<bool(const merkle::Leaf&)> visit) const {
  // Expired entries stay until they are collectable: then the engine no longer shows them.
  VisitEntries(range, storage::Engine::kVisitLookEntriesMax, [&visit](const storage::Entry& entry) {
    return entry.tombstone || visit(LeafOf(entry));
  });
}

std::string ReplicaStore::Save(uint8_t shard) { return tree_.Save(shard); }

bool ReplicaStore::Load(uint8_t shard, absl::string_view saved) {
  return tree_.Load(shard, saved).ok();
}

uint64_t ReplicaStore::memory_bytes() const {
  return tree_.memory_bytes() + bulk_source_.memory_bytes() + transit_bytes_;
}

void ReplicaStore::VisitEntries(const base::KeyRange& range, size_t expected_count,
                                absl::FunctionRef<bool(const storage::Entry&)> visit) const {
  if (range.first != range.last) storage::NoteDiskWait("visiting entries");
  uint64_t count = 0;
  const auto visit_counted = [this, &count, visit](const storage::Entry& entry) {
    ++count;
    return quarantine_->Hides(entry.key_id, entry.version) || visit(entry);
  };
  // An error has stopped the engine, so ExposedLsn holds back what was seen in part.
  engine_->VisitEntries(range, visit_counted, expected_count).IgnoreError();
  visited_count_.fetch_add(count, std::memory_order_relaxed);
}

uint64_t ReplicaStore::work() const {
  return visited_count_.load(std::memory_order_relaxed) +
         kEntriesPerRead * engine_->run_read_count();
}

merkle::Leaf LeafOf(const storage::Entry& entry) {
  return {.key_id = entry.key_id,
          .version = entry.version,
          .expires_at_ms = entry.expires_at_ms,
          .value_digest = entry.value_digest};
}

}  // namespace slipstream::node
