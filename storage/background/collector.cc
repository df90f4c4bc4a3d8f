#include "storage/background/collector.h"

#include <algorithm>
#include <cstdint>

#include "base/coding.h"
#include "base/key_id.h"
#include "storage/format/run_format.h"

namespace slipstream::storage {
namespace {

// A checkpoint is made for the sake of this part of the entries in memory, one in so many.
constexpr uint64_t kCheckpointDivisor = 8;
// A merge is made if it frees this part of what it reads: some eighth of the keys, or large values.
constexpr uint64_t kMergeDivisor = 4;

uint64_t BytesOf(const LocatedEntry& located) {
  return kRunEntryBytes + located.entry.record_bytes;
}

uint64_t FirstBytesOf(const base::KeyId& key_id) {
  return base::LoadLittle<uint64_t>(key_id.bytes.data());
}

}  // namespace

void Collector::NoteWritten(const Entry& entry) {
  if (!IsMortal(entry)) {
    if (has_mortals_ && FirstBytesOf(entry.key_id) == example_) is_in_doubt_ = true;
    return;
  }
  if (Collects(entry)) is_in_doubt_ = true;
  if (has_mortals_) return;
  example_ = FirstBytesOf(entry.key_id);
  has_mortals_ = true;
}

void Collector::Raise(const Floor& floor) {
  // In this order, whoever reads meanwhile has a floor between the two, which is as right.
  earlier_hlc_ = std::max(earlier_hlc_.load(), floor.earlier_hlc);
  earlier_horizon_ms_ = std::max(earlier_horizon_ms_.load(), floor.earlier_horizon_ms);
  horizon_ms_ = floor.expiry_horizon_ms;
  hlc_ = floor.hlc;
}

Floor Collector::floor() const {
  Floor floor{.hlc = hlc_.load(), .expiry_horizon_ms = horizon_ms_.load()};
  if (const uint64_t earlier_ms = earlier_horizon_ms_.load();
      earlier_ms > floor.expiry_horizon_ms) {
    floor.earlier_horizon_ms = earlier_ms;
    floor.earlier_hlc = earlier_hlc_.load();
  }
  return floor;
}

bool Collector::WantsSweep() {
  // The sweep under way has yet to find out whether there are mortals.
  if (!has_mortals_ && !sweeping_floor_.has_value()) swept_floor_ = floor();
  return swept_floor_ != floor() || (dirty_count_ != 0 && checkpoint_count_ != 0);
}

void Collector::BeginSweep() {
  sweeping_floor_ = floor();
  dirty_count_ = checkpoint_count_ = 0;
  clearing_end_segment_ = open_segment_;
  swept_bytes_ = unmerged_bytes_;
  // Before the first look: what is written from here on is noted, or seen.
  is_in_doubt_ = false;
  had_mortals_ = has_mortals_.exchange(false);
}

void Collector::Look(const LocatedEntry& located) {
  if (IsCollectable(located.entry, *sweeping_floor_)) {
    seen_.push_back(located);
  } else if (IsMortal(located.entry)) {
    NoteWritten(located.entry);
  }
}

void Collector::TakeSeen() {
  for (const LocatedEntry& located : seen_) {
    const base::KeyId& key_id = located.entry.key_id;
    KeyDir::Exclusive locked(parts_.keydir, StripeOf(key_id.shard()));
    KeyDir::Shard& shard = locked.shard(key_id.shard());
    const absl::optional<LocatedEntry> hot = shard.table.Find(key_id);
    if (hot.has_value() && hot->entry != located.entry) continue;
    if (!hot.has_value()) {
      PassOver(located);
      continue;
    }
    Announce(located);
    const uint64_t bytes_before = shard.table.bytes();
    // The shard stays complete: what it lacks now, the runs have as absent too.
    if (shard.table.EraseIfClean(key_id)) {
      unmerged_bytes_ += BytesOf(located);
    } else {
      ++dirty_count_;
      clearing_end_segment_ =
          std::min<uint64_t>(clearing_end_segment_, hot->location.segment_number);
    }
    parts_.hot->NoteChange(shard, bytes_before);
  }
  seen_.clear();
}

void Collector::EndSweep() {
  swept_floor_ = *sweeping_floor_;
  cleared_ = {.floor = swept_floor_, .end_segment = clearing_end_segment_};
  sweeping_floor_.reset();
  had_mortals_ = false;
  waiting_count_ = checkpoint_count_ == 0 ? dirty_count_ : 0;
}

void Collector::PassOver(const LocatedEntry& located) {
  Announce(located);
  // Else an earlier sweep has counted it.
  if (!IsCollectable(located.entry, swept_floor_)) unmerged_bytes_ += BytesOf(located);
}

// Whoever takes an entry out of the sweep's sight calls this first. Its shard is locked.
void Collector::Announce(const LocatedEntry& located) {
  if (IsCollectable(located.entry, swept_floor_)) return;
  parts_.value_cache->Forget(located.entry.key_id);
  if (parts_.observer != nullptr) parts_.observer->OnChange(located.entry.key_id);
}

bool Collector::WantsCheckpoint(uint64_t hot_count) const {
  return waiting_count_ != 0 && (is_disk_full_ || waiting_count_ * kCheckpointDivisor >= hot_count);
}

void Collector::OnCheckpoint() {
  ++checkpoint_count_;
  waiting_count_ = 0;
}

bool Collector::WantsMerge(uint64_t run_bytes, const Slack& slack) const {
  const uint64_t bytes = sweeping_floor_.has_value() ? swept_bytes_ : unmerged_bytes_;
  return bytes > slack.bytes() / 2 && (is_disk_full_ || bytes * kMergeDivisor >= run_bytes);
}

void Collector::OnMerged() {
  unmerged_bytes_ -= merging_bytes_;
  swept_bytes_ -= std::min(swept_bytes_, merging_bytes_);
}

bool Collector::LeavesRuns(const LocatedEntry& newest) {
  if (!Collects(newest.entry)) return false;
  const base::KeyId& key_id = newest.entry.key_id;
  KeyDir::Exclusive locked(parts_.keydir, StripeOf(key_id.shard()));
  // An entry in memory counts this one's record as dead when it replaces it, or has done so.
  if (locked.shard(key_id.shard()).table.Find(key_id).has_value()) return false;
  Announce(newest);
  return true;
}

}  // namespace slipstream::storage
