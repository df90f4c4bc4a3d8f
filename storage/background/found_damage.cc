#include "storage/background/found_damage.h"

#include <algorithm>
#include <string>
#include <utility>

namespace slipstream::storage {

void FoundDamage::Know(const DamagedRange& range) {
  absl::MutexLock lock(&mutex_);
  Learn({.segment_number = static_cast<uint32_t>(range.segment_number),
         .offset = static_cast<uint32_t>(range.first_offset)});
  // A segment that is missing has no offsets.
  if (range.end_offset != 0) segment_numbers_.insert(range.segment_number);
}

void FoundDamage::Note(const Location& place, absl::string_view cause, const base::KeyId* key_id) {
  absl::MutexLock lock(&mutex_);
  auto finding = std::find_if(findings_.begin(), findings_.end(), [&place](const auto& each) {
    return each.segment_number == place.segment_number;
  });
  if (finding == findings_.end() && findings_.size() == kFindingsMax) return;
  if (!Learn(place)) return;
  segment_numbers_.insert(place.segment_number);
  if (finding == findings_.end()) {
    finding = findings_.insert(finding, {.segment_number = place.segment_number});
  }
  if (finding->place_count++ == 0) finding->cause = std::string(cause);
  if (key_id == nullptr) {
    finding->knows_keys = false;
    return;
  }
  ++finding->key_count;
  if (finding->key_ids.size() < kScrubKeysNamedMax) finding->key_ids.push_back(*key_id);
}

std::vector<ScrubFinding> FoundDamage::Take() {
  absl::MutexLock lock(&mutex_);
  return std::exchange(findings_, {});
}

void FoundDamage::NoteSegment(uint64_t number) {
  absl::MutexLock lock(&mutex_);
  segment_numbers_.insert(number);
}

std::set<uint64_t> FoundDamage::TakeSegments() {
  absl::MutexLock lock(&mutex_);
  return std::exchange(segment_numbers_, {});
}

void FoundDamage::NoteUnread(const base::KeyId& key_id) {
  absl::MutexLock lock(&mutex_);
  unread_ = key_id;
}

absl::optional<base::KeyId> FoundDamage::TakeUnread() {
  absl::MutexLock lock(&mutex_);
  return std::exchange(unread_, absl::nullopt);
}

// Returns whether `place` was not known.
bool FoundDamage::Learn(const Location& place) {
  if (known_.size() >= kPlacesMax) known_.clear();
  return known_.insert(place).second;
}

}  // namespace slipstream::storage
