#include "storage/key_index/key_room.h"

#include <algorithm>
#include <limits>

namespace slipstream::storage {
namespace {

// A quota can refuse what the free space allows. Then so many spills come before the next merge.
constexpr int kSpillsPerMergeTry = 4;
// A merge of all runs is tried again when they or the room have changed by this part.
constexpr uint64_t kChangeDivisor = 8;
// Not every file system knows what is free, and a full one refuses by itself.
constexpr uint64_t kUnknownBytes = std::numeric_limits<uint64_t>::max();

bool IsMuchMore(uint64_t bytes, uint64_t other_bytes) {
  return bytes > other_bytes && bytes - other_bytes > other_bytes / kChangeDivisor;
}

}  // namespace

bool KeyRoom::MayMerge(uint64_t run_bytes) const {
  if (abandoned_.has_value() && abandoned_->spill_count < kSpillsPerMergeTry) return false;
  return run_bytes <= Bytes() / 2;
}

bool KeyRoom::MayMergeAll(uint64_t file_bytes) const {
  if (!abandoned_.has_value() || MayMerge(file_bytes)) return true;
  const uint64_t bytes = Bytes();
  return IsMuchMore(file_bytes, abandoned_->file_bytes) ||
         IsMuchMore(abandoned_->file_bytes, file_bytes) ||
         (bytes != kUnknownBytes && IsMuchMore(bytes, abandoned_->room_bytes));
}

void KeyRoom::OnSpilled() {
  if (abandoned_.has_value() && abandoned_->spill_count < kSpillsPerMergeTry)
    ++abandoned_->spill_count;
}

void KeyRoom::OnMergeAbandoned(uint64_t file_bytes) {
  const uint64_t bytes = Bytes();
  abandoned_ = {.file_bytes = file_bytes, .room_bytes = bytes == kUnknownBytes ? 0 : bytes};
}

uint64_t KeyRoom::Bytes() const {
  const uint64_t free_bytes = fs_->FreeBytes(directory_);
  return free_bytes == 0 ? kUnknownBytes : free_bytes - std::min(free_bytes, kept_bytes_);
}

}  // namespace slipstream::storage
