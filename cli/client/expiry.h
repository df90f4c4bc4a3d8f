// The expiry of a put, for calls that know only a time to live.
#ifndef SLIPSTREAM_CLI_CLIENT_EXPIRY_H_
#define SLIPSTREAM_CLI_CLIENT_EXPIRY_H_

#include <algorithm>

#include "absl/time/clock.h"
#include "base/ttl.h"
#include "google/protobuf/util/time_util.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

inline void ReplaceExpiryByTtl(v1::Operation& put, absl::Time now = absl::Now()) {
  const absl::Duration left = absl::FromUnixMillis(static_cast<int64_t>(put.expires_at_ms())) - now;
  *put.mutable_ttl() = google::protobuf::util::TimeUtil::MillisecondsToDuration(
      absl::ToInt64Milliseconds(std::clamp(left, absl::Milliseconds(1), base::kTtlMax)));
  put.clear_expires_at_ms();
}

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLIENT_EXPIRY_H_
