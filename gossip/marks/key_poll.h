// KeyPoll: what the voters of one poll have told the leader about the key of a serial call.
#ifndef SLIPSTREAM_GOSSIP_MARKS_KEY_POLL_H_
#define SLIPSTREAM_GOSSIP_MARKS_KEY_POLL_H_

#include "absl/types/span.h"
#include "base/key_id.h"
#include "base/version.h"
#include "gossip/marks/token.h"

namespace slipstream::gossip {

// Thread-compatible.
struct KeyPoll {
  // Takes one voter's answer. It was asked for `asked`, which is sorted, and has told `versions`.
  void Note(absl::Span<const base::KeyId> asked, absl::Span<const base::Version> versions);

  base::KeyId key_id;
  bool is_complete = true;  // False if a voter has not told its version.
  base::Version newest = {};
  // Each voter that has told its version has this one, or a newer one.
  base::Version oldest = {~base::Hlc{0}, kEveryActor};
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_KEY_POLL_H_
