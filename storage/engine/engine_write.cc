// The writing side of EngineImpl: limits, versions, batches.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "base/check.h"
#include "base/digest.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "storage/ceilings.h"
#include "storage/engine/engine_impl.h"
#include "storage/engine/record_batch.h"
#include "storage/io/caller.h"
#include "storage/io/disk_full.h"
#include "storage/io/nonblocking.h"

namespace slipstream::storage {
namespace {

// So many writes at once are a bulk load, whose values wait for their first get: decision 4.
constexpr size_t kBulkMutationsMin = 64;
// On a full disk logouts may take this part of a segment: half of what puts leave to deletes.
constexpr uint64_t kLogoutDivisor = 8;
// Where no whole segment fits, deletes get one of this part.
constexpr uint64_t kUrgentSegmentDivisor = 8;

absl::Status Refuse(absl::string_view message, absl::string_view reason) {
  return base::WithReason(absl::InvalidArgumentError(message), reason);
}

absl::Status CheckValueSize(absl::string_view value, bool deletes, uint32_t value_bytes_max) {
  if (deletes && !value.empty()) {
    return Refuse(absl::StrFormat("delete with a value of %d bytes", value.size()),
                  base::kReasonValueSize);
  }
  if (value.size() <= value_bytes_max) return absl::OkStatus();
  return Refuse(absl::StrFormat("value of %d bytes, more than %d", value.size(), value_bytes_max),
                base::kReasonValueSize);
}

absl::Status CheckBatchSize(const BatchSize& size, const BatchSize& max) {
  if (size.operations > max.operations) {
    return Refuse(
        absl::StrFormat("batch of %d operations, more than %d", size.operations, max.operations),
        base::kReasonBatchSize);
  }
  if (size.bytes > max.bytes) {
    return Refuse(absl::StrFormat("batch of %d bytes, more than %d", size.bytes, max.bytes),
                  base::kReasonBatchSize);
  }
  return absl::OkStatus();
}

// An atomic batch has no order in which one of two changes of a key could win.
absl::Status CheckKeysDiffer(absl::Span<const Mutation> mutations) {
  std::vector<absl::string_view> keys;
  keys.reserve(mutations.size());
  for (const Mutation& mutation : mutations) keys.push_back(mutation.key);
  std::sort(keys.begin(), keys.end());
  if (std::adjacent_find(keys.begin(), keys.end()) == keys.end()) return absl::OkStatus();
  return Refuse("a key occurs twice in an atomic batch", base::kReasonMessageInvalid);
}

base::ActorId ActorOf(const PendingRecord& record) { return base::ActorId{record.header.actor}; }

base::Version VersionOf(const RecordHeader& header) {
  return {.hlc = header.hlc, .actor = base::ActorId{header.actor}};
}

BatchSize MaxOfBatch(const Limits& limits) {
  return {.operations = limits.batch_operations_max, .bytes = limits.batch_bytes_max};
}

absl::Status CheckUpTo(base::Hlc hlc, base::Hlc hlc_max) {
  if (hlc <= hlc_max) return absl::OkStatus();
  return absl::OutOfRangeError(
      absl::StrFormat("the clock is at %016x, beyond %016x", hlc, hlc_max));
}

BatchSize MaxOfTransaction(const Limits& limits) {
  return {.operations = limits.transaction_operations_max,
          .bytes = limits.transaction_buffer_bytes};
}

absl::StatusOr<Lsn> TryAppend(Log& log, RecordBatch& batch, AppendPurpose purpose) {
  return batch.spans_frames ? log.TryAppendSpanning(absl::MakeSpan(batch.records))
                            : log.TryAppend(absl::MakeSpan(batch.records), purpose);
}

// Comes before the work on the key `index` of `batch`, for each key in turn. Has the processor
// fetch the entries of the next keys meanwhile, each part some keys before the one that it leads
// to.
void PrefetchAhead(const RecordBatch& batch, size_t index, KeyDir::Exclusive& locked) {
  constexpr size_t kKeysPerPart = 4;
  if (batch.key_ids.size() == 1) {
    return locked.shard(batch.key_ids[0].shard())
        .table.Prefetch(batch.key_ids[0], IdTable::Part::kList);
  }
  size_t lead = 3 * kKeysPerPart;
  for (const IdTable::Part part :
       {IdTable::Part::kBucket, IdTable::Part::kList, IdTable::Part::kItemOrPlace}) {
    const size_t end = std::min(index + lead + 1, batch.key_ids.size());
    for (size_t i = index == 0 ? 0 : index + lead; i < end; ++i) {
      locked.shard(batch.key_ids[i].shard()).table.Prefetch(batch.key_ids[i], part);
    }
    lead -= kKeysPerPart;
  }
}

// Admits the actors of all records of `batch`, which peers may have written.
absl::Status AdmitAll(const RecordBatch& batch, KeyDir::Exclusive& locked, HotMemory& hot) {
  for (size_t i = 0; i < batch.key_ids.size(); ++i) {
    const uint8_t index = batch.key_ids[i].shard();
    KeyDir::Shard& shard = locked.shard(index);
    if (shard.table.IsAdmitted(ActorOf(batch.records[i]))) continue;
    std::vector<base::ActorId> actors;
    for (size_t j = 0; j < batch.key_ids.size(); ++j) {
      if (batch.key_ids[j].shard() == index) actors.push_back(ActorOf(batch.records[j]));
    }
    SLIP_RETURN_IF_ERROR(hot.Admit(actors, shard));
  }
  return absl::OkStatus();
}

// Lets `value_cache` have what was put. Only after the whole batch was published: a Get that
// finds a value there does not wait for the KeyDir's locks, and may not see one of a transaction's
// before another's old one.
void KeepWritten(absl::Span<const Mutation> mutations, const RecordBatch& batch,
                 ValueCache& value_cache) {
  for (size_t i = 0; i < mutations.size(); ++i) {
    const Mutation& mutation = mutations[i];
    const PendingRecord& record = batch.records[i];
    // An earlier one of the batch may have put another value, which stays if this one is not kept.
    if (i > 0) value_cache.Forget(batch.key_ids[i]);
    if (mutation.kind != Mutation::Kind::kPut) continue;
    value_cache.InsertWritten(batch.key_ids[i], mutation.key,
                              {.version = VersionOf(record.header),
                               .expires_at_ms = mutation.expires_at_ms,
                               .location = record.location},
                              mutation.value);
  }
}

// The same for what peers have put, so that a standby is warm when the clients come to it.
void KeepApplied(const RecordBatch& offered, KeyDir::Exclusive& locked, ValueCache& value_cache) {
  for (size_t i = 0; i < offered.to_keep.size(); ++i) {
    const PendingRecord& record = offered.records[i];
    if (!HasValue(record.header)) continue;
    const base::Version version = VersionOf(record.header);
    const base::KeyId& key_id = offered.key_ids[i];
    const absl::optional<LocatedEntry> held = locked.shard(key_id.shard()).table.Find(key_id);
    if (!held.has_value() || held->damaged || held->entry.version != version ||
        held->entry.tombstone || held->entry.value_dropped)
      continue;
    value_cache.InsertWritten(key_id, record.key,
                              {.version = version,
                               .expires_at_ms = record.header.expires_at_ms,
                               .location = held->location},
                              offered.to_keep[i]);
  }
}

absl::Status CheckRecord(const Record& record) {
  SLIP_RETURN_IF_ERROR(CheckKeySize(record.key, kKeyBytesCeiling));
  SLIP_RETURN_IF_ERROR(CheckValueSize(record.value, record.tombstone, kValueBytesCeiling));
  if (record.version.hlc == 0 || record.version.hlc > kHlcCeiling || record.sequence == 0 ||
      record.sequence > kSequenceCeiling) {
    return Refuse(absl::StrFormat("record of version %s and sequence %d",
                                  base::ToString(record.version), record.sequence),
                  base::kReasonMessageInvalid);
  }
  if (HasSoundDigest(record)) return absl::OkStatus();
  return Refuse("record of a dropped value that is a tombstone, has a value or never expires",
                base::kReasonMessageInvalid);
}

size_t RawBytesOf(const Record& record) { return record.key.size() + record.value.size(); }
size_t RawBytesOf(const RecordView& record) { return record.key.size() + record.header.raw_bytes; }

// Checks that a segment with `room` bytes holds each of `records`, or all of an atomic batch.
template <typename AnyRecord>
absl::Status CheckRoom(absl::Span<const AnyRecord> records, Atomicity atomicity, uint64_t room) {
  BatchSize size{.operations = records.size()};
  for (const AnyRecord& record : records) {
    size.bytes += RawBytesOf(record);
    // With a segment smaller than the ceilings ask for, a record may not fit at all.
    if (const uint64_t bytes = kRecordHeaderBytes + RawBytesOf(record); bytes > room) {
      return Refuse(
          absl::StrFormat("record of %d bytes, more than the %d that a segment holds", bytes, room),
          base::kReasonValueSize);
    }
  }
  if (atomicity == Atomicity::kEach) return absl::OkStatus();
  const uint64_t overhead = (size.operations + 1) * kRecordHeaderBytes;
  return CheckBatchSize(size, {.operations = kBatchOperationsCeiling,
                               .bytes = std::min<uint64_t>(kBatchBytesCeiling,
                                                           room > overhead ? room - overhead : 0)});
}

absl::Status CheckRecords(absl::Span<const Record> records, Atomicity atomicity, uint64_t room) {
  for (const Record& record : records) SLIP_RETURN_IF_ERROR(CheckRecord(record));
  return CheckRoom(records, atomicity, room);
}

RecordBatch Offer(absl::Span<const Record> records, Compression policy, const ValueCache& cache) {
  const bool keeps = cache.is_on() && records.size() < kBulkMutationsMin;
  RecordBatch offered;
  offered.Reserve(records.size());
  for (const Record& record : records) {
    offered.AddRaw(record, policy);
    if (keeps) offered.to_keep.push_back(record.value);
  }
  return offered;
}

// A dot of `actor`, this node's own, that comes back from a replica is never given again.
void RaiseSequences(const RecordBatch& offered, uint64_t actor, KeyDir::Exclusive& locked) {
  for (size_t i = 0; i < offered.key_ids.size(); ++i) {
    const RecordHeader& header = offered.records[i].header;
    uint64_t& last_sequence = locked.shard(offered.key_ids[i].shard()).last_sequence;
    if (header.actor == actor) last_sequence = std::max(last_sequence, header.sequence);
  }
}

// Returns those records of `offered` that are to be stored. Their keys are known.
RecordBatch Choose(const RecordBatch& offered, const Floor& floor, Intake intake,
                   KeyDir::Exclusive& locked) {
  const auto is_below = [&floor](const PendingRecord& each) {
    return each.header.hlc <= floor.hlc;
  };
  const bool may_override = std::any_of(offered.records.begin(), offered.records.end(), is_below);
  // A record that overrides must not do so to a newer one of the same batch.
  absl::flat_hash_map<absl::string_view, LocatedEntry> chosen;
  RecordBatch batch;
  batch.Reserve(offered.key_ids.size());
  for (size_t i = 0; i < offered.key_ids.size(); ++i) {
    PrefetchAhead(offered, i, locked);
    PendingRecord record = offered.records[i];
    const base::KeyId& key_id = offered.key_ids[i];
    const Entry entry = EntryOf(record.header, key_id);
    const KeyDirShard& table = locked.shard(key_id.shard()).table;
    if (is_below(record)) {
      const auto earlier = chosen.find(record.key);
      const auto held = earlier == chosen.end() ? table.Find(key_id) : earlier->second;
      if (!TakesBelowFloor(entry, held, floor, intake)) continue;
      record.header.flags |= kRecordFlagOverrides;
      record.header.crc32c = 0;
    } else if (!table.WouldTake(key_id, entry.version)) {
      continue;
    }
    if (may_override) chosen[record.key] = {.entry = entry};
    batch.Add(record, key_id);
  }
  return batch;
}

}  // namespace

// A version beyond the ceiling would be acknowledged, and refused by every reader afterwards.
absl::Status CheckClock(base::Hlc last) {
  if (last <= kClockCeiling) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrFormat(
      "the clock is at 0x%016x, beyond 0x%016x: there are no versions left", last, kClockCeiling));
}

absl::Status CheckDots(uint8_t shard, uint64_t last_sequence, uint64_t count) {
  if (last_sequence + count <= kSequenceCeiling) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrFormat("shard %d is at sequence %d of %d: this actor has no dots left", shard,
                      last_sequence, kSequenceCeiling));
}

absl::Status CheckMutations(absl::Span<const Mutation> mutations, Atomicity atomicity,
                            const Limits& limits, const BatchSize& max) {
  BatchSize size{.operations = mutations.size()};
  for (const Mutation& mutation : mutations) {
    const bool deletes = mutation.kind == Mutation::Kind::kDelete;
    SLIP_RETURN_IF_ERROR(CheckKeySize(mutation.key, limits.key_bytes_max));
    SLIP_RETURN_IF_ERROR(CheckValueSize(mutation.value, deletes, limits.value_bytes_max));
    if (deletes && mutation.expires_at_ms != 0) {
      return Refuse(absl::StrFormat("delete that expires at %d ms", mutation.expires_at_ms),
                    base::kReasonMessageInvalid);
    }
    size.bytes += mutation.key.size() + mutation.value.size();
  }
  SLIP_RETURN_IF_ERROR(CheckBatchSize(size, max));
  return atomicity == Atomicity::kAll ? CheckKeysDiffer(mutations) : absl::OkStatus();
}

absl::StatusOr<WriteResult> EngineImpl::Write(absl::Span<const Mutation> mutations,
                                              Atomicity atomicity, absl::Time now) {
  return WriteIf(Guard{}, mutations, atomicity, now);
}

absl::StatusOr<WriteResult> EngineImpl::WriteIf(const Guard& guard,
                                                absl::Span<const Mutation> mutations,
                                                Atomicity atomicity, absl::Time now) {
  const Limits& limits = options_.limits;
  SLIP_RETURN_IF_ERROR(
      CheckMutations(mutations, atomicity, limits,
                     guard.is_transaction ? MaxOfTransaction(limits) : MaxOfBatch(limits)));
  WriteResult result;
  if (mutations.empty()) return result;
  RecordBatch batch;
  batch.Reserve(mutations.size());
  for (const Mutation& mutation : mutations) {
    const bool deletes = mutation.kind == Mutation::Kind::kDelete;
    PendingRecord pending = MakePending(deletes, mutation.key, mutation.value);
    pending.header.expires_at_ms = mutation.expires_at_ms;
    batch.Compress(pending, options_.compression);
    batch.Add(pending, base::KeyIdOf(mutation.key));
  }
  if (atomicity == Atomicity::kAll && mutations.size() > 1) batch.AddCommit(counts_.NextTxId());
  batch.spans_frames = batch.payload_bytes > OneFrameBytesMax(limits);
  batch.is_urgent = std::all_of(mutations.begin(), mutations.end(),
                                [](const Mutation& each) { return each.is_urgent; });
  if (help_.put_limit.is_reached() && !batch.counts_as_delete())
    SLIP_RETURN_IF_ERROR(help_.put_limit.Check());
  SLIP_RETURN_IF_ERROR(HelpIfLate(batch));
  SLIP_RETURN_IF_ERROR(MakeMemory(&batch));
  while (result.lsn == 0) {
    SLIP_ASSIGN_OR_RETURN(const AppendPurpose purpose, MakeRoom(batch, batch.payload_bytes));
    SLIP_ASSIGN_OR_RETURN(const Known known, MakeKnown(guard.key_ids));
    KeyDir::Exclusive locked(&keydir_, batch.stripes | guard.stripes);
    if (!IsKnown(guard.key_ids, known, locked)) continue;
    SLIP_RETURN_IF_ERROR(CheckGuard(guard, now, locked));
    SLIP_ASSIGN_OR_RETURN(result.lsn, AppendNew(batch, purpose, now, guard.within, locked));
    if (result.lsn == 0) continue;
    Publish(batch, locked);
    // To copy what spans frames would take too long under the locks.
    const bool is_bulk = batch.spans_frames || mutations.size() >= kBulkMutationsMin;
    if (value_cache_.is_on() && !is_bulk) KeepWritten(mutations, batch, value_cache_);
  }
  result.applied_count = mutations.size();
  result.bytes = batch.payload_bytes;
  if (returns_stored() && !batch.spans_frames) result.stored = batch.Stored();
  result.versions.reserve(mutations.size());
  result.sequences.reserve(mutations.size());
  for (size_t i = 0; i < mutations.size(); ++i) {
    result.versions.push_back(VersionOf(batch.records[i].header));
    result.sequences.push_back(batch.records[i].header.sequence);
  }
  return result;
}

// Makes room in the log for `payload_bytes` of `batch`, and returns what it may be appended for. On
// a full disk a delete waits for compaction, and does its work, while that can free anything.
absl::StatusOr<AppendPurpose> EngineImpl::MakeRoom(const RecordBatch& batch,
                                                   uint64_t payload_bytes) {
  if (batch.spans_frames) {
    if (Nonblocking::IsOn()) return WouldBlockError();
    SLIP_RETURN_IF_ERROR(log_->EnsureRoomSpanning(batch.records));
    return AppendPurpose::kWrite;
  }
  const bool deletes = batch.counts_as_delete();
  if (!deletes || !log_->is_out_of_space()) {
    const absl::Status made = log_->EnsureRoom(payload_bytes, AppendPurpose::kWrite);
    if (made.ok()) return AppendPurpose::kWrite;
    if (!deletes || !absl::IsResourceExhausted(made)) return made;
  }
  if (Nonblocking::IsOn()) return WouldBlockError();
  SLIP_ASSIGN_OR_RETURN(const bool replaces, MayUseRoomOfDeletes(batch));
  const AppendPurpose purpose = replaces ? AppendPurpose::kDelete : AppendPurpose::kWrite;
  for (;;) {
    const absl::Status made = log_->EnsureRoom(payload_bytes, purpose);
    if (made.ok()) return purpose;
    if (!replaces || !absl::IsResourceExhausted(made)) return made;
    const auto fits_urgently = [&] {
      return log_->EnsureRoom(payload_bytes, AppendPurpose::kUrgentDelete).ok();
    };
    const bool has_no_reserve = log_->room().prepared_bytes == 0;
    // A compaction that is under way needs all of the segment that it has taken.
    if (has_no_reserve && !compactor_->is_busy() && IsASegmentShort() && fits_urgently())
      return AppendPurpose::kUrgentDelete;
    const absl::StatusOr<bool> more = FreeForDeletes();
    if (more.ok() && *more) continue;
    if (!absl::IsResourceExhausted(more.status())) SLIP_RETURN_IF_ERROR(more.status());
    // Maintenance may have ended a compaction while this waited for its turn.
    if (log_->EnsureRoom(payload_bytes, purpose).ok()) return purpose;
    // Others have taken what was freed, and compaction has no use for what is left.
    if (batch.is_urgent && fits_urgently()) return AppendPurpose::kUrgentDelete;
    // Collection will make room, but not without the reserve.
    if (!has_no_reserve && HasFloor() && keydir_.stats().tombstone_count != 0) return made;
    if (!IsASegmentShort()) return made;
    if (fits_urgently()) return AppendPurpose::kUrgentDelete;
    if (!has_no_reserve || options_.reserve_segments > 1) return made;
    SLIP_RETURN_IF_ERROR(log_->StartNextSegment(
        std::max(payload_bytes, log_->payload_bytes_max() / kUrgentSegmentDivisor)));
  }
}

// Whether the disk has most of the space for a segment, but not all. That is so when small files
// have taken some of what a dropped one has freed.
bool EngineImpl::IsASegmentShort() const {
  const uint64_t free_bytes = fs_->FreeBytes(directory_);
  const uint64_t segment_bytes = log_->payload_bytes_max() + kPageBytes + kFrameHeaderBytes;
  return free_bytes >= segment_bytes / 2 && free_bytes < segment_bytes;
}

// A tombstone where there was nothing takes space for good: the reserve would be gone one day. So
// does the marker of a logout, and those have an allowance.
absl::StatusOr<bool> EngineImpl::MayUseRoomOfDeletes(const RecordBatch& batch) {
  if (batch.is_urgent) return true;
  bool replaces = true;
  uint64_t replaced_bytes = 0;
  for (const base::KeyId& key_id : batch.key_ids) {
    SLIP_ASSIGN_OR_RETURN(const absl::optional<LocatedEntry> located, FindEntry(key_id));
    replaces = replaces && located.has_value();
    if (located.has_value()) replaced_bytes += located->entry.record_bytes;
  }
  if (!batch.logs_out()) return replaces;
  const uint64_t growth = batch.payload_bytes - std::min(batch.payload_bytes, replaced_bytes);
  return growth == 0 ||
         (counts_.logout_bytes += growth) <= log_->payload_bytes_max() / kLogoutDivisor;
}

// Gives each record a version and a dot, and appends them. 0, or an error, if nothing was appended:
// then the dots are given back, so that the next ones leave no gap.
absl::StatusOr<Lsn> EngineImpl::AppendNew(RecordBatch& batch, AppendPurpose purpose, absl::Time now,
                                          const HlcRange& within, KeyDir::Exclusive& locked) {
  SLIP_RETURN_IF_ERROR(OnBehalfOf::CheckCaller());
  const base::Hlc least = std::max({clock_.last(), base::HlcFromTime(now), within.after});
  SLIP_RETURN_IF_ERROR(CheckClock(least));
  SLIP_RETURN_IF_ERROR(CheckUpTo(least + 1, within.through));
  if (within.after > clock_.last()) clock_.Observe(within.after);
  for (const base::KeyId& key_id : batch.key_ids) {
    SLIP_RETURN_IF_ERROR(CheckDots(key_id.shard(), locked.shard(key_id.shard()).last_sequence,
                                   batch.key_ids.size()));
    // What Publish searches comes from memory while the log is appended to.
    value_cache_.Prefetch(key_id);
  }
  const base::Hlc first_hlc = clock_.Next(now, batch.key_ids.size());
  for (size_t i = 0; i < batch.key_ids.size(); ++i) {
    PrefetchAhead(batch, i, locked);
    PendingRecord& record = batch.records[i];
    record.header.hlc = first_hlc + i;
    record.header.actor = identity_.actor;
    record.header.sequence = ++locked.shard(batch.key_ids[i].shard()).last_sequence;
    SetCrc(record);
  }
  absl::StatusOr<Lsn> lsn = Lsn{0};
  // Another thread may have moved the clock meanwhile.
  absl::Status admitted =
      CheckUpTo(batch.records[batch.key_ids.size() - 1].header.hlc, within.through);
  if (admitted.ok()) admitted = AdmitAll(batch, locked, hot_);
  if (admitted.ok()) {
    lsn = TryAppend(*log_, batch, purpose);
  } else {
    lsn = admitted;
  }
  if (lsn.ok() && *lsn != 0) return lsn;
  for (const base::KeyId& key_id : batch.key_ids) --locked.shard(key_id.shard()).last_sequence;
  return lsn;
}

// Stores `located` as KeyDirShard::Upsert does, and accounts for its memory and for what is dead by
// it: what it replaced, or its own record. Returns whether it was taken.
bool EngineImpl::Upsert(const LocatedEntry& located, absl::string_view key, Precedence precedence,
                        KeyDir::Shard& shard) {
  const uint64_t bytes_before = shard.table.bytes();
  const UpsertResult result = shard.table.Upsert(located, precedence);
  if (!result.taken) {
    AddDead(located.location, located.entry.record_bytes, shard);
    return false;
  }
  key_indexer_.Note(located.entry.key_id.shard(), key, result.replaced_state,
                    StateOf(located.entry));
  value_cache_.Forget(located.entry.key_id);
  if (located.entry.expires_at_ms != 0) expiry_sweep_.NoteWritten(located.entry.expires_at_ms);
  if (located.entry.value_dropped) lost_values_.NoteDropped(located.entry.expires_at_ms);
  expired_count_.NoteWritten(located.entry);
  collector_.NoteWritten(located.entry);
  if (result.replaced_bytes != 0) AddDead(result.replaced, result.replaced_bytes, shard);
  hot_.NoteChange(shard, bytes_before);
  return true;
}

void EngineImpl::Publish(const RecordBatch& batch, KeyDir::Exclusive& locked) {
  uint64_t raw_bytes = 0;
  uint64_t stored_bytes = 0;
  for (size_t i = 0; i < batch.key_ids.size(); ++i) {
    const PendingRecord& record = batch.records[i];
    const base::KeyId& key_id = batch.key_ids[i];
    raw_bytes += record.header.raw_bytes;
    stored_bytes += record.header.stored_bytes;
    const bool changed =
        Upsert({.entry = EntryOf(record.header, key_id), .location = record.location}, record.key,
               PrecedenceOf(record.header), locked.shard(key_id.shard()));
    if (changed) Notify(key_id);
  }
  counts_.raw_value_bytes.fetch_add(raw_bytes, std::memory_order_relaxed);
  counts_.stored_value_bytes.fetch_add(stored_bytes, std::memory_order_relaxed);
}

absl::StatusOr<WriteResult> EngineImpl::Apply(absl::Span<const Record> records, Atomicity atomicity,
                                              absl::Time) {
  SLIP_RETURN_IF_ERROR(CheckRecords(records, atomicity, log_->payload_bytes_max()));
  return ApplyOffered(Offer(records, options_.compression, value_cache_), atomicity,
                      Intake::kApply);
}

absl::StatusOr<WriteResult> EngineImpl::Fill(absl::Span<const Record> records, absl::Time) {
  SLIP_RETURN_IF_ERROR(CheckRecords(records, Atomicity::kEach, log_->payload_bytes_max()));
  return ApplyOffered(Offer(records, options_.compression, value_cache_), Atomicity::kEach,
                      Intake::kFill);
}

absl::StatusOr<WriteResult> EngineImpl::ApplyStored(absl::Span<const RecordView> records,
                                                    Atomicity atomicity) {
  SLIP_RETURN_IF_ERROR(CheckRoom(records, atomicity, log_->payload_bytes_max()));
  RecordBatch offered;
  offered.Reserve(records.size());
  for (const RecordView& record : records) offered.AddStored(record);
  if (value_cache_.is_on() && records.size() < kBulkMutationsMin)
    SLIP_RETURN_IF_ERROR(offered.KeepStored());
  return ApplyOffered(offered, atomicity, Intake::kApply);
}

// Records that need not become visible together go a frame at a time.
absl::StatusOr<WriteResult> EngineImpl::ApplyOffered(const RecordBatch& offered,
                                                     Atomicity atomicity, Intake intake) {
  base::Hlc last_hlc = 0;
  for (const PendingRecord& record : offered.records)
    last_hlc = std::max(last_hlc, record.header.hlc);
  clock_.Observe(last_hlc);
  uint64_t part_bytes_max =
      std::min<uint64_t>(options_.frame_bytes_target, log_->payload_bytes_max());
  WriteResult result;
  for (size_t next = 0; next < offered.records.size();) {
    const bool is_whole = atomicity == Atomicity::kAll || offered.payload_bytes <= part_bytes_max;
    const RecordBatch part = is_whole ? RecordBatch() : offered.Part(next, part_bytes_max);
    const RecordBatch& batch = is_whole ? offered : part;
    const absl::StatusOr<Lsn> lsn = ApplyBatch(batch, atomicity, intake, result.applied_count);
    // Fewer deletes may fit, and those make room for the others.
    if (IsDiskFull(lsn.status()) && atomicity == Atomicity::kEach && batch.counts_as_delete() &&
        batch.records.size() > 1) {
      part_bytes_max = batch.payload_bytes / 2;
      continue;
    }
    SLIP_RETURN_IF_ERROR(lsn.status());
    next += batch.records.size();
    if (*lsn != 0) result.lsn = *lsn;
  }
  return result;
}

// Appends those records of `offered` that are to be stored, and adds their number to
// `applied_count`. 0 if there are none.
absl::StatusOr<Lsn> EngineImpl::ApplyBatch(const RecordBatch& offered, Atomicity atomicity,
                                           Intake intake, size_t& applied_count) {
  SLIP_RETURN_IF_ERROR(HelpIfLate(offered));
  SLIP_RETURN_IF_ERROR(MakeMemory(&offered));
  // Mostly memory has all that is known of the keys, and the runs need not be asked.
  for (bool asks_runs = false;; asks_runs = true) {
    // For all of them and a Commit, though some may be skipped.
    SLIP_ASSIGN_OR_RETURN(const AppendPurpose purpose,
                          MakeRoom(offered, std::min(offered.payload_bytes + kRecordHeaderBytes,
                                                     log_->payload_bytes_max())));
    Known known{.absent = std::vector<bool>(offered.key_ids.size())};
    if (asks_runs) {
      SLIP_ASSIGN_OR_RETURN(known, MakeKnown(offered.key_ids));
    }
    KeyDir::Exclusive locked(&keydir_, offered.stripes);
    if (!IsKnown(offered.key_ids, known, locked)) continue;
    RaiseSequences(offered, identity_.actor, locked);
    RecordBatch batch = Choose(offered, floor(), intake, locked);
    if (batch.records.empty()) return Lsn{0};
    if (atomicity == Atomicity::kAll && batch.records.size() > 1)
      batch.AddCommit(counts_.NextTxId());
    for (const base::KeyId& key_id : batch.key_ids) value_cache_.Prefetch(key_id);
    // A record that is stored as it came keeps the checksum of its writer.
    for (PendingRecord& record : batch.records) {
      if (record.header.crc32c == 0) SetCrc(record);
    }
    SLIP_RETURN_IF_ERROR(AdmitAll(batch, locked, hot_));
    SLIP_ASSIGN_OR_RETURN(const Lsn lsn, log_->TryAppend(absl::MakeSpan(batch.records), purpose));
    if (lsn == 0) continue;
    Publish(batch, locked);
    // Not before: who has seen the count finds none of the old values in the value cache any more.
    counts_.applies.fetch_add(1, std::memory_order_acq_rel);
    KeepApplied(offered, locked, value_cache_);
    applied_count += batch.key_ids.size();
    return lsn;
  }
}

}  // namespace slipstream::storage
