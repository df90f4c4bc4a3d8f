// ExpiryHorizon: until when values that have expired may be dropped for good.
//
// A read that hides a value too early, since the clock is ahead, does no lasting harm; to drop the
// value does. So one is dropped only once the wall clock has said for a while, each time it was
// asked, that it has expired: a clock that is put right within that time has cost nothing.
#ifndef SLIPSTREAM_NODE_CLOCK_EXPIRY_HORIZON_H_
#define SLIPSTREAM_NODE_CLOCK_EXPIRY_HORIZON_H_

#include <deque>

#include "absl/time/time.h"
#include "absl/types/optional.h"

namespace slipstream::node {

// Not thread-safe.
class ExpiryHorizon {
 public:
  // `grace`, longer than 0: for how long the clock must have said so.
  explicit ExpiryHorizon(absl::Duration grace) : grace_(grace) {}

  // Takes a reading of both clocks, if the last one is a quarter of `grace` old, and returns the
  // least wall time read within `grace`: what expired by then may be dropped. nullopt if no reading
  // was due, and until there are readings of a whole `grace`. `steady` never goes back.
  absl::optional<absl::Time> Observe(absl::Time wall, absl::Duration steady);

 private:
  struct Reading {
    absl::Duration steady;
    absl::Time wall;
  };

  absl::Duration grace_;
  // By `steady`. The first is the newest that is at least `grace` old, if there is one.
  std::deque<Reading> readings_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_CLOCK_EXPIRY_HORIZON_H_
