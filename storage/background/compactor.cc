#include "storage/background/compactor.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/format/frame.h"
#include "storage/format/replace_file.h"
#include "storage/format/segment.h"

namespace slipstream::storage {
namespace {

// The entries of so many records come from memory side by side.
constexpr size_t kLookedAheadMax = 32;
// Bytes that a step reads for each that it may copy: most of what it reads is dead.
constexpr uint64_t kScannedPerCopied = 4;
// On a full disk expired bytes count only if there are more than this share of them: how many they
// are is an estimate, and the copies have to fit into the reserve.
constexpr double kSurelyExpiredShare = 0.5;
// A segment that is made for one copy is longer by this part.
constexpr uint64_t kMarginDivisor = 64;
// At rest it goes on to this part of it.
constexpr double kRestPart = 0.5;
// While more than this share of the log is remnants, the oldest segment is next.
constexpr double kRemnantShareMax = 0.1;
// A segment of which this share can be freed gains nothing by waiting within the slack.
constexpr double kRipeShare = 0.98;

// `all` are the full segments, in order.
Compactor::Age AgeOf(const SealedSegment& segment, const std::vector<SealedSegment>& all) {
  const bool is_oldest = all.empty() || segment.link.number == all.front().link.number;
  return is_oldest ? Compactor::Age::kOldest : Compactor::Age::kYounger;
}

// Returns whether a file is damaged, ends too early or is gone; a device that fails is none of it.
bool IsSpoiled(const absl::Status& status) {
  return absl::IsDataLoss(status) || absl::IsOutOfRange(status) || absl::IsNotFound(status);
}

// Returns whether `status` tells of damage that is not in quarantine already.
bool IsNewDamage(const absl::Status& status) {
  return IsSpoiled(status) && base::ReasonOf(status) != base::kReasonRecordDamaged;
}

bool CannotBeCompacted(const absl::Status& status) {
  return IsSpoiled(status) || absl::IsFailedPrecondition(status);
}

}  // namespace

// What a sealed segment's file is used for.
struct Compactor::Usage {
  uint64_t bytes = 0;
  uint64_t live_bytes = 0;     // Of current records.
  uint64_t expired_bytes = 0;  // Of those.
  uint64_t remnant_bytes = 0;  // That would have to be copied too.
  // Its copies may take less space: not all in it is a copy, and needed.
  bool may_shrink = false;

  // What copying the rest would free.
  uint64_t reclaimable_bytes() const { return unneeded_bytes() + expired_bytes; }
  uint64_t unneeded_bytes() const { return bytes - live_bytes - remnant_bytes; }
  double reclaimable_share() const { return ShareOf(reclaimable_bytes()); }
  // The same on a full disk.
  uint64_t surely_reclaimable_bytes() const {
    return ShareOf(expired_bytes) > kSurelyExpiredShare ? reclaimable_bytes() : unneeded_bytes();
  }
  double ShareOf(uint64_t part) const {
    return static_cast<double>(part) / static_cast<double>(bytes);
  }
};

Compactor::Compactor(FileSystem* fs, absl::string_view directory, const CompactorOptions& options,
                     Log* log, SegmentTable* table, KeyDir* keydir, ColdSearch* search,
                     Evacuator* evacuator, Records* records, std::vector<SegmentGap> gaps)
    : fs_(fs),
      directory_(directory),
      options_(options),
      log_(log),
      table_(table),
      keydir_(keydir),
      search_(search),
      evacuator_(evacuator),
      records_(records),
      last_inherited_number_(log->append_position().segment_number),
      gaps_(std::move(gaps)) {}

uint64_t Compactor::LiveBytes(const SealedSegment& segment) const {
  return segment.record_bytes - std::min(segment.record_bytes, table_->dead(segment.link.number));
}

uint64_t Compactor::RemnantBytes(const SealedSegment& segment) const {
  return std::min(segment.record_bytes - LiveBytes(segment), table_->remnants(segment.link.number));
}

Compactor::Usage Compactor::UsageOf(const SealedSegment& segment, Age age) const {
  const uint64_t live_bytes = LiveBytes(segment);
  const uint64_t expired_bytes = std::min(live_bytes, records_->ExpiredBytes(segment.link.number));
  // Writers may kill more between the two looks.
  const uint64_t remnant_bytes =
      age == Age::kOldest ? 0 : std::min(RemnantBytes(segment), segment.record_bytes - live_bytes);
  return {.bytes = segment.bytes,
          .live_bytes = live_bytes,
          .expired_bytes = expired_bytes,
          .remnant_bytes = remnant_bytes,
          .may_shrink = segment.holds_writes || live_bytes + remnant_bytes < segment.record_bytes ||
                        expired_bytes != 0};
}

absl::StatusOr<bool> Compactor::Step(Effort effort) {
  absl::MutexLock lock(&mutex_);
  SLIP_RETURN_IF_ERROR(log_->status());
  SLIP_RETURN_IF_ERROR(MakeSpare());
  if (!victim_.has_value()) {
    absl::optional<SealedSegment> picked = Pick(effort, Remnants::kAtWorst);
    // Without the reserve no younger segment is sure to fit, and nothing else would bring it back.
    const bool has_lost_reserve = log_->is_out_of_space() && log_->room().prepared_bytes == 0;
    if (!picked.has_value() && has_lost_reserve) picked = Pick(effort, Remnants::kAsCounted);
    if (!picked.has_value() && (effort == Effort::kForDeletes || has_lost_reserve))
      return StartAnew();
    if (!picked.has_value()) return false;
    Take(*picked);
  }
  absl::StatusOr<bool> copied = Advance();
  // A device that cannot read one page must not keep all others from being compacted.
  const bool unreadable =
      (absl::IsUnavailable(copied.status()) || absl::IsPermissionDenied(copied.status())) &&
      log_->status().ok();
  if (IsNewDamage(copied.status())) {
    records_->OnDamage({.segment_number = static_cast<uint32_t>(victim_->segment().link.number),
                        .offset = static_cast<uint32_t>(victim_->next_offset())},
                       copied.status().message());
  }
  if (CannotBeCompacted(copied.status()) || unreadable) {
    // Damage of what nobody can ask for any more is no reason to keep it.
    if (!is_emptied_ && MayBeNeeded(victim_->segment(), victim_age_)) {
      GiveUp();
      return true;
    }
    copied = true;
  }
  // It has more remnants than there was room for. Another segment may fit.
  if (absl::IsResourceExhausted(copied.status()) && records_->HasFloor()) Release();
  SLIP_RETURN_IF_ERROR(copied.status());
  if (*copied) SLIP_RETURN_IF_ERROR(Drop());
  return true;
}

// Returns the segment to be compacted next, if there is any.
absl::optional<SealedSegment> Compactor::Pick(Effort effort, Remnants remnants) const {
  Usage total;
  absl::optional<SealedSegment> worst;
  double worst_share = 0;
  const bool is_full = effort == Effort::kForDeletes || log_->is_out_of_space();
  const LogRoom room = log_->room();
  const uint64_t room_bytes = room.rest_bytes + room.prepared_bytes;
  const std::vector<SealedSegment> all = log_->SealedSegments();
  if (IsOldestInTheWay(all, effort)) return all[0];
  if (!all.empty() && HasLapsed(all[0], Age::kOldest) && !IsUntouchable(all[0], Age::kOldest))
    return all[0];
  uint64_t remnant_bytes = 0;  // The oldest one's too.
  for (const SealedSegment& segment : all) {
    const Age age = AgeOf(segment, all);
    if (IsUntouchable(segment, age)) continue;
    const Usage usage = UsageOf(segment, age);
    remnant_bytes += RemnantBytes(segment);
    total.remnant_bytes += usage.remnant_bytes;
    total.bytes += usage.bytes;
    total.live_bytes += usage.live_bytes;
    total.expired_bytes += usage.expired_bytes;
    const double share =
        usage.ShareOf(is_full ? usage.surely_reclaimable_bytes() : usage.reclaimable_bytes());
    if (!usage.may_shrink || share <= worst_share) continue;
    if (is_full && !Frees(segment, age, usage, room_bytes, remnants)) continue;
    worst_share = share;
    worst = segment;
  }
  if (!is_full && total.reclaimable_bytes() + total.remnant_bytes < records_->SlackBytes()) {
    return worst_share >= std::max(kRipeShare, options_.dead_share) ? worst : absl::nullopt;
  }
  // Remnants leave only from the oldest segment. To get there may free nothing for a while.
  const bool has_many_remnants =
      remnant_bytes != 0 && total.ShareOf(remnant_bytes) > kRemnantShareMax;
  if (has_many_remnants && worst_share != 1 && !IsUntouchable(all[0], Age::kOldest)) {
    if (!is_full) return all[0];
    if (!worst.has_value() && FitsAndIsUnlinked(all[0], UsageOf(all[0], Age::kOldest), room_bytes))
      return all[0];
  }
  if (!worst.has_value() || worst_share == 1 || is_full) return worst;
  // Waiting until the sum is due lets the worst get worse, and copying it cheaper.
  const double allowed = options_.dead_share * (effort == Effort::kAtRest ? kRestPart : 1);
  const bool is_due = total.reclaimable_share() > allowed;
  return is_due && worst_share > allowed ? worst : absl::nullopt;
}

// Whether the oldest segment is next for the sake of a damaged one, which can only leave as the
// oldest: what cannot be read of it may hide a record of an older one.
bool Compactor::IsOldestInTheWay(const std::vector<SealedSegment>& all, Effort effort) const {
  const auto is_emptied = [this](const SealedSegment& each) {
    mutex_.AssertHeld();
    return HasFailed(each) && evacuator_->IsEmptied(each.link.number);
  };
  if (all.empty() || IsUntouchable(all[0], Age::kOldest)) return false;
  return is_emptied(all[0]) || (effort == Effort::kAtRest && !log_->is_out_of_space() &&
                                std::any_of(all.begin(), all.end(), is_emptied));
}

bool Compactor::HasFailed(const SealedSegment& segment) const {
  return segment.damaged || failed_.contains(segment.link.number);
}

// Returns whether `segment` may hold a record that must not be lost unread.
bool Compactor::MayBeNeeded(const SealedSegment& segment, Age age) const {
  if (LiveBytes(segment) != 0 || segment.holds_commits) return true;
  if (!records_->HasFloor()) return false;
  // Which dead records leave remnants is not known for sure. In the oldest segment, only streamed
  // ones do, and their Commit is there for as long as they are.
  if (age != Age::kOldest) return true;
  std::vector<SealedSegment> all = log_->SealedSegments();
  if (const absl::optional<SealedSegment> open = log_->OpenSegment()) all.push_back(*open);
  return std::any_of(all.begin(), all.end(), [](const auto& each) { return each.holds_commits; });
}

// Returns whether the floor has passed every record of `segment`, and none of them leaves a
// remnant.
bool Compactor::HasLapsed(const SealedSegment& segment, Age age) const {
  return age == Age::kOldest && segment.link.number > last_inherited_number_ &&
         !segment.holds_commits && records_->HasLapsed(segment);
}

// Returns whether `segment` can be dropped on the word of its account alone. Only this life's
// account knows the collected keys, of which the index of keys hears when their records are read.
bool Compactor::MayGoUnread(const SealedSegment& segment, Age age) const {
  const uint64_t number = segment.link.number;
  return number > last_inherited_number_ && table_->dead(number) == segment.record_bytes &&
         table_->remnants(number) == 0 && !MayBeNeeded(segment, age);
}

// Returns whether nothing can be done about what is dead in `segment`, or will not be.
bool Compactor::IsUntouchable(const SealedSegment& segment, Age age) const {
  if (records_->IsPinned(segment.link.number)) return true;
  if (!HasFailed(segment) || (!segment.damaged && !MayBeNeeded(segment, age))) return false;
  return age != Age::kOldest || !evacuator_->IsEmptied(segment.link.number);
}

// Returns what the copies of a segment's current records take, about: each frame of them ends with
// a page that is not full.
uint64_t Compactor::CopyBytes(const Usage& usage) const {
  const uint64_t bytes = usage.bytes - usage.surely_reclaimable_bytes();
  return bytes + std::min(bytes / 8, bytes / options_.frame_bytes_target * (kPageBytes / 2)) +
         kPageBytes;
}

// Returns whether `segment` takes more space than copies of what is current in it, which find room
// in `room_bytes`: on a full disk a copy that ends halfway would be in its own way.
bool Compactor::Frees(const SealedSegment& segment, Age age, const Usage& usage,
                      uint64_t room_bytes, Remnants remnants) const {
  if (!MayBeNeeded(segment, age)) return true;
  const bool may_leave_remnants = records_->HasFloor() && age != Age::kOldest;
  if (remnants == Remnants::kAtWorst && may_leave_remnants && segment.record_bytes > room_bytes)
    return false;
  return CopyBytes(usage) + kPageBytes <= usage.bytes &&
         FitsAndIsUnlinked(segment, usage, room_bytes);
}

bool Compactor::FitsAndIsUnlinked(const SealedSegment& segment, const Usage& usage,
                                  uint64_t room_bytes) const {
  if (CopyBytes(usage) > room_bytes) return false;
  // What a snapshot has linked keeps its space.
  const std::shared_ptr<const File> file = log_->FindFile(segment.link.number);
  const absl::StatusOr<uint64_t> link_count =
      file == nullptr ? absl::StatusOr<uint64_t>(0) : file->LinkCount();
  return link_count.ok() && *link_count == 1;
}

// Where no full segment can be freed: makes the one that is appended to a full one, if that is sure
// to free space, as it is of one that took deletes one by one. If no segment is left to copy to, it
// goes on in one that is as short as the cheapest copy. Returns whether there was anything to do.
absl::StatusOr<bool> Compactor::StartAnew() {
  const uint64_t prepared_bytes = log_->room().prepared_bytes;
  const std::vector<SealedSegment> all = log_->SealedSegments();
  std::vector<SealedSegment> segments;
  if (prepared_bytes == 0) segments = all;
  if (const absl::optional<SealedSegment> open = log_->OpenSegment()) segments.push_back(*open);
  constexpr uint64_t kNone = std::numeric_limits<uint64_t>::max();
  const uint64_t room_bytes = prepared_bytes == 0 ? kNone : prepared_bytes - kPageBytes;
  uint64_t copy_bytes = kNone;
  for (const SealedSegment& segment : segments) {
    const Age age = AgeOf(segment, all);
    const Usage usage = UsageOf(segment, age);
    const bool frees = !IsUntouchable(segment, age) && usage.may_shrink &&
                       Frees(segment, age, usage, room_bytes, Remnants::kAtWorst);
    if (frees) copy_bytes = std::min(copy_bytes, CopyBytes(usage));
  }
  if (copy_bytes == kNone) return false;
  // It is an estimate, and a copy that lacks a page frees nothing.
  SLIP_RETURN_IF_ERROR(log_->StartNextSegment(copy_bytes + copy_bytes / kMarginDivisor));
  return true;
}

void Compactor::Take(const SealedSegment& segment) {
  const std::shared_ptr<const File> file = log_->FindFile(segment.link.number);
  victim_.emplace(file, segment);
  victim_age_ = AgeOf(segment, log_->SealedSegments());
  is_emptied_ = victim_age_ == Age::kOldest && evacuator_->IsEmptied(segment.link.number);
  is_lapsed_ = false;
  seen_bytes_ = 0;
  stage_ = Stage::kCopy;
  noted_end_ = std::numeric_limits<uint64_t>::max();
  if (!search_->IsNeeded()) return;
  scout_.emplace(file, segment);
  stage_ = Stage::kNote;
}

// Takes a step of the stage; returns whether all was copied.
absl::StatusOr<bool> Compactor::Advance() {
  is_lapsed_ = is_lapsed_ || HasLapsed(victim_->segment(), victim_age_);
  if (is_lapsed_ || MayGoUnread(victim_->segment(), victim_age_)) return true;
  switch (stage_) {
    case Stage::kNote:
      NoteSome();
      return false;
    case Stage::kSearch: {
      const absl::StatusOr<bool> more = search_->Step(kScannedPerCopied * options_.step_bytes);
      if (!more.ok()) return records_->OnRunFailed(more.status());
      if (!*more) stage_ = Stage::kCopy;
      return false;
    }
    case Stage::kCopy:
      break;
  }
  return CopySome();
}

// Notes the records of the next few frames.
void Compactor::NoteSome() {
  const uint64_t scanned_max = scout_->scanned_bytes() + kScannedPerCopied * options_.step_bytes;
  while (scout_->scanned_bytes() <= scanned_max) {
    const absl::StatusOr<const LocatedRecord*> located = scout_->Current();
    // An error is judged when copying comes to it.
    const bool at_end = !located.ok() || *located == nullptr;
    if (!at_end && !IsChange((*located)->record.header)) {
      scout_->Advance();
      continue;
    }
    if (at_end || !search_->Note((*located)->record, (*located)->location)) {
      noted_end_ = at_end ? std::numeric_limits<uint64_t>::max() : (*located)->location.offset;
      stage_ = Stage::kSearch;
      return;
    }
    scout_->Advance();
  }
}

// Copies what is current of the next few frames; returns whether the end was reached.
absl::StatusOr<bool> Compactor::CopySome() {
  SegmentReader& reader = *victim_;
  const uint64_t scanned_max = reader.scanned_bytes() + kScannedPerCopied * options_.step_bytes;
  uint64_t copied_bytes = 0;
  std::vector<base::KeyId> ahead;  // Of the next records of the frame, from the last to the next.
  while (copied_bytes < options_.step_bytes) {
    const absl::StatusOr<const LocatedRecord*> current = reader.Current();
    if (is_emptied_ && IsSpoiled(current.status())) {
      reader.PassOver();
      if (reader.scanned_bytes() > scanned_max) return false;
      continue;
    }
    SLIP_ASSIGN_OR_RETURN(const LocatedRecord* const located, current);
    if (located == nullptr) return true;
    if (reader.scanned_bytes() > scanned_max) return false;
    if (located->location.offset >= noted_end_) {
      search_->Forget();
      stage_ = Stage::kNote;
      return false;
    }
    if (ahead.empty()) {
      for (const LocatedRecord& each : reader.rest().subspan(0, kLookedAheadMax))
        ahead.push_back(base::KeyIdOf(each.record.key));
      keydir_->Prefetch(ahead);
      std::reverse(ahead.begin(), ahead.end());
    }
    SLIP_ASSIGN_OR_RETURN(const bool moved, Move(*located, ahead.back()));
    ahead.pop_back();
    if (moved) copied_bytes += located->record.bytes();
    if (IsChange(located->record.header)) seen_bytes_ += located->record.bytes();
    reader.Advance();
  }
  return false;
}

absl::StatusOr<bool> Compactor::Move(const LocatedRecord& located, const base::KeyId& key_id) {
  const RecordHeader& header = located.record.header;
  if (IsChange(header)) return records_->MoveIfNeeded(located, key_id, victim_age_);
  if (!IsStreamCommit(header)) return false;
  SLIP_RETURN_IF_ERROR(records_->MoveCommit(located.record, located.location));
  return true;
}

// Drops the segment, all of which was copied or is dead. The manifest decides: before it is written
// the segment is whole, afterwards its file is a leftover.
absl::Status Compactor::Drop() {
  const SealedSegment segment = victim_->segment();
  // Before the sync: what it says was given is durable then, so no dot is skipped after a crash.
  Manifest manifest = records_->GivenSoFar();
  // The copies, and whatever replaced the records that were not copied.
  SLIP_ASSIGN_OR_RETURN(manifest.header.durable_lsn, log_->Flush(Log::Mode::kSync));
  // What a blind write to a cold key killed may not be counted as dead yet. But who has seen all
  // records, has seen the current ones.
  if (!is_emptied_ && !is_lapsed_ && LiveBytes(segment) != 0 &&
      seen_bytes_ != segment.record_bytes) {
    GiveUp();
    return absl::OkStatus();
  }
  manifest.gaps = gaps_;
  SLIP_RETURN_IF_ERROR(manifest.Drop(segment.link, segment.previous));
  SLIP_RETURN_IF_ERROR(records_->PrepareDrop(segment));
  SLIP_RETURN_IF_ERROR(Decide(manifest));
  gaps_ = std::move(manifest.gaps);
  Release();
  if (failed_.erase(segment.link.number) != 0) --failed_segment_count_;
  const absl::Status dropped = log_->DropSegment(segment.link.number);
  table_->Forget(segment.link.number);
  evacuator_->Forget(segment.link.number);
  ++compacted_segment_count_;
  return dropped;
}

// Writes the manifest, on a full disk in the place of the spare.
absl::Status Compactor::Decide(const Manifest& manifest) {
  has_spare_ = false;  // It may go, or become too small.
  absl::Status status = ReplaceWithSpare(fs_, JoinPath(directory_, kManifestFileName),
                                         EncodeManifest(manifest).size(),
                                         [&] { return WriteManifest(fs_, directory_, manifest); });
  // Which of the two manifests a crash would leave may be unknown now. Either is right, as long as
  // nothing is appended to the segment and its file stays.
  if (status.ok() || absl::IsResourceExhausted(status)) return status;
  return log_->Fail(status);
}

absl::Status Compactor::MakeSpare() {
  if (has_spare_ || log_->is_out_of_space()) return absl::OkStatus();
  const absl::Status status = KeepSpare(fs_, JoinPath(directory_, kManifestFileName),
                                        EncodeManifest({.gaps = gaps_}).size());
  if (absl::IsResourceExhausted(status)) return absl::OkStatus();
  has_spare_ = status.ok();
  return status;
}

// Leaves the segment to the evacuator; what was copied of it stays in use.
void Compactor::GiveUp() {
  evacuator_->Want(victim_->segment().link.number);
  if (failed_.insert(victim_->segment().link.number).second) ++failed_segment_count_;
  Release();
}

void Compactor::Release() {
  victim_.reset();
  scout_.reset();
  search_->Forget();
}

bool Compactor::is_busy() const {
  absl::MutexLock lock(&mutex_);
  return victim_.has_value();
}

std::vector<SegmentGap> Compactor::gaps() const {
  absl::MutexLock lock(&mutex_);
  return gaps_;
}

CompactionStats Compactor::stats() const {
  CompactionStats stats{
      .compacted_segment_count = compacted_segment_count_.load(std::memory_order_relaxed),
      .failed_segment_count = failed_segment_count_.load(std::memory_order_relaxed)};
  double owed_bytes = -static_cast<double>(records_->SlackBytes());
  const std::vector<SealedSegment> all = log_->SealedSegments();
  for (const SealedSegment& segment : all) {
    const Usage usage = UsageOf(segment, AgeOf(segment, all));
    stats.remnant_bytes += RemnantBytes(segment);
    stats.dead_bytes += usage.bytes - usage.live_bytes;
    stats.expired_bytes += usage.expired_bytes;
    if (records_->IsPinned(segment.link.number)) continue;
    owed_bytes += static_cast<double>(usage.reclaimable_bytes()) -
                  options_.dead_share * static_cast<double>(usage.bytes);
  }
  stats.debt_bytes = static_cast<uint64_t>(std::max(owed_bytes, 0.0));
  return stats;
}

}  // namespace slipstream::storage
