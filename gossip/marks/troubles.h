// Troubles: what a member tells the others of itself, so that each knows its conditions.
#ifndef SLIPSTREAM_GOSSIP_MARKS_TROUBLES_H_
#define SLIPSTREAM_GOSSIP_MARKS_TROUBLES_H_

#include <algorithm>
#include <cstdint>

#include "absl/time/time.h"

namespace slipstream::gossip {

// A certificate is to be renewed from so long before its end.
inline constexpr absl::Duration kRenewalNotice = absl::Hours(24 * 30);

// A disk is nearly full when less is free than both a GiB and its tenth.
constexpr bool IsNearlyFull(uint64_t free_bytes, uint64_t disk_bytes) {
  return free_bytes < std::min<uint64_t>(1 << 30, disk_bytes / 10);
}

struct Troubles {
  bool has_damaged_keys = false;
  bool has_disk_errors = false;  // Its device fails reads or background work.
  bool is_disk_nearly_full = false;
  bool has_future_versions = false;  // It takes no writes until its clock has reached them.
  bool has_wrong_clock = false;
  bool lacks_records = false;     // It has lost records whose keys it cannot name,
  bool has_unread_pages = false;  // and they may yet return.
  // When its certificate ends, in Unix milliseconds; 0 unless it is time to renew that.
  uint64_t certificate_ends_at_ms = 0;

  friend bool operator==(const Troubles&, const Troubles&) = default;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_TROUBLES_H_
