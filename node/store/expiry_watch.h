// ExpiryWatch: the part of a Watcher that tells when keys expire. Rules: docs/watch.md.
//
// A key expires without a write, so no version vector can say which expiries a client has heard of.
// A time does: every key that the client takes for live expires after it. The keys that expire next
// stand in a schedule, which follows what the client is shown. The others are found by a *pass*
// through the range: once when the watch begins, and again whenever a full schedule runs out.
#ifndef SLIPSTREAM_NODE_STORE_EXPIRY_WATCH_H_
#define SLIPSTREAM_NODE_STORE_EXPIRY_WATCH_H_

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/clock_check.h"
#include "node/store/expiry_schedule.h"
#include "node/store/feed.h"
#include "node/store/replica_list.h"
#include "node/store/replica_store.h"
#include "storage/key_list.h"

namespace slipstream::node {

struct ExpiryOptions {
  absl::Duration grace = absl::Hours(1);                  // As StoreOptions::expired_grace.
  absl::Duration clock_skew_max = gossip::kClockSkewMax;  // As that of ReplicaOptions.
  size_t schedule_bytes_max = 16 << 20;                   // Has room for a page of a ReplicaList.
};

// OK if a client that has heard of all expiries up to `told` can go on at `store`. Else
// FAILED_PRECONDITION (TOKEN_TOO_OLD): later ones may be forgotten, or `told` is far ahead.
absl::Status CheckExpiryAge(ReplicaStore& store, const ExpiryOptions& options, absl::Time told,
                            absl::Time now);

// Not thread-safe; owned by a Watcher.
class ExpiryWatch {
 public:
  // `store` must outlive this object. Without BeginAfter it knows only the keys that it is shown,
  // which is right for a client that is shown all.
  ExpiryWatch(ReplicaStore* store, storage::ListRange range, const ExpiryOptions& options);
  // The client may hold any key that expires after `told`.
  void BeginAfter(absl::Time told);

  // A turn calls the next four in this order. It calls Search and AddDue only if it reads the feed,
  // and reads it between them: so no key is said to expire whose renewal waits in the feed, and no
  // older record of a key follows its expiry.

  // Errors as CheckExpiryAge, if the clock was set back by much.
  absl::Status ReadClock(absl::Time now);
  // Takes a bounded step of a pass, if one is due. Errors as CheckExpiryAge and ReplicaList::Next.
  absl::Status Search(absl::Time now);
  // The client is shown `records`, as they are at `now`.
  void NoteShown(const Feed::Records& records, absl::Time now);
  // Appends the keys that have expired, while `records` hold less than a queue of the feed does.
  void AddDue(absl::Time now, Feed::Records& records);

  // Returns whether the client has heard of all that has expired by `now`.
  bool IsCurrent(absl::Time now) const;
  // Returns the time for a token: every key that the client takes for live expires after it.
  absl::Time Told(absl::Time now) const;
  // Returns when the next turn is due, unless a write comes first.
  absl::Time NextTurn() const;
  size_t memory_bytes() const;

 private:
  struct Pass {
    ReplicaList list;
    absl::Time began_at;
  };

  // Returns the earliest expiry that the client may be yet to hear of.
  uint64_t FirstUntoldMs() const;
  absl::Time NextPass() const;

  ReplicaStore& store_;
  const storage::ListRange range_;
  const ExpiryOptions options_;
  ExpirySchedule schedule_;
  // The keys that expire at this time or later are sought: by `pass_`, or by the next one.
  uint64_t sought_ms_ = ExpirySchedule::kNever;
  absl::optional<Pass> pass_;
  absl::Duration pass_duration_;  // Of the last one.
  // That of a pass which may have missed a key in quarantine, until all are healed.
  uint64_t doubted_ms_ = ExpirySchedule::kNever;
  bool has_backlog_ = false;                  // AddDue has left some keys for the next turn.
  absl::Time latest_ = absl::InfinitePast();  // That the client's keys were judged by.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_EXPIRY_WATCH_H_
