// Audit: decides when two nodes must compare their Merkle trees. Roots differ all the time while
// writes are under way, and the marks then say why. Where they do not, something is wrong. A record
// that a node lacked although its marks covered it is kept as a Fault. Rules:
// docs/internals/replication.md.
#ifndef SLIPSTREAM_GOSSIP_MARKS_AUDIT_H_
#define SLIPSTREAM_GOSSIP_MARKS_AUDIT_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/marks/token.h"

namespace slipstream::gossip {

// One for each peer. Not thread-safe; owned by the replica's protocol path. `now` never goes back.
class Audit {
 public:
  struct Verdict {
    bool is_traffic = false;  // If the roots differ, marks say why, and will mend it.
    bool needs_tree = true;   // If they differ, the trees are to be compared.
    // Both nodes now cover all that either covered at this time.
    absl::optional<absl::Time> covered_as_of;
  };

  // Judges an exchange of roots. In each heartbeat, `heads` was read before the root was computed,
  // and `ahead` after it.
  Verdict Judge(const Heartbeat& own, const Heartbeat& theirs, const PeerMarks& peer_marks,
                const Ledger& ledger, absl::Time now, absl::Duration interval);
  // The roots were equal, or the trees were compared.
  void OnCompared(absl::Time now) { compared_at_ = now; }
  // The peer is away. The time since the last comparison goes on.
  void OnExchangeFailed();

  // The intervals between two comparisons of the trees under constant writes.
  static constexpr int kIntervals = 60;
  // The intervals for which that comparison waits after a peer returns, so that its catch-up can
  // begin.
  static constexpr int kReturnIntervals = 4;

 private:
  absl::Time compared_at_ = absl::InfiniteFuture();
  absl::optional<absl::Time> met_at_;  // None while the peer is away.
  absl::Time reached_at_;              // When the peer could last call this node.
  Token cut_;                          // The writes that either node covered at `cut_at_`.
  absl::optional<absl::Time> cut_at_;  // None if `cut_` is not valid.
};

// A record that a node lacked although its marks covered it.
struct Fault {
  std::string key;
  base::Version version;
};

// Thread-safe.
class Faults {
 public:
  struct Report {
    uint64_t count = 0;
    std::deque<Fault> latest;  // Up to kLatestMax, the oldest first.
  };
  static constexpr size_t kLatestMax = 16;

  void Add(Fault fault) ABSL_LOCKS_EXCLUDED(mutex_);
  Report report() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  mutable absl::Mutex mutex_;
  Report report_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_AUDIT_H_
