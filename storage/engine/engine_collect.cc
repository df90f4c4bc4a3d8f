// The engine's side of collection: the floor, and what compaction does with the records of a key
// that was collected. The rules and their reasons: docs/internals/collection.md.

#include <algorithm>
#include <functional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/ceilings.h"
#include "storage/engine/engine_impl.h"
#include "storage/format/floor_file.h"

namespace slipstream::storage {
namespace {

// Of VisitCollectable, as MortalLook::cost.
constexpr size_t kSurveyedEntriesPerStep = 32 << 10;

// Returns the least record that hides all that `record` hides, if `floor` may have collected it.
absl::optional<PendingRecord> RemnantOf(const RecordView& record, const Floor& floor) {
  const RecordHeader& header = record.header;
  const bool deletes = header.type == RecordType::kDelete;
  // A streamed record may have any version.
  const base::Hlc hlc = IsStreamed(header) ? 0 : header.hlc;
  if (floor.hlc == 0 || (!deletes && !floor.Forgets(hlc, header.expires_at_ms)))
    return absl::nullopt;
  PendingRecord remnant{.header = header, .key = record.key};
  if (IsStreamed(header)) {
    // Only its Commit knows its version. If its key was collected, that is not above the floor.
    remnant = MakePending(/*deletes=*/true, record.key, "");
    remnant.header.hlc = floor.hlc;
    remnant.header.actor = header.actor;
    remnant.header.sequence = 1;
  } else if (header.hlc > floor.hlc) {
    return absl::nullopt;
  } else if (!deletes) {
    DropValue(remnant.header);
  }
  remnant.header.tx_id = 0;
  SetCrc(remnant);
  return remnant;
}

}  // namespace

bool TakesBelowFloor(const Entry& offered, const absl::optional<LocatedEntry>& held,
                     const Floor& floor, Intake intake) {
  const bool is_absent = !held.has_value() || IsCollectable(held->entry, floor);
  if (!is_absent && offered.version < held->entry.version) return false;
  if (!is_absent && held->damaged) return true;
  // A late copy: the tombstone that would refuse it may be gone.
  if (intake == Intake::kApply) return false;
  if (IsCollectable(offered, floor)) return offered.tombstone && !is_absent;
  return is_absent || offered.version > held->entry.version;
}

absl::Status EngineImpl::RaiseFloor(const Floor& wanted) {
  if (wanted.hlc > kClockCeiling) {
    return absl::InvalidArgumentError(
        absl::StrFormat("a floor at 0x%016x, beyond 0x%016x", wanted.hlc, kClockCeiling));
  }
  if (!wanted.is_valid()) return absl::InvalidArgumentError("a floor's earlier pair is none");
  absl::MutexLock lock(&maintain_mutex_);
  Floor floor = collector_.floor();
  floor.Add(wanted);
  if (floor == collector_.floor()) return absl::OkStatus();
  // No write gets a version at or below it any more, and all that have one are durable: else a
  // crash could take back a delete that a reader was told of as final.
  clock_.Observe(floor.hlc);
  Snapshot();
  SLIP_RETURN_IF_ERROR(log_->Flush(Log::Mode::kSync).status());
  SLIP_RETURN_IF_ERROR(WriteFloor(fs_, directory_, floor));
  collector_.Raise(floor);
  UpdateLateness();
  return absl::OkStatus();
}

absl::StatusOr<bool> EngineImpl::FindLostValues(absl::Time now) {
  const auto toggle = [this](const LocatedEntry& located) -> absl::Status {
    const base::KeyId& key_id = located.entry.key_id;
    // Only memory keeps a quarantine.
    SLIP_RETURN_IF_ERROR(FindEntry(key_id).status());
    KeyDir::Exclusive locked(&keydir_, StripeOf(key_id.shard()));
    KeyDirShard& table = locked.shard(key_id.shard()).table;
    if (located.damaged ? table.MarkSound(key_id, located.location)
                        : table.MarkDamaged(key_id, located.location)) {
      if (!located.damaged && observer_ != nullptr) observer_->OnQuarantine();
      Notify(key_id);
    } else if (!located.damaged) {
      lost_values_.NoteDropped(located.entry.expires_at_ms);  // The next walk looks again.
    }
    return absl::OkStatus();
  };
  const uint64_t now_ms =
      now == absl::InfiniteFuture()
          ? UINT64_MAX
          : static_cast<uint64_t>(std::max<int64_t>(absl::ToUnixMillis(now), 0));
  absl::MutexLock lock(&maintain_mutex_);
  const absl::StatusOr<bool> more =
      lost_values_.Step(now_ms, std::bind_front(&EngineImpl::VisitMortals, this), toggle);
  PublishBackground();  // The caller acts on what was found.
  return more;
}

// A MortalWalk, under maintain_mutex_.
absl::StatusOr<MortalLook> EngineImpl::VisitMortals(
    const base::KeyId& first, uint64_t until_ms,
    absl::FunctionRef<void(const LocatedEntry&)> visit) {
  const absl::StatusOr<MortalLook> look = mortal_finder_.Look(first, until_ms, visit);
  return look.ok() ? look : StopOver(look.status());
}

absl::StatusOr<absl::optional<base::KeyId>> EngineImpl::VisitCollectable(
    const Floor& floor, const base::KeyId& first, absl::FunctionRef<void(const Entry&)> visit) {
  const auto visit_collectable = [&](const LocatedEntry& located) {
    const Entry& entry = located.entry;
    if (!located.damaged && IsCollectable(entry, floor) && !collector_.Collects(entry))
      visit(entry);
  };
  MortalLook look{.next = first};
  for (size_t cost = 0; cost < kSurveyedEntriesPerStep && look.next.has_value();
       cost += look.cost) {
    absl::MutexLock lock(&maintain_mutex_);
    SLIP_ASSIGN_OR_RETURN(look,
                          VisitMortals(*look.next, floor.greatest_horizon_ms(), visit_collectable));
  }
  return look.next;
}

absl::Status EngineImpl::LoadFloor(Runs& runs) {
  const absl::StatusOr<Floor> floor = ReadFloor(fs_, directory_);
  if (floor.ok()) {
    clock_.Observe(floor->hlc);
    collector_.Raise(*floor);
  }
  if (!absl::IsDataLoss(floor.status())) return floor.status();
  if (options_.on_damage == OnDamage::kRefuse) {
    return base::WithReason(
        absl::DataLossError(absl::StrCat(
            floor.status().message(),
            ": which deleted keys were forgotten is unknown. A node with peers goes on without it; "
            "alone, accept the loss to do the same: it costs no key.")),
        base::kReasonLogDamaged);
  }
  report_.floor_damaged = true;
  // The runs may name records that are gone. The log is right without a floor.
  runs.clear();
  SLIP_RETURN_IF_ERROR(DiscardIndex());
  SLIP_RETURN_IF_ERROR(fs_->Remove(JoinPath(directory_, kFloorFileName)));
  return fs_->SyncDirectory(directory_);
}

// No entry that counts points to `record`. Copies its remnant if its key was collected and it may
// hide a record of an older segment; returns whether it did. `known` is of its key, if that is.
absl::StatusOr<bool> EngineImpl::MoveRemnant(const RecordView& record, const base::KeyId& key_id,
                                             Compactor::Age age, absl::optional<Known> known) {
  absl::optional<PendingRecord> remnant = RemnantOf(record, collector_.floor());
  if (!remnant.has_value()) return false;
  const Entry entry = EntryOf(remnant->header, key_id);
  // A streamed record hides what was written up to its Commit, which stands behind it.
  const bool stays = age != Compactor::Age::kOldest || IsStreamed(record.header);
  for (;; known.reset()) {
    if (!known.has_value()) {
      SLIP_ASSIGN_OR_RETURN(known, MakeKnown({key_id}));
    }
    {
      KeyDir::Exclusive locked(&keydir_, StripeOf(key_id.shard()));
      if (!IsKnown({key_id}, *known, locked)) continue;
      KeyDir::Shard& shard = locked.shard(key_id.shard());
      const absl::optional<LocatedEntry> hot = shard.table.Find(key_id);
      if (hot.has_value()) {
        // Its record is in the log, and hides as much, unless that is the remnant of an earlier
        // one. How much a record hides that overrides, its version does not tell.
        const bool may_be_remnant =
            collector_.Collects(hot->entry) && StateOf(hot->entry) == KeyState::kGone;
        const bool hides_as_much = !Overrides(record.header) && hot->entry.version >= entry.version;
        if (!may_be_remnant || hides_as_much) return false;
      } else {
        const KeyState before = StateOf(EntryOf(record.header, key_id));
        // A streamed record does not have the version from which its key's bound was made.
        const bool leaves_index = key_indexer_.forgets_lapsed() && !IsStreamed(record.header) &&
                                  storage::HasLapsed(before, collector_.floor());
        if (!leaves_index) key_indexer_.Note(key_id.shard(), record.key, before, KeyState::kGone);
      }
      if (!stays) return false;
      // Under the lock, so that it stands before the next write of its key.
      SLIP_ASSIGN_OR_RETURN(const Lsn lsn,
                            log_->TryAppend(absl::MakeSpan(&*remnant, 1), AppendPurpose::kCompact));
      if (lsn != 0) {
        AddDead(remnant->location, remnant->bytes(), shard);
        segment_table_.AddRemnants(remnant->location.segment_number, remnant->bytes());
        return true;
      }
    }
    SLIP_RETURN_IF_ERROR(log_->EnsureRoom(remnant->bytes(), AppendPurpose::kCompact));
  }
}

}  // namespace slipstream::storage
