#include "merkle/audit_parts.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/coding.h"
#include "merkle/reconcile_message.h"

namespace slipstream::merkle {
namespace {

// Other repairs wait while a part is hashed.
constexpr uint64_t kPartsMin = 8;
constexpr int kPartBitsMax = 32;

}  // namespace

bool AuditParts::Begin(const Situation& situation) {
  // Where one record was missing, more may be.
  if (std::exchange(fault_count_, situation.fault_count) != situation.fault_count) due_share_ = 1;
  const double cheap_share = static_cast<double>(entries_max_) /
                             static_cast<double>(std::max<uint64_t>(situation.entry_count, 1));
  if (situation.unsettled_share <= cheap_share) {
    due_share_ = 0;
    return false;
  }
  due_share_ = std::min(1.0, std::max({due_share_, cheap_share, situation.share_min}));
  bit_count_ = kChildBits;
  while (bit_count_ < kPartBitsMax &&
         (situation.entry_count >> bit_count_) > entries_max_ / kPartsMin) {
    bit_count_ += kChildBits;
  }
  return true;
}

bool AuditParts::Advance() {
  // After the last key_id comes the first.
  base::StoreBig64(base::LoadBig64(base::RangeOf(current()).last.bytes.data()) + 1,
                   place_.bytes.data());
  due_share_ -= std::ldexp(1.0, -bit_count_);
  return due_share_ > 0;
}

}  // namespace slipstream::merkle
