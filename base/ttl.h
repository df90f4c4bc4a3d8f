// The bound on a time to live, which a node enforces and its clients must know.
#ifndef SLIPSTREAM_BASE_TTL_H_
#define SLIPSTREAM_BASE_TTL_H_

#include "absl/time/time.h"

namespace slipstream::base {

inline constexpr absl::Duration kTtlMax = absl::Hours(24 * 3650);

}  // namespace slipstream::base

#endif  // SLIPSTREAM_BASE_TTL_H_
