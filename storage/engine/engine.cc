#include "storage/engine.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/ceilings.h"
#include "storage/engine/engine_impl.h"
#include "storage/format/compression.h"

namespace slipstream::storage {
namespace {

// Each turn of a read but the last found that its record was replaced under it.
constexpr int kReadAttemptsMax = 100;

absl::Status RecordDamaged(const Location& location, absl::string_view problem) {
  return base::WithReason(
      absl::DataLossError(absl::StrFormat("segment %d offset %d: %s", location.segment_number,
                                          location.offset, problem)),
      base::kReasonRecordDamaged);
}

}  // namespace

absl::Status DecodeCurrent(const Entry& entry, absl::string_view bytes, Check check,
                           CurrentRecord& current) {
  SLIP_ASSIGN_OR_RETURN(current.record, DecodeRecord(bytes));
  const RecordView& record = current.record;
  if (record.bytes() != bytes.size() || !IsRecordOf(entry, record)) {
    return absl::DataLossError(absl::StrFormat("another record stands here, of version %s",
                                               base::ToString(record.version())));
  }
  if (record.header.codec != Codec::kNone) {
    SLIP_ASSIGN_OR_RETURN(current.raw, DecompressValue(record.header, record.value));
  }
  if (check == Check::kChecksum || entry.tombstone) return absl::OkStatus();
  // Of a value that was decompressed, the digest that the record tells has been compared.
  const base::ValueDigest digest =
      entry.value_dropped ? record.header.value_digest : base::DigestOfValue(current.value());
  if (digest == entry.value_digest) return absl::OkStatus();
  return absl::DataLossError("the value is another than its digest tells");
}

absl::StatusOr<ReadResult> EngineImpl::Get(absl::string_view key, absl::Time now) {
  SLIP_RETURN_IF_ERROR(CheckKeySize(key, kKeyBytesCeiling));
  const base::KeyId key_id = base::KeyIdOf(key);
  if (absl::optional<ReadResult> kept = FindKept(key_id, key, now)) return *std::move(kept);
  const ValueCache::Lease lease = value_cache_.LeaseFor(key_id);
  SLIP_ASSIGN_OR_RETURN(const CurrentRecord current, ReadCurrent(key_id, now));
  return Reveal(key_id, lease, key, current, now);
}

// Returns what a reader of `key` at `now` sees of its current record, which he looked for since he
// took `lease`, and keeps the value.
ReadResult EngineImpl::Reveal(const base::KeyId& key_id, ValueCache::Lease lease,
                              absl::string_view key, const CurrentRecord& current, absl::Time now) {
  ReadResult result{.lsn = current.lsn};
  if (!current.entry.has_value()) return result;
  result.version = current.entry->version;
  if (current.entry->value_dropped) result.expires_at_ms = current.entry->expires_at_ms;
  if (IsHidden(*current.entry, now)) return result;
  if (current.record.key != key) return ReadResult{};  // Another key with the same key_id.
  result.found = true;
  result.expires_at_ms = current.entry->expires_at_ms;
  result.value = std::string(current.value());
  value_cache_.Insert(key_id, lease, key,
                      {.version = result.version,
                       .expires_at_ms = result.expires_at_ms,
                       .location = current.location},
                      result.value);
  return result;
}

// Returns what a reader of `key` at `now` sees of its value if the value cache has it.
absl::optional<ReadResult> EngineImpl::FindKept(const base::KeyId& key_id, absl::string_view key,
                                                absl::Time now) {
  absl::optional<ValueCache::Found> kept = value_cache_.Find(key_id, key);
  if (!kept.has_value()) return absl::nullopt;
  const ValueCache::Origin& origin = kept->origin;
  if (collector_.Collects({.version = origin.version, .expires_at_ms = origin.expires_at_ms})) {
    return ReadResult{};
  }
  ReadResult result{.version = origin.version, .lsn = LsnToAwait(origin.location)};
  if (IsExpired(origin.expires_at_ms, now)) return result;
  result.found = true;
  result.value = std::move(kept->value);
  result.expires_at_ms = origin.expires_at_ms;
  return result;
}

absl::optional<ReadResult> EngineImpl::GetInMemory(absl::string_view key, absl::Time now) {
  if (!CheckKeySize(key, kKeyBytesCeiling).ok()) return absl::nullopt;
  const base::KeyId key_id = base::KeyIdOf(key);
  if (absl::optional<ReadResult> kept = FindKept(key_id, key, now)) return kept;
  const KeyDir::Lookup lookup = keydir_.Find(key_id);
  if (!lookup.located.has_value()) {
    return lookup.complete ? absl::make_optional<ReadResult>() : absl::nullopt;
  }
  const Entry& entry = lookup.located->entry;
  if (collector_.Collects(entry)) return ReadResult{};
  if (lookup.located->damaged || !IsHidden(entry, now)) return absl::nullopt;
  return ReadResult{.version = entry.version,
                    .expires_at_ms = entry.value_dropped ? entry.expires_at_ms : 0,
                    .lsn = LsnToAwait(lookup.located->location)};
}

absl::StatusOr<Lsn> EngineImpl::Flush(FlushMode mode) {
  return log_->Flush(mode == FlushMode::kSync ? Log::Mode::kSync : Log::Mode::kWrite);
}

uint64_t EngineImpl::run_read_count() const {
  return counts_.run_reads.load(std::memory_order_relaxed);
}

absl::StatusOr<Record> EngineImpl::GetRecord(const base::KeyId& key_id, Lsn* lsn) {
  SLIP_ASSIGN_OR_RETURN(const CurrentRecord current, ReadCurrent(key_id, absl::nullopt));
  if (!current.entry.has_value()) {
    return absl::NotFoundError(
        absl::StrCat("no record of key_id ", absl::BytesToHexString(key_id.view())));
  }
  if (lsn != nullptr) *lsn = current.lsn;
  return RecordOf(current);
}

Record RecordOf(const CurrentRecord& current) {
  const Entry& entry = *current.entry;
  return {
      .key = std::string(current.record.key),
      .value = std::string(current.value()),
      .version = entry.version,
      .sequence = entry.sequence,
      .expires_at_ms = entry.expires_at_ms,
      .tombstone = entry.tombstone,
      .dropped_digest =
          entry.value_dropped ? absl::make_optional(entry.value_digest) : absl::nullopt,
  };
}

// Reads the current record of `key_id`, unless it has nothing for who reads at `reader_now`.
absl::StatusOr<CurrentRecord> EngineImpl::ReadCurrent(const base::KeyId& key_id,
                                                      absl::optional<absl::Time> reader_now,
                                                      Check check) {
  absl::optional<Location> missing;
  for (int attempt = 0; attempt < kReadAttemptsMax; ++attempt) {
    CurrentRecord current;
    SLIP_ASSIGN_OR_RETURN(const absl::optional<LocatedEntry> located, FindEntry(key_id));
    if (!located.has_value()) return current;
    const bool has_expired =
        reader_now.has_value() && IsExpired(located->entry.expires_at_ms, *reader_now);
    if (located->damaged && !has_expired) {
      return RecordDamaged(located->location,
                           located->entry.value_dropped
                               ? "the value was dropped before its time, while a clock was ahead"
                               : "the record was found damaged by an earlier read");
    }
    current.entry = located->entry;
    current.location = located->location;
    current.lsn = LsnToAwait(located->location);
    if (reader_now.has_value() && IsHidden(located->entry, *reader_now)) return current;
    absl::StatusOr<LogBytes> bytes = log_->Read(located->location, located->entry.record_bytes);
    absl::Status status = bytes.status();
    // Compaction has moved the record and dropped its segment meanwhile; if its entry says the same
    // again, the segment is missing.
    if (absl::IsNotFound(status) && missing != located->location) {
      missing = located->location;
      continue;
    }
    // A lost sector, or a file that ends too early, is damage; a device that fails is not.
    const bool is_damage =
        absl::IsDataLoss(status) || absl::IsOutOfRange(status) || absl::IsNotFound(status);
    if (absl::IsUnavailable(status)) found_damage_.NoteUnread(key_id);
    if (!status.ok() && !is_damage) return status;
    if (status.ok()) {
      current.bytes = *std::move(bytes);
      status = DecodeCurrent(located->entry, current.bytes->view(), check, current);
    }
    if (status.ok()) return current;
    if (!Quarantine(*located)) continue;
    const absl::Status damaged = RecordDamaged(located->location, status.message());
    // The search for damage, which alone wants the digest, tells itself what it has examined.
    if (check == Check::kChecksum) {
      found_damage_.Note(located->location, damaged.message(), &key_id);
    }
    return damaged;
  }
  return absl::UnavailableError(
      absl::StrFormat("the record was replaced during each of %d reads", kReadAttemptsMax));
}

// Takes the entry out of sight if it is still the key's current one; returns whether it was.
bool EngineImpl::Quarantine(const LocatedEntry& located) {
  const base::KeyId& key_id = located.entry.key_id;
  KeyDir::Exclusive locked(&keydir_, StripeOf(key_id.shard()));
  if (!locked.shard(key_id.shard()).table.MarkDamaged(key_id, located.location)) return false;
  value_cache_.Forget(key_id);
  if (observer_ != nullptr) observer_->OnQuarantine();
  Notify(key_id);
  return true;
}

void EngineImpl::Notify(const base::KeyId& key_id) {
  if (observer_ != nullptr) observer_->OnChange(key_id);
}

EngineStats EngineImpl::stats() const {
  const KeyDirStats keydir = keydir_.stats();
  const ValueCacheStats value_cache = value_cache_.stats();
  const LogStats log = log_->stats();
  const std::shared_ptr<const RunSet> runs = sorted_log_.view().runs;
  absl::MutexLock lock(&last_background_.mutex);
  BackgroundStats& background = last_background_.stats;
  bool may_have_mortals = true;
  // A step may be waiting for the disk. Then the count from before it stands.
  if (maintain_mutex_.TryLock()) {
    background = CountBackground();
    may_have_mortals = collector_.may_have_mortals();
    maintain_mutex_.Unlock();
  }
  const CompactionStats& compaction = background.compaction;
  const ScrubStats scrub = scrubber_->stats();
  const uint64_t run_memory_bytes = runs->memory_bytes();
  return {
      .live_key_count = keydir.live_count,
      .tombstone_count = keydir.tombstone_count,
      .damaged_key_count = keydir.damaged_count,
      .complete = keydir.complete,
      .dirty_count = keydir.dirty_count,
      .run_count = runs->runs().size(),
      .run_entry_count = runs->entry_count(),
      .run_bytes = runs->file_bytes(),
      .evicted_count = hot_.evicted_count(),
      .checkpoint_count = background.checkpoint_count,
      .replay_bytes = background.replay_bytes,
      .checkpoint_debt_bytes = background.checkpoint_debt_bytes,
      .memory_bytes = keydir.bytes + value_cache.bytes + run_memory_bytes +
                      background.checkpoint_memory_bytes + background.key_index_memory_bytes +
                      (observer_ == nullptr ? 0 : observer_->memory_bytes()),
      .run_memory_bytes = run_memory_bytes,
      .checkpoint_memory_bytes = background.checkpoint_memory_bytes,
      .segment_count = log.segment_count,
      .log_bytes = log.log_bytes,
      .keydir_bytes = keydir.bytes,
      .value_cache_bytes = value_cache.bytes,
      .value_cache_hit_count = value_cache.hit_count,
      .value_cache_miss_count = value_cache.miss_count,
      .flush_count = log.frame_count,
      .sync_count = log.sync_count,
      .io_path = log.io_path.value_or(io_path_),
      .read_many = fs_->DescribeReadMany(),
      .log_writes = log.io_path.value_or(io_path_).direct ? fs_->DescribeWriteQueues()
                                                          : "one at a time, through the page cache",
      .raw_value_bytes = counts_.raw_value_bytes.load(std::memory_order_relaxed),
      .stored_value_bytes = counts_.stored_value_bytes.load(std::memory_order_relaxed),
      .dead_bytes = compaction.dead_bytes,
      .expired_bytes = compaction.expired_bytes,
      .compaction_debt_bytes = compaction.debt_bytes,
      .compacted_segment_count = compaction.compacted_segment_count,
      .failed_segment_count = compaction.failed_segment_count,
      .appended_bytes = log.appended_bytes,
      .copied_bytes = log.copied_bytes,
      .scrubbed_bytes = scrub.scrubbed_bytes,
      .scrub_pass_count = scrub.pass_count,
      .scrub_damaged_count = scrub.damaged_count,
      .scrub_damaged_key_count = scrub.damaged_key_count,
      .key_index_share = key_indexer_.built_share(),
      .key_index_bytes = key_indexer_.file_bytes(),
      .key_index_memory_bytes = background.key_index_memory_bytes,
      .swept_floor = background.swept_floor,
      .remnant_bytes = compaction.remnant_bytes,
      .may_have_mortals = may_have_mortals,
      .lost_values = background.lost_values,
      .reserved_bytes = help_.put_limit.reserved_bytes(),
  };
}

void EngineImpl::AllowDroppingExpired(absl::Time until) {
  expiry_sweep_.AllowDropping(
      static_cast<uint64_t>(std::max<int64_t>(absl::ToUnixMillis(until), 0)));
}

void EngineImpl::SpareExpired(const ListRange& range, base::Hlc after) {
  expiry_sweep_.spared().Set(range, after);
}

}  // namespace slipstream::storage
