#include "storage/background/key_indexer.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/key_id.h"
#include "base/status_macros.h"
#include "storage/format/record.h"
#include "storage/io/disk_full.h"

namespace slipstream::storage {
namespace {

// What recent keys may take of a memory limit, a part in so many, but not less than so many bytes.
constexpr uint64_t kMemoryDivisor = 32;
constexpr uint64_t kRecentBytesMin = 64 << 10;
// How often the same place is read of a device that fails, before it counts as a hole.
constexpr int kReadsMax = 3;
// How often the index is built in one life.
constexpr uint64_t kBuildsMax = 5;

uint64_t RecentBytesMax(const Options& options) {
  if (options.memory_limit_bytes == 0) return options.recent_keys_bytes;
  return std::min(options.recent_keys_bytes,
                  std::max(options.memory_limit_bytes / kMemoryDivisor, kRecentBytesMin));
}

}  // namespace

KeyIndexer::KeyIndexer(FileSystem* fs, absl::string_view directory, const Options& options,
                       KeyDir* keydir)
    : fs_(fs),
      directory_(directory),
      is_on_(options.key_index),
      recent_bytes_max_(RecentBytesMax(options)),
      keydir_(keydir) {}

absl::Status KeyIndexer::Open(uint64_t node_id, const Location& needed) {
  index_.reset();
  if (!is_on_) return KeyIndex::RemoveFiles(fs_, directory_);
  index_ = std::make_unique<KeyIndex>(KeyIndex::Options{.fs = fs_,
                                                        .directory = directory_,
                                                        .node_id = node_id,
                                                        .recent_bytes_max = recent_bytes_max_});
  return index_->Load(needed);
}

absl::Status KeyIndexer::Unload() {
  if (index_ == nullptr || cannot_unload_) return absl::OkStatus();
  const absl::Status status = index_->Unload();
  if (status.ok()) return status;
  // A damaged run or a full disk must not keep the store from opening: the index is built once it
  // is open.
  cannot_unload_ = true;
  index_->StartBuild(index_->position());
  return index_->RemoveFiles();
}

void KeyIndexer::Start(Log* log) {
  log_ = log;
  if (index_ == nullptr) return;
  built_share_ = index_->is_building() ? 0 : 1;
}

absl::optional<KeyIndexer::Cut> KeyIndexer::CutOf(const ListRange& range, KeyOrder order) const {
  return index_ == nullptr ? absl::nullopt : index_->CutOf(range, order);
}

void KeyIndexer::Distrust(uint64_t build_number) {
  if (index_ != nullptr && index_->build_number() == build_number) is_distrusted_ = true;
}

void KeyIndexer::RenewIfOutOfRoom(absl::FunctionRef<Store()> describe) {
  if (index_ == nullptr || is_given_up_) return;
  const bool is_stalled =
      index_->is_build_stalled() ||
      (index_->is_full() && !index_->is_spilling() && !index_->has_room_to_spill());
  const uint64_t bytes = file_bytes() + memory_bytes();
  if (!is_stalled && fs_->FreeBytes(directory_) / 2 >= bytes) return;
  const Store store = describe();
  uint64_t key_count = 0;
  for (const std::shared_ptr<const KeyRun>& run : runs()) key_count += run->key_count();
  const bool is_mostly_gone = key_count > 2 * store.entry_count || bytes > store.record_bytes;
  if (!(is_stalled || is_mostly_gone) || store.log_state == renewed_log_state_) return;
  renewed_log_state_ = store.log_state;
  ++renewal_count_;
  is_distrusted_ = true;
}

// Takes note of the segments that hold what the index is to be built of.
absl::Status KeyIndexer::TakeSegments() {
  SLIP_ASSIGN_OR_RETURN(const LogCut cut, log_->Cut());
  // Not the files: they would keep the space of what compaction drops.
  segments_.clear();
  for (const CutSegment& segment : cut.segments) segments_.push_back(segment.as_sealed);
  next_segment_ = 0;
  reader_.reset();
  read_bytes_ = 0;
  all_bytes_ = 0;
  for (const SealedSegment& segment : segments_) all_bytes_ += segment.link.end_offset;
  failed_read_count_ = 0;
  holes_.clear();
  unsettled_.clear();
  next_key_id_ = base::KeyId{};
  has_segments_ = true;
  return absl::OkStatus();
}

absl::StatusOr<bool> KeyIndexer::Step(size_t bytes, bool at_rest, const Floor& floor,
                                      const Records& records) {
  forgets_lapsed_ = index_ == nullptr || index_->has_all_bounds();
  if (index_ == nullptr || is_given_up_) return false;
  index_->set_floor(floor);
  if (is_distrusted_) {
    SLIP_RETURN_IF_ERROR(StartAnew());
    return true;
  }
  if (index_->wants_spill(at_rest) || index_->position() < owed_position_) TryToSpill();
  absl::StatusOr<bool> more = index_->Step(bytes, at_rest, [this] { return SyncLog(); });
  if (more.ok() && index_->is_building() && !index_->is_build_stalled()) {
    const absl::StatusOr<bool> builds = StepBuild(bytes, records);
    if (!builds.ok() || *builds) more = builds;
  }
  if (!absl::IsDataLoss(more.status())) return more;
  is_distrusted_ = true;
  return true;
}

absl::StatusOr<bool> KeyIndexer::Cover(const Location& position, size_t bytes) {
  if (index_ == nullptr || is_given_up_ || index_->Covers(position)) return false;
  owed_position_ = position;
  // On a full disk the checkpoint must not wait: it is what frees the room for this spill.
  if (index_->position() < position && !TryToSpill()) return false;
  const absl::StatusOr<bool> more =
      index_->Step(bytes, /*at_rest=*/false, [this] { return SyncLog(); });
  if (IsDiskFull(more.status())) return false;
  if (!absl::IsDataLoss(more.status())) {
    SLIP_RETURN_IF_ERROR(more.status());
    return true;
  }
  SLIP_RETURN_IF_ERROR(StartAnew());
  return false;
}

// Starts a spill unless one is under way. Returns false if there is no room for it.
bool KeyIndexer::TryToSpill() {
  if (index_->is_spilling()) return true;
  if (!index_->has_room_to_spill()) return false;
  // Nobody is between appending a record and saying so to the index.
  KeyDir::Exclusive locked(keydir_, kAllStripes);
  index_->StartSpill(log_->append_position());
  return true;
}

absl::Status KeyIndexer::StartAnew() {
  {
    KeyDir::Exclusive locked(keydir_, kAllStripes);
    index_->StartBuild(log_->append_position());
  }
  built_share_ = 0;
  is_distrusted_ = false;
  // A device that gives no index back would have the log read for ever.
  is_given_up_ = index_->build_number() > kBuildsMax + renewal_count_;
  has_segments_ = false;
  segments_.clear();
  reader_.reset();
  return index_->RemoveFiles();
}

absl::StatusOr<bool> KeyIndexer::StepBuild(size_t bytes, const Records& records) {
  if (!has_segments_) SLIP_RETURN_IF_ERROR(TakeSegments());
  SLIP_ASSIGN_OR_RETURN(const bool moves, index_->StepOld(bytes));
  if (moves && index_->wants_old_spill()) return true;
  if (next_segment_ < segments_.size() || reader_.has_value()) {
    SLIP_RETURN_IF_ERROR(ReadSome(bytes, records));
    return true;
  }
  if (!holes_.empty() && (next_key_id_.has_value() || !unsettled_.empty()))
    return SettleHoles(records);
  if (index_->is_spilling()) return true;
  SLIP_ASSIGN_OR_RETURN(const bool more, index_->EndBuild(!holes_.empty(), bytes));
  if (more) return true;
  segments_.clear();
  has_segments_ = false;
  built_share_ = 1;
  // Checkpoints have gone on meanwhile: without a catalog behind them the next start builds again.
  owed_position_ = log_->append_position();
  TryToSpill();
  return true;
}

// Reads about `bytes` bytes of the log.
absl::Status KeyIndexer::ReadSome(size_t bytes, const Records& records) {
  if (!reader_.has_value()) {
    const SealedSegment& segment = segments_[next_segment_++];
    read_bytes_ += segment.link.end_offset;
    std::shared_ptr<const File> file = log_->FindFile(segment.link.number);
    // Compaction has dropped it: what was current there was told of when it was moved.
    if (file == nullptr) return absl::OkStatus();
    reader_.emplace(std::move(file), segment);
  }
  const uint64_t begin = reader_->next_offset();
  while (reader_->next_offset() - begin < bytes) {
    const absl::StatusOr<const LocatedRecord*> record = reader_->Current();
    if (!record.ok()) {
      SLIP_RETURN_IF_ERROR(PassOver(record.status()));
      break;
    }
    if (*record == nullptr) {
      reader_.reset();
      break;
    }
    failed_read_count_ = 0;
    SLIP_RETURN_IF_ERROR(Take(**record, records));
    reader_->Advance();
  }
  const uint64_t left = reader_.has_value()
                            ? segments_[next_segment_ - 1].link.end_offset - reader_->next_offset()
                            : 0;
  // The last part is for merging what was read.
  built_share_ = 0.99 * static_cast<double>(read_bytes_ - std::min(left, read_bytes_)) /
                 static_cast<double>(std::max<uint64_t>(all_bytes_, 1));
  return absl::OkStatus();
}

// Deals with a frame that cannot be read, or fails its checks.
absl::Status KeyIndexer::PassOver(const absl::Status& cause) {
  if (absl::IsResourceExhausted(cause)) return cause;
  // The next step tries again.
  if (absl::IsUnavailable(cause) && ++failed_read_count_ < kReadsMax) return absl::OkStatus();
  const auto number = static_cast<uint32_t>(reader_->segment().link.number);
  const auto begin = static_cast<uint32_t>(reader_->next_offset());
  reader_->PassOver();
  const Hole hole{
      .begin = {.segment_number = number, .offset = begin},
      .end = {.segment_number = number, .offset = static_cast<uint32_t>(reader_->next_offset())}};
  if (!holes_.empty() && holes_.back().end == hole.begin) {
    holes_.back().end = hole.end;
  } else {
    holes_.push_back(hole);
  }
  return absl::OkStatus();
}

// Looks at some more entries for those whose records stand in what was passed over. Most of these
// can be read by their places. Returns false while the device fails: the build waits for it.
absl::StatusOr<bool> KeyIndexer::SettleHoles(const Records& records) {
  const auto note = [this](const LocatedEntry& located) {
    const bool is_in_hole = std::ranges::any_of(holes_, [&located](const Hole& hole) {
      return hole.begin <= located.location && located.location < hole.end;
    });
    if (is_in_hole) unsettled_.push_back(located.entry.key_id);
    return true;
  };
  if (unsettled_.empty()) {
    SLIP_ASSIGN_OR_RETURN(next_key_id_, records.visit_from(*next_key_id_, note));
  }
  for (; !unsettled_.empty(); unsettled_.pop_back()) {
    const absl::Status settled = records.settle_entry(unsettled_.back());
    const bool may_pass = absl::IsUnavailable(settled) || absl::IsPermissionDenied(settled);
    if (may_pass && log_->status().ok()) return false;
    SLIP_RETURN_IF_ERROR(settled);
  }
  return true;
}

absl::Status KeyIndexer::Take(const LocatedRecord& located, const Records& records) {
  const RecordView& record = located.record;
  if (!IsChange(record.header)) return absl::OkStatus();
  // It applies where its transaction ended, if it did: the KeyDir knows what became of that.
  if (IsStreamed(record.header)) return records.settle(record.key);
  index_->AddOld(record.key, StateOf(EntryOf(record.header, base::KeyId{})));
  return absl::OkStatus();
}

}  // namespace slipstream::storage
