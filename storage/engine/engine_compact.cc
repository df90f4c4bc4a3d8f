// The engine's side of compaction: which record is current, how a copy replaces it, which records
// are dead, and what the manifest must remember.

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/types/span.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/engine/engine_impl.h"

namespace slipstream::storage {
namespace {

enum class ValueFate : uint8_t { kKept, kDropped };

// Returns a copy of `record`, whose entry is `entry`.
PendingRecord CopyOf(const RecordView& record, const Entry& entry, ValueFate value_fate) {
  PendingRecord copy{.header = record.header, .key = record.key, .value = record.value};
  // Its transaction is whole already; the copy stands alone.
  copy.header.tx_id = 0;
  copy.header.flags &= static_cast<uint16_t>(~kRecordFlagStreamed);
  copy.header.hlc = entry.version.hlc;
  copy.header.sequence = entry.sequence;
  if (value_fate == ValueFate::kDropped) {
    DropValue(copy.header);
    copy.value = {};
  }
  SetCrc(copy);
  return copy;
}

}  // namespace

// Looks for the entry whose record is the one at `location`, in memory and, where that does not
// have the key, in the runs; absent if the record is not current. DATA_LOSS if it is, but is not
// what its entry says.
absl::StatusOr<Held> EngineImpl::FindHolder(const base::KeyId& key_id, const RecordView& record,
                                            const Location& location) {
  Held held;
  {
    KeyDir::Exclusive locked(&keydir_, StripeOf(key_id.shard()));
    const KeyDir::Shard& shard = locked.shard(key_id.shard());
    held.located = shard.table.Find(key_id);
    held.is_hot = held.located.has_value() || shard.complete;
  }
  const RunSearch::Found searched = held.is_hot ? RunSearch::Found{} : cold_search_.Find(location);
  if (searched.verdict == RunSearch::Verdict::kDead) return held;
  if (searched.verdict == RunSearch::Verdict::kCurrent &&
      sorted_log_.generation() == cold_search_.generation()) {
    held.located = *searched.located;
    held.generation = cold_search_.generation();
  } else if (!held.is_hot) {
    const SortedLog::View view = sorted_log_.view();
    const absl::StatusOr<absl::optional<RunEntry>> found = view.runs->Find(key_id);
    if (!found.ok()) return StopOver(found.status());
    if (found->has_value()) held.located = (*found)->located;
    held.generation = view.generation;
  }
  if (!held.located.has_value() || held.located->location != location) {
    held.located.reset();
    return held;
  }
  if (!held.is_hot && collector_.Collects(held.located->entry)) {
    held.located.reset();
    held.is_collected = true;
    return held;
  }
  // One that has lost its value is in quarantine with a sound record.
  const bool is_damaged = held.located->damaged && !held.located->entry.value_dropped;
  if (is_damaged || !HasVersionOf(held.located->entry, record)) {
    return base::WithReason(
        absl::DataLossError(absl::StrFormat("segment %d offset %d: a damaged record is current",
                                            location.segment_number, location.offset)),
        base::kReasonRecordDamaged);
  }
  return held;
}

uint64_t EngineImpl::ExpiredBytes(uint64_t segment_number) {
  maintain_mutex_.AssertHeld();  // By whoever calls the compactor.
  // On a full disk, a copy that turns out to free nothing would take the last room.
  return expiry_sweep_.expired_bytes(segment_number) +
         (IsShortOfSpace() ? 0 : expiry_sweep_.doubtful_bytes(segment_number));
}

bool EngineImpl::HasLapsed(const SealedSegment& segment) {
  maintain_mutex_.AssertHeld();
  return key_indexer_.forgets_lapsed() && collector_.HasCleared(segment.link.number, segment.bound);
}

uint64_t EngineImpl::SlackBytes() {
  maintain_mutex_.AssertHeld();
  return slack_.bytes();
}

absl::StatusOr<bool> EngineImpl::MoveIfNeeded(const LocatedRecord& located, base::KeyId key_id,
                                              Compactor::Age age) {
  const RecordView& record = located.record;
  const Location& from = located.location;
  for (;;) {
    SLIP_ASSIGN_OR_RETURN(const Held held, FindHolder(key_id, record, from));
    // Most of what a victim holds is dead: no copy is made, nor room for one, before that is known.
    if (held.is_collected) {
      return MoveRemnant(record, key_id, age,
                         Known{.generation = held.generation, .absent = {true}});
    }
    // It asks the runs only if memory cannot tell.
    if (!held.located.has_value())
      return MoveRemnant(record, key_id, age, Known{.absent = {false}});
    const bool has_expired = expiry_sweep_.may_drop(held.located->entry);
    const bool drops_value =
        has_expired && !expiry_sweep_.spared().Has(record.key, held.located->entry.version.hlc);
    PendingRecord copy =
        CopyOf(record, held.located->entry, drops_value ? ValueFate::kDropped : ValueFate::kKept);
    if (copy.bytes() > log_->payload_bytes_max()) {
      return absl::FailedPreconditionError(
          absl::StrFormat("record of %d bytes, more than the %d that a segment holds now",
                          copy.bytes(), log_->payload_bytes_max()));
    }
    SLIP_RETURN_IF_ERROR(log_->EnsureRoom(copy.bytes(), AppendPurpose::kCompact));
    KeyDir::Exclusive locked(&keydir_, StripeOf(key_id.shard()));
    KeyDir::Shard& shard = locked.shard(key_id.shard());
    const absl::optional<LocatedEntry> hot = shard.table.Find(key_id);
    const bool holds = hot.has_value() ? hot->location == from
                                       : !held.is_hot && !shard.complete &&
                                             sorted_log_.generation() == held.generation;
    if (!holds) continue;
    SLIP_RETURN_IF_ERROR(hot_.Admit({record.version().actor}, shard));
    SLIP_ASSIGN_OR_RETURN(const Lsn lsn,
                          log_->TryAppend(absl::MakeSpan(&copy, 1), AppendPurpose::kCompact));
    if (lsn == 0) continue;
    const Entry moved = EntryOf(copy.header, key_id);
    if (hot.has_value()) {
      SLIP_CHECK(shard.table.Move(key_id, from,
                                  {.location = copy.location,
                                   .record_bytes = moved.record_bytes,
                                   .value_dropped = moved.value_dropped}));
    } else {
      const uint64_t bytes_before = shard.table.bytes();
      shard.table.InsertMoved({.entry = moved, .location = copy.location});
      hot_.NoteChange(shard, bytes_before);
    }
    key_indexer_.Note(key_id.shard(), record.key, StateOf(held.located->entry), StateOf(moved));
    if (drops_value) {
      value_cache_.Forget(key_id);
      lost_values_.NoteDropped(moved.expires_at_ms);
    } else if (has_expired) {
      expiry_sweep_.NoteSpared({.entry = moved, .location = copy.location});
    }
    AddDead(from, record.bytes(), shard);
    return true;
  }
}

// Counts a record of `shard` as dead.
void EngineImpl::AddDead(const Location& location, uint64_t record_bytes,
                         const KeyDir::Shard& shard) {
  segment_table_.AddDead(
      location.segment_number, record_bytes,
      shard.captured ? SegmentTable::Shard::kCaptured : SegmentTable::Shard::kNotCaptured);
}

// Takes back that a streamed record of `shard` counted as dead.
void EngineImpl::Revive(const Location& location, uint64_t record_bytes,
                        const KeyDir::Shard& shard) {
  segment_table_.Revive(
      location.segment_number, record_bytes,
      shard.captured ? SegmentTable::Shard::kCaptured : SegmentTable::Shard::kNotCaptured);
}

void EngineImpl::OnDamage(const Location& place, absl::string_view cause) {
  found_damage_.Note(place, cause, nullptr);
}

Manifest EngineImpl::GivenSoFar() {
  Manifest manifest;
  manifest.header.node_id = identity_.node_id;
  manifest.header.actor = identity_.actor;
  for (int shard = 0; shard < base::kShardCount; ++shard) {
    const uint8_t index = static_cast<uint8_t>(shard);
    KeyDir::Exclusive locked(&keydir_, StripeOf(index));
    manifest.header.last_sequences[index] = locked.shard(index).last_sequence;
  }
  manifest.header.last_hlc = clock_.last();
  manifest.header.last_tx_id = counts_.last_tx_id.load(std::memory_order_relaxed);
  return manifest;
}

// Reads the manifest, if there is one; a damaged one is left out if the rest may be served.
absl::Status EngineImpl::LoadManifest() {
  absl::StatusOr<Manifest> manifest = ReadManifest(fs_, directory_);
  if (absl::IsNotFound(manifest.status())) return absl::OkStatus();
  if (absl::IsDataLoss(manifest.status())) {
    report_.manifest_damaged = true;
    if (options_.on_damage != OnDamage::kRefuse) return absl::OkStatus();
    return base::WithReason(
        absl::DataLossError(absl::StrCat(
            manifest.status().message(),
            ": which segments were dropped is unknown. A node with peers serves the rest under a "
            "new actor; alone, restore a backup or accept that what is missing may be a loss.")),
        base::kReasonLogDamaged);
  }
  SLIP_RETURN_IF_ERROR(manifest.status());
  if (identity_.node_id != 0 && manifest->header.node_id != identity_.node_id) {
    return base::WithReason(
        absl::FailedPreconditionError(
            absl::StrFormat("%s: its manifest belongs to node %016x, this directory to node %016x",
                            directory_, manifest->header.node_id, identity_.node_id)),
        base::kReasonDirectoryForeign);
  }
  manifest_ = *std::move(manifest);
  return absl::OkStatus();
}

// Makes sure that nothing that a dropped record may have had is given again.
void EngineImpl::RaiseToManifest() {
  const ManifestHeader& given = manifest_.header;
  clock_.Observe(given.last_hlc);
  counts_.last_tx_id = std::max(counts_.last_tx_id.load(), given.last_tx_id);
  if (given.actor != identity_.actor) return;
  KeyDir::Exclusive locked(&keydir_, kAllStripes);
  for (int shard = 0; shard < base::kShardCount; ++shard) {
    uint64_t& last = locked.shard(static_cast<uint8_t>(shard)).last_sequence;
    last = std::max(last, given.last_sequences[static_cast<size_t>(shard)]);
  }
}

}  // namespace slipstream::storage
