#include "storage/background/evacuator.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/status_macros.h"
#include "storage/frame_size.h"

namespace slipstream::storage {
namespace {

// What the device did not give is tried again after so many steps with nothing else to do.
constexpr uint64_t kLooksPerEvacuationTry = 1024;
constexpr int kVainWalksMax = 3;
constexpr uint64_t kFirstPauseLooks = 8;
// Damage that comes so many looks after the pause is another accident.
constexpr uint64_t kQuietLooks = 256;

}  // namespace

absl::StatusOr<bool> Evacuator::Step(uint64_t step_bytes, Records& records) {
  if (!found_.empty()) {
    for (uint64_t bytes = 0; !found_.empty() && bytes < step_bytes; found_.pop_back()) {
      const LocatedEntry& located = found_.back();
      SLIP_ASSIGN_OR_RETURN(const absl::optional<LocatedEntry> stays, records.MoveAway(located));
      if (stays.has_value()) staying_[located.location.segment_number].push_back(*stays);
      bytes += std::max<uint64_t>(located.entry.record_bytes, kPageBytes);
    }
    return true;
  }
  if (next_key_id_.has_value()) {
    const auto look = [this](const LocatedEntry& located) {
      if (walked_.contains(located.location.segment_number)) found_.push_back(located);
      return true;
    };
    SLIP_ASSIGN_OR_RETURN(next_key_id_, records.VisitFrom(*next_key_id_, look));
    return true;
  }
  const bool has_ended = !walked_.empty();
  for (const uint64_t number : std::exchange(walked_, {})) staying_.try_emplace(number);
  for (const uint64_t number : damage_->TakeSegments()) {
    if (!staying_.contains(number)) wanted_.insert(number);
  }
  const auto end = idle_count_ < PauseCount() ? wanted_.lower_bound(copies_begin_) : wanted_.end();
  if (end == wanted_.begin()) {
    SLIP_ASSIGN_OR_RETURN(const bool has_more, has_ended ? true : LookAtStaying(records));
    if (!has_more) ++idle_count_;
    return has_more;
  }
  const uint64_t last = *std::prev(end);
  // Else records could arrive there behind the walk.
  SLIP_ASSIGN_OR_RETURN(const uint64_t open, records.Seal(last));
  if (last >= copies_begin_) {
    const bool was_quiet = idle_count_ > kQuietLooks + 2 * PauseCount();
    vain_count_ = was_quiet ? 0 : vain_count_ + 1;
    idle_count_ = 0;
  }
  if (end == wanted_.end()) copies_begin_ = open;
  walked_ = {wanted_.begin(), end};
  wanted_.erase(wanted_.begin(), end);
  next_key_id_ = base::KeyId{};
  return true;
}

// A device that cannot give back the copies either would be filled with copies of them. So the
// pause doubles each time that they need a walk themselves.
uint64_t Evacuator::PauseCount() const {
  constexpr int kShiftMax = 30;
  if (vain_count_ < kVainWalksMax) return 0;
  return kFirstPauseLooks << std::min(vain_count_ - kVainWalksMax, kShiftMax);
}

// One entry that stays keeps its segment, so the others need no look meanwhile.
absl::StatusOr<bool> Evacuator::LookAtStaying(Records& records) {
  const bool tries_again = ++look_count_ % kLooksPerEvacuationTry == 0;
  for (auto& [number, entries] : staying_) {
    if (tries_again) {
      const auto is_sound = [](const LocatedEntry& each) { return !each.damaged; };
      std::copy_if(entries.begin(), entries.end(), std::back_inserter(found_), is_sound);
      std::erase_if(entries, is_sound);
    }
    if (entries.empty()) continue;
    const LocatedEntry& known = entries.back();
    SLIP_ASSIGN_OR_RETURN(const absl::optional<LocatedEntry> now,
                          records.FindEntry(known.entry.key_id));
    if (now.has_value() && now->location == known.location && now->damaged == known.damaged)
      continue;
    found_.push_back(known);
    entries.pop_back();
  }
  return !found_.empty();
}

bool Evacuator::IsEmptied(uint64_t segment_number) const {
  const auto staying = staying_.find(segment_number);
  const auto is_there = [segment_number](const LocatedEntry& located) {
    return located.location.segment_number == segment_number;
  };
  return staying != staying_.end() && staying->second.empty() &&
         !walked_.contains(segment_number) && std::none_of(found_.begin(), found_.end(), is_there);
}

}  // namespace slipstream::storage
