// Agreement: when the copies of two nodes were last known to agree, and how long each difference
// between them lasted.
//
// Nodes that take writes are rarely caught with equal roots, though nothing but what is under way
// may tell them apart. So an audit counts too: one that ended well has moved all that it found,
// and the copies agreed on everything written before it began.
#ifndef SLIPSTREAM_GOSSIP_AGREEMENT_H_
#define SLIPSTREAM_GOSSIP_AGREEMENT_H_

#include "absl/time/time.h"
#include "absl/types/optional.h"

namespace slipstream::gossip {

// Not thread-safe; owned by the replica's protocol path, one for each peer. `now` never goes back.
class Agreement {
 public:
  // The next two methods return the duration of the difference that has just ended, if any.

  // The roots were compared.
  absl::optional<absl::Duration> OnCompared(bool equal, absl::Time now);
  // An audit that began at `begin` has moved all that differed then.
  absl::optional<absl::Duration> OnRepaired(absl::Time begin, absl::Time now);

  // When the copies last agreed; none if they have not since this object was made.
  const absl::optional<absl::Time>& last_agreed_at() const { return last_agreed_at_; }
  // When the current difference was first seen; none if no difference is known.
  const absl::optional<absl::Time>& differs_since() const { return differs_since_; }

 private:
  absl::optional<absl::Duration> EndDifference(absl::Time agreed_at, absl::Time now);

  absl::optional<absl::Time> last_agreed_at_;
  absl::optional<absl::Time> differs_since_;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_AGREEMENT_H_
