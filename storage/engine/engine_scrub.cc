// The engine's side of the search for damage: what a record should be, reading one for no client's
// sake, moving the sound ones away, and listing the keys in quarantine.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "base/coding.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "storage/engine/engine_impl.h"
#include "storage/format/record.h"

namespace slipstream::storage {
namespace {

// Of one step of Recheck.
constexpr size_t kRecheckedKeysMax = 32;
constexpr size_t kRecheckedBytesMax = 1 << 20;
constexpr size_t kRecheckVisitedMax = 16 << 10;

// Returns the key in the bytes of a damaged record, if it is still that of `key_id`; else nothing.
std::string SalvageKey(absl::string_view record, const base::KeyId& key_id) {
  if (record.size() <= sizeof(RecordHeader)) return "";
  const auto key_bytes =
      base::LoadLittle<uint32_t>(record.data() + offsetof(RecordHeader, key_bytes));
  const absl::string_view key = record.substr(sizeof(RecordHeader), key_bytes);
  return base::KeyIdOf(key) == key_id ? std::string(key) : "";
}

}  // namespace

absl::StatusOr<ScrubProgress> EngineImpl::Scrub() {
  SLIP_ASSIGN_OR_RETURN(ScrubProgress progress, scrubber_->Step());
  if (progress.finding.has_value()) found_damage_.NoteSegment(progress.finding->segment_number);
  return progress;
}

// Takes a step of the evacuator; returns whether there was anything to do.
absl::StatusOr<bool> EngineImpl::StepEvacuator() {
  // The copies free no space, so they must not take the room that compaction counts on.
  if (compactor_->is_busy() || log_->is_out_of_space()) return false;
  const Lsn lsn_before = log_->appended_lsn();
  const absl::StatusOr<bool> stepped = evacuator_.Step(options_.compaction_step_bytes, *this);
  if (stepped.value_or(true) && log_->appended_lsn() != lsn_before)
    SLIP_RETURN_IF_ERROR(log_->Flush(Log::Mode::kSync).status());
  // Compaction gets its turn then, and may make room.
  if (absl::IsResourceExhausted(stepped.status())) return false;
  return stepped;
}

absl::StatusOr<absl::optional<LocatedEntry>> EngineImpl::MoveAway(const LocatedEntry& located) {
  const absl::StatusOr<CurrentRecord> current = ReadCurrent(located.entry.key_id, absl::nullopt);
  absl::Status moved = current.status();
  if (current.ok() && current->entry.has_value() && current->location == located.location)
    moved = MoveIfNeeded({current->record, current->location}, base::KeyIdOf(current->record.key),
                         Compactor::Age::kYounger)
                .status();
  SLIP_RETURN_IF_ERROR(status());
  if (absl::IsResourceExhausted(moved)) return moved;
  // A damaged record is in quarantine now. Any other that stays must not hold up compaction.
  if (!moved.ok() && !absl::IsDataLoss(moved))
    found_damage_.Note(located.location, moved.message(), nullptr);
  SLIP_ASSIGN_OR_RETURN(absl::optional<LocatedEntry> now, FindEntry(located.entry.key_id));
  if (now.has_value() && now->location != located.location) now.reset();
  return now;
}

absl::StatusOr<uint64_t> EngineImpl::Seal(uint64_t segment_number) {
  if (segment_number >= log_->append_position().segment_number) {
    if (!log_->HasPreparedEnough()) return absl::ResourceExhaustedError("only the reserve is left");
    SLIP_RETURN_IF_ERROR(log_->StartNextSegment(0));
  }
  return log_->append_position().segment_number;
}

bool EngineImpl::Agrees(const RecordView& record, const Location& location) {
  if (!IsChange(record.header)) return true;  // The end of a streamed transaction: nobody's.
  const base::KeyId key_id = base::KeyIdOf(record.key);
  absl::optional<LocatedEntry> located;
  {
    // Not KeyDir::Find: nobody uses the key, so it may leave memory as before.
    KeyDir::Exclusive locked(&keydir_, StripeOf(key_id.shard()));
    located = locked.shard(key_id.shard()).table.Find(key_id);
  }
  if (!located.has_value() || located->damaged || located->location != location) return true;
  const Entry& entry = located->entry;
  return IsRecordOf(entry, record) && record.bytes() == entry.record_bytes &&
         (entry.tombstone || record.header.value_digest == entry.value_digest);
}

absl::StatusOr<absl::optional<base::KeyId>> EngineImpl::VisitFrom(
    const base::KeyId& first, absl::FunctionRef<bool(const LocatedEntry&)> visit) {
  const base::KeyRange rest{.first = first, .last = base::RangeOf(base::KeyPrefix{}).last};
  base::KeyId last = first;
  SLIP_ASSIGN_OR_RETURN(
      const Visited visited,
      VisitSome(rest, kVisitLookEntriesMax, [visit, &last](const LocatedEntry& located) {
        last = located.entry.key_id;
        return visit(located);
      }));
  return visited.stopped ? base::Successor(last) : visited.next;
}

absl::StatusOr<bool> EngineImpl::Examine(const base::KeyId& key_id) {
  const absl::Status status = ReadCurrent(key_id, absl::nullopt, Check::kDigest).status();
  if (base::ReasonOf(status) == base::kReasonRecordDamaged) return true;
  SLIP_RETURN_IF_ERROR(status);
  return false;
}

absl::StatusOr<std::vector<QuarantinedKey>> EngineImpl::ListQuarantined(size_t count_max) {
  std::vector<LocatedEntry> damaged;
  const auto note = [&](const LocatedEntry& located) {
    if (located.damaged && !collector_.Collects(located.entry)) damaged.push_back(located);
    return damaged.size() < count_max;
  };
  for (absl::optional<base::KeyId> first = base::KeyId{};
       first.has_value() && damaged.size() < count_max;) {
    SLIP_ASSIGN_OR_RETURN(
        const Visited visited,
        VisitSome({.first = *first, .last = base::RangeOf({}).last}, kVisitLookEntriesMax, note));
    first = visited.next;
  }
  std::vector<QuarantinedKey> keys;
  for (const LocatedEntry& located : damaged) {
    const Entry& entry = located.entry;
    // The segment may be gone, or the place unreadable. The key's id has to do then.
    const absl::StatusOr<LogBytes> bytes = log_->Read(located.location, entry.record_bytes);
    keys.push_back({.key_id = entry.key_id,
                    .version = entry.version,
                    .key = bytes.ok() ? SalvageKey(bytes->view(), entry.key_id) : "",
                    .ends_at_ms = entry.tombstone ? 1 : entry.expires_at_ms});
  }
  return keys;
}

absl::StatusOr<RecheckStep> EngineImpl::Recheck(base::KeyId first, absl::Time now) {
  RecheckStep step{.next = first};
  std::vector<LocatedEntry> damaged;
  size_t bytes = 0;
  size_t visited_count = 0;
  const auto has_room = [&] {
    return damaged.size() < kRecheckedKeysMax && bytes < kRecheckedBytesMax &&
           visited_count < kRecheckVisitedMax;
  };
  const auto note = [&](const LocatedEntry& located) {
    const Entry& entry = located.entry;
    ++visited_count;
    const bool is_lost = entry.value_dropped && !IsExpired(entry.expires_at_ms, now);
    if (located.damaged && (!is_lost || collector_.Collects(entry))) {
      damaged.push_back(located);
      bytes += entry.record_bytes;
    }
    return has_room();
  };
  while (step.next.has_value() && has_room()) {
    SLIP_ASSIGN_OR_RETURN(step.next, VisitFrom(*step.next, note));
  }
  for (const LocatedEntry& located : damaged) {
    const Entry& entry = located.entry;
    if (collector_.Collects(entry)) {
      // Nobody reads its record again, and it may stay in memory until the next checkpoint.
      KeyDir::Exclusive locked(&keydir_, StripeOf(entry.key_id.shard()));
      locked.shard(entry.key_id.shard()).table.MarkSound(entry.key_id, located.location);
      continue;
    }
    // Whatever fails here leaves the key as it is, and was reported when it entered quarantine.
    const absl::StatusOr<LogBytes> read = log_->Read(located.location, entry.record_bytes);
    CurrentRecord current{.entry = entry};
    if (!read.ok() || !DecodeCurrent(entry, read->view(), Check::kDigest, current).ok() ||
        base::KeyIdOf(current.record.key) != entry.key_id)
      continue;
    KeyDir::Exclusive locked(&keydir_, StripeOf(entry.key_id.shard()));
    if (!locked.shard(entry.key_id.shard()).table.MarkSound(entry.key_id, located.location))
      continue;
    // The index of keys may have been built without it.
    key_indexer_.Note(entry.key_id.shard(), current.record.key, absl::nullopt, StateOf(entry));
    Notify(entry.key_id);
    step.restored.push_back(RecordOf(current));
  }
  return step;
}

}  // namespace slipstream::storage
