#include "storage/key_index/key_layers.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/key_id.h"
#include "base/status_macros.h"

namespace slipstream::storage {
namespace {

// New keys of a lane that are next to each other.
constexpr size_t kChunkBytes = 4 << 10;
// So many bytes of chunks are sorted into one.
constexpr uint64_t kSortedBytesMax = 64 << 10;
// As many sorted chunks fit what may be in memory.
constexpr uint64_t kChunksMin = 16;

ListRange AllKeys() { return {.first = {}, .end = absl::nullopt}; }

}  // namespace

void KeyLayers::Add(uint8_t shard, absl::string_view key, KeyState state) {
  Lane& lane = lanes_[shard / (base::kShardCount / kLaneCount)];
  absl::MutexLock lock(&lane.mutex);
  if (lane.chunk != nullptr && lane.chunk->Add(key, state)) return;
  Seal(lane);
  lane.chunk = std::make_shared<KeyChunk>(std::max(kChunkBytes, KeyChunk::BytesOf(key, state)));
  recent_bytes_.fetch_add(lane.chunk->memory_bytes(), std::memory_order_relaxed);
  SLIP_CHECK(lane.chunk->Add(key, state));
}

void KeyLayers::Seal(Lane& lane) {
  if (lane.chunk == nullptr) return;
  absl::MutexLock lock(&mutex_);
  sealed_.push_back({.chunk = std::move(lane.chunk), .offsets = {}});
  lane.chunk = nullptr;
}

KeyCursors KeyLayers::Cursors(const ListRange& range, KeyOrder order) const {
  KeyCursors cursors;
  const auto add_unsorted = [&](const std::shared_ptr<const KeyChunk>& chunk, size_t bytes) {
    auto offsets = std::make_shared<const SortedOffsets>(SortKeys(*chunk, bytes, range));
    if (!offsets->empty()) cursors.push_back(NewChunkCursor(chunk, offsets, range, order));
  };
  // First: what is sealed meanwhile is seen twice, and not left out.
  for (const Lane& lane : lanes_) {
    std::shared_ptr<const KeyChunk> chunk;
    size_t bytes = 0;
    {
      absl::MutexLock lock(&lane.mutex);
      if (lane.chunk == nullptr) continue;
      chunk = lane.chunk;
      bytes = chunk->bytes();
    }
    add_unsorted(chunk, bytes);
  }
  std::vector<SealedChunk> sealed;
  KeyRuns runs;
  {
    absl::MutexLock lock(&mutex_);
    sealed = sealed_;
    runs = runs_;
  }
  for (auto each = sealed.rbegin(); each != sealed.rend(); ++each) {
    if (each->offsets == nullptr) {
      add_unsorted(each->chunk, each->chunk->bytes());
    } else {
      cursors.push_back(NewChunkCursor(each->chunk, each->offsets, range, order));
    }
  }
  for (std::shared_ptr<const KeyRun>& run : runs) {
    cursors.push_back(NewRunCursor(std::move(run), range, order, KeyRunReads::kGrowing));
  }
  return cursors;
}

KeyRuns KeyLayers::runs() const {
  absl::MutexLock lock(&mutex_);
  return runs_;
}

uint64_t KeyLayers::memory_bytes() const {
  uint64_t bytes = recent_bytes() + maker_bytes_.load(std::memory_order_relaxed);
  absl::MutexLock lock(&mutex_);
  for (const std::shared_ptr<const KeyRun>& run : runs_) bytes += run->memory_bytes();
  return bytes;
}

std::unique_ptr<KeyRunMaker> KeyLayers::MakerOf(KeyCursors newest_first, bool has_older) const {
  return std::make_unique<KeyRunMaker>(
      options_.fs, options_.directory,
      KeyRunIdentity{.node_id = options_.node_id,
                     .run_number = options_.next_run_number->fetch_add(1)},
      std::move(newest_first),
      has_older ? KeyRunMaker::GoneKeys::kKeep : KeyRunMaker::GoneKeys::kLeaveOut, floor_);
}

void KeyLayers::StartSpill() {
  SLIP_CHECK(!is_spilling());
  for (Lane& lane : lanes_) {
    absl::MutexLock lock(&lane.mutex);
    Seal(lane);
  }
  absl::MutexLock lock(&mutex_);
  spill_chunk_count_ = sealed_.size();
}

// Returns the next sealed chunks that are to be sorted into one.
std::vector<KeyLayers::SealedChunk> KeyLayers::TakeUnsorted() const {
  const uint64_t bytes_max = std::min(kSortedBytesMax, options_.recent_bytes_max / kChunksMin);
  std::vector<SealedChunk> chunks;
  uint64_t bytes = 0;
  absl::MutexLock lock(&mutex_);
  // A spill has its own, and takes them all.
  const bool is_for_spill = sorted_chunk_count_ < spill_chunk_count_;
  const size_t end = is_for_spill ? spill_chunk_count_ : sealed_.size();
  for (size_t i = sorted_chunk_count_; i < end && (bytes == 0 || bytes < bytes_max); ++i) {
    chunks.push_back(sealed_[i]);
    bytes += sealed_[i].chunk->bytes();
  }
  // Others wait for more: a list looks into each sorted chunk.
  if (!is_for_spill && bytes < bytes_max) chunks.clear();
  return chunks;
}

bool KeyLayers::SortSome(size_t bytes) {
  size_t done = 0;
  while (done < bytes) {
    const std::vector<SealedChunk> chunks = TakeUnsorted();
    if (chunks.empty()) break;
    size_t joined_bytes = 0;
    uint64_t freed_bytes = 0;
    for (const SealedChunk& each : chunks) {
      joined_bytes += each.chunk->bytes();
      freed_bytes += each.memory_bytes();
    }
    KeyChunk joined(joined_bytes);
    for (const SealedChunk& each : chunks) joined.Append(*each.chunk);
    auto offsets = std::make_shared<SortedOffsets>(SortKeys(joined, joined_bytes, AllKeys()));
    SealedChunk sorted{.chunk = CopySorted(joined, *offsets), .offsets = std::move(offsets)};
    recent_bytes_.fetch_add(sorted.memory_bytes() - freed_bytes, std::memory_order_relaxed);
    done += joined_bytes;
    absl::MutexLock lock(&mutex_);
    const auto first = sealed_.begin() + static_cast<ptrdiff_t>(sorted_chunk_count_);
    *first = std::move(sorted);
    sealed_.erase(first + 1, first + static_cast<ptrdiff_t>(chunks.size()));
    if (sorted_chunk_count_ < spill_chunk_count_) spill_chunk_count_ -= chunks.size() - 1;
    ++sorted_chunk_count_;
  }
  return done != 0;
}

void KeyLayers::StartSpillMaker() {
  KeyCursors newest_first;
  absl::MutexLock lock(&mutex_);
  for (size_t i = spill_chunk_count_; i-- > 0;) {
    newest_first.push_back(
        NewChunkCursor(sealed_[i].chunk, sealed_[i].offsets, AllKeys(), KeyOrder::kRising));
  }
  spill_ = MakerOf(std::move(newest_first), hides_older_ || !runs_.empty());
}

absl::StatusOr<bool> KeyLayers::StepSpill(size_t bytes) {
  if (!is_spilling()) return false;
  if (spill_ == nullptr) {
    SortSome(bytes);
    if (sorted_chunk_count_ < spill_chunk_count_) return true;
    StartSpillMaker();
  }
  const absl::StatusOr<bool> more = spill_->Step(bytes);
  maker_bytes_ = spill_->memory_bytes() + (merge_ == nullptr ? 0 : merge_->memory_bytes());
  if (more.ok() && *more) return true;
  if (more.ok()) {
    EndSpill();
  } else {
    spill_->Abandon();
  }
  spill_.reset();
  spill_chunk_count_ = 0;
  return more;
}

void KeyLayers::EndSpill() {
  uint64_t freed_bytes = 0;
  absl::MutexLock lock(&mutex_);
  const auto end = sealed_.begin() + static_cast<ptrdiff_t>(spill_chunk_count_);
  for (auto each = sealed_.begin(); each != end; ++each) {
    freed_bytes += each->memory_bytes();
  }
  sealed_.erase(sealed_.begin(), end);
  sorted_chunk_count_ -= spill_chunk_count_;
  if (spill_->run() != nullptr) runs_.insert(runs_.begin(), spill_->run());
  recent_bytes_.fetch_sub(freed_bytes, std::memory_order_relaxed);
}

void KeyLayers::StartMerge(size_t run_count) {
  SLIP_CHECK(!is_merging());
  absl::MutexLock lock(&mutex_);
  merged_.assign(runs_.begin(), runs_.begin() + static_cast<ptrdiff_t>(run_count));
  KeyCursors newest_first;
  for (const std::shared_ptr<const KeyRun>& run : merged_) {
    newest_first.push_back(NewRunCursor(run, AllKeys(), KeyOrder::kRising, KeyRunReads::kLong));
  }
  merge_ = MakerOf(std::move(newest_first), hides_older_ || run_count < runs_.size());
}

absl::StatusOr<bool> KeyLayers::StepMerge(size_t bytes) {
  if (!is_merging()) return false;
  const absl::StatusOr<bool> more = merge_->Step(bytes);
  maker_bytes_ = merge_->memory_bytes() + (spill_ == nullptr ? 0 : spill_->memory_bytes());
  if (more.ok() && *more) return true;
  if (!more.ok()) {
    AbandonMerge();
    return more;
  }
  EndMerge();
  merge_.reset();
  merged_.clear();
  return more;
}

void KeyLayers::AbandonMerge() {
  merge_->Abandon();
  merge_.reset();
  merged_.clear();
}

KeyRuns KeyLayers::TakeReplaced() { return std::exchange(replaced_, {}); }

void KeyLayers::EndMerge() {
  absl::MutexLock lock(&mutex_);
  // Newer runs may have come in front of them.
  const auto first = std::find(runs_.begin(), runs_.end(), merged_.front());
  SLIP_CHECK(first != runs_.end());
  const auto rest = runs_.erase(first, first + static_cast<ptrdiff_t>(merged_.size()));
  if (merge_->run() != nullptr) runs_.insert(rest, merge_->run());
  replaced_.insert(replaced_.end(), merged_.begin(), merged_.end());
}

void KeyLayers::AppendOlder(const KeyRuns& older) {
  absl::MutexLock lock(&mutex_);
  runs_.insert(runs_.end(), older.begin(), older.end());
}

void KeyLayers::Clear() {
  spill_.reset();
  spill_chunk_count_ = 0;
  sorted_chunk_count_ = 0;
  merge_.reset();
  merged_.clear();
  maker_bytes_ = 0;
  for (Lane& lane : lanes_) {
    absl::MutexLock lock(&lane.mutex);
    lane.chunk = nullptr;
  }
  absl::MutexLock lock(&mutex_);
  sealed_.clear();
  runs_.clear();
  recent_bytes_ = 0;
}

}  // namespace slipstream::storage
