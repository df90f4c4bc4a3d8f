#include "storage/background/expiry_sweep.h"

#include <algorithm>
#include <cstddef>
#include <limits>
#include <utility>

#include "base/digest.h"
#include "base/status_macros.h"
#include "storage/format/record.h"

namespace slipstream::storage {
namespace {

// As MortalLook::cost.
constexpr size_t kSweptEntriesPerStep = 1024;
// Else a large store that always has something new expired would do nothing else in the background.
constexpr size_t kWaitedPerStep = 3;
// A key that is deleted and put by turns raises the collector's doubt again and again.
constexpr size_t kWaitedPerStepInDoubt = 64;

// Whether `entry` has a value that takes space and expires.
bool CanExpire(const Entry& entry) {
  static const base::ValueDigest kEmptyDigest = base::DigestOfValue("");
  return entry.expires_at_ms != 0 && !entry.tombstone && !entry.value_dropped &&
         entry.value_digest != kEmptyDigest;
}

void Lower(std::atomic<uint64_t>& least, uint64_t value) {
  uint64_t known = least.load(std::memory_order_relaxed);
  while (value < known && !least.compare_exchange_weak(known, value, std::memory_order_relaxed)) {
  }
}

uint64_t BytesOfSegment(const std::map<uint64_t, uint64_t>& bytes, uint64_t segment_number) {
  const auto found = bytes.find(segment_number);
  return found == bytes.end() ? 0 : found->second;
}

}  // namespace

bool ExpirySweep::may_drop(const Entry& entry) const {
  return CanExpire(entry) && (entry.expires_at_ms <= until_ms_.load(std::memory_order_relaxed) ||
                              (collector_ != nullptr && collector_->Collects(entry)));
}

void ExpirySweep::NoteWritten(uint64_t expires_at_ms) { Lower(next_expiry_ms_, expires_at_ms); }

bool ExpirySweep::IsDue() {
  if (collector_ != nullptr && collector_->WantsSweep()) return true;
  if (steps_to_doubt_ != 0) {
    --steps_to_doubt_;
  } else if (collector_ != nullptr && collector_->is_in_doubt()) {
    return true;
  }
  if (steps_to_wait_ != 0) {
    --steps_to_wait_;
    return false;
  }
  const uint64_t until_ms = until_ms_.load(std::memory_order_relaxed);
  // It has counted values that may no longer be dropped.
  const bool has_doubtful = !found_.doubtful.empty();
  const base::Hlc after = spared_.least_after();
  if ((until_ms < swept_until_ms_ || after < swept_after_) && !found_.expired.empty()) return true;
  if (has_doubtful && (until_ms < swept_until_ms_ || after != swept_after_)) return true;
  return until_ms != swept_until_ms_ && until_ms >= next_expiry_ms_.load(std::memory_order_relaxed);
}

void ExpirySweep::Begin() {
  swept_until_ms_ = until_ms_.load(std::memory_order_relaxed);
  const base::Hlc after = spared_.least_after();
  if (std::exchange(swept_after_, after) != after) spared_bytes_.clear();
  // Before the first look: what is written from here on is noted, or seen.
  next_expiry_ms_.store(std::numeric_limits<uint64_t>::max(), std::memory_order_relaxed);
  next_key_id_ = {};
  step_count_ = 0;
  is_under_way_ = true;
  if (collector_ != nullptr) collector_->BeginSweep();
}

uint64_t ExpirySweep::WalkedUntilMs() const {
  if (collector_ == nullptr) return swept_until_ms_;
  // An entry that the walk passes over may have been replaced, so it is no example.
  if (!collector_->has_example()) return kNeverDue;
  return std::max(swept_until_ms_, collector_->floor().greatest_horizon_ms());
}

absl::StatusOr<bool> ExpirySweep::Step(MortalWalk walk) {
  if (!is_under_way_) {
    if (!IsDue()) return false;
    Begin();
  }
  ++step_count_;
  const auto visit = [this](const LocatedEntry& located) { Look(located); };
  for (size_t cost = 0; cost < kSweptEntriesPerStep;) {
    SLIP_ASSIGN_OR_RETURN(const MortalLook look, walk(next_key_id_, WalkedUntilMs(), visit));
    cost += look.cost;
    Lower(next_expiry_ms_, look.passed_due_ms);
    if (collector_ != nullptr) collector_->TakeSeen();
    if (!look.next.has_value()) {
      if (collector_ != nullptr) collector_->EndSweep();
      is_under_way_ = false;
      steps_to_wait_ = kWaitedPerStep * (step_count_ - 1);
      steps_to_doubt_ = kWaitedPerStepInDoubt * (step_count_ - 1);
      found_ = std::exchange(finding_, {});
      return collector_ != nullptr && collector_->WantsSweep();
    }
    next_key_id_ = *look.next;
  }
  return true;
}

void ExpirySweep::Look(const LocatedEntry& located) {
  if (collector_ != nullptr) collector_->Look(located);
  const Entry& entry = located.entry;
  // Even if it has no value to drop: it stands for the later ones, which the walk passes over.
  if (entry.expires_at_ms > swept_until_ms_) {
    Lower(next_expiry_ms_, entry.expires_at_ms);
    if (collector_ == nullptr || !collector_->Collects(entry)) return;
  }
  if (located.damaged || !CanExpire(entry)) return;
  // How much of it is the key only the record says.
  BySegment& bytes = entry.version.hlc > swept_after_ ? finding_.doubtful : finding_.expired;
  bytes[located.location.segment_number] += entry.record_bytes - kRecordHeaderBytes;
}

void ExpirySweep::NoteSpared(const LocatedEntry& located) {
  spared_bytes_[located.location.segment_number] += located.entry.record_bytes - kRecordHeaderBytes;
}

uint64_t ExpirySweep::expired_bytes(uint64_t segment_number) const {
  return BytesOfSegment(found_.expired, segment_number);
}

uint64_t ExpirySweep::doubtful_bytes(uint64_t segment_number) const {
  const uint64_t bytes = BytesOfSegment(found_.doubtful, segment_number);
  return bytes - std::min(bytes, BytesOfSegment(spared_bytes_, segment_number));
}

}  // namespace slipstream::storage
