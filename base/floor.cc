#include "base/floor.h"

#include <algorithm>

#include "base/check.h"

namespace slipstream::base {

void Floor::Add(const Floor& other) {
  Floor sum{.hlc = std::max(hlc, other.hlc),
            .earlier_hlc = std::max(earlier_hlc, other.earlier_hlc),
            .earlier_horizon_ms = std::max(earlier_horizon_ms, other.earlier_horizon_ms)};
  for (const Floor& each : {*this, other}) {
    const bool is_earlier =
        each.hlc <= sum.earlier_hlc && each.expiry_horizon_ms <= sum.earlier_horizon_ms;
    if (!is_earlier)
      sum.expiry_horizon_ms = std::max(sum.expiry_horizon_ms, each.expiry_horizon_ms);
  }
  if (sum.expiry_horizon_ms >= sum.earlier_horizon_ms) sum.earlier_hlc = sum.earlier_horizon_ms = 0;
  *this = sum;
}

void Floor::Restart(const Floor& next) {
  SLIP_CHECK(next.hlc > hlc);
  Add({.hlc = next.hlc,
       .expiry_horizon_ms = next.expiry_horizon_ms,
       .earlier_hlc = hlc,
       .earlier_horizon_ms = expiry_horizon_ms});
}

bool Floor::is_valid() const {
  if (earlier_horizon_ms == 0) return earlier_hlc == 0;
  return earlier_hlc < hlc && earlier_horizon_ms > expiry_horizon_ms;
}

}  // namespace slipstream::base
