// Watcher: one client's watch of a range of keys. It works like a peer that stores nothing: it has
// a version vector, is handed each write that the node applies, and catches up when it has missed
// some. What clients get from it: docs/watch.md.
#ifndef SLIPSTREAM_NODE_STORE_WATCHER_H_
#define SLIPSTREAM_NODE_STORE_WATCHER_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "gossip/marks/majority_view.h"
#include "gossip/marks/token.h"
#include "node/store/expiry_watch.h"
#include "node/store/feed.h"
#include "node/store/replica_list.h"
#include "node/store/replica_store.h"
#include "storage/entry.h"
#include "storage/key_list.h"

namespace slipstream::node {

struct WatchOptions {
  storage::ListRange range;
  // Begins with what this does not cover. None: from now on.
  absl::optional<gossip::Token> token;
  bool gives_present = false;  // Begins with all live keys instead.
  // Begins with all live keys, and the deletes that `token` does not cover. Unless this is set, the
  // node must cover the token.
  bool starts_over = false;
  absl::optional<ExpiryOptions> expiry;  // With these, it also tells when keys expire.
};

// Returns whether `token` was given while a watch started over: the next one must do so again.
bool IsOfStartOver(const gossip::Token& token);
// Returns the writes that `token` names: without its time, if its watch told of expiry.
gossip::Token WritesOf(gossip::Token token);
// FAILED_PRECONDITION (TOKEN_TOO_OLD) if a delete that `token` does not cover has been collected.
absl::Status CheckAge(ReplicaStore& store, const gossip::Token& token);
// The same for the token of `options`, which has one; with `expiry` also as CheckExpiryAge.
absl::Status CheckAge(ReplicaStore& store, const WatchOptions& options, absl::Time now);
// Returns whether neither `store` nor a peer that it reaches covers `token`.
bool IsOutOfReach(ReplicaStore& store, const gossip::Token& token);

struct WatchPage {
  // The versions of one key never fall, over all pages. What is hidden at the time that Next was
  // given is gone; the record of an expiry may lack its value.
  Feed::Records records;
  // A watch that begins with this misses nothing. Beyond what the watch began with, it names only
  // writes that were handed out or that a majority has, so that it outlasts this node. None until
  // the present state of `gives_present` is complete.
  absl::optional<gossip::Token> token;
  bool fell_behind = false;  // The next pages have only the last state of what changed.
  bool is_current = false;   // Else the next page is to be had at once.
  bool starts_over = false;  // It is the first page of a watch that does.
  std::shared_ptr<const gossip::MajorityView> view;
  Shortfall shortfall = Shortfall::kNone;  // Set by WatchRun.

  bool has_news = false;  // Else the client needs it only as a sign of life.
  storage::Lsn lsn = 0;   // It may leave when this is durable.
  // The watcher needs a turn then, though nothing wakes it. May be past.
  absl::Time next_turn = absl::InfiniteFuture();
};

// Not thread-safe.
class Watcher {
 public:
  // `store` must outlive the watcher. `wake` as in Feed::Subscribe.
  Watcher(ReplicaStore* store, WatchOptions options, absl::AnyInvocable<void()> wake);
  ~Watcher() { store_.feed().Unsubscribe(id_); }
  Watcher(const Watcher&) = delete;
  Watcher& operator=(const Watcher&) = delete;

  // A bounded step; the page may be empty. Errors as ReplicaList::Next, CheckAge and StaleError.
  // A key in quarantine is passed by, and comes when it is healed: the token stands still until
  // then.
  absl::StatusOr<WatchPage> Next(absl::Time now);

  // Whether the next page comes from the store, or an earlier one may have passed a key by.
  bool may_lack_key() const {
    return may_lack_key_ || present_.has_value() || catch_up_.has_value();
  }
  const storage::ListRange& range() const { return range_; }
  // What it keeps in order to tell of expiry.
  size_t expiry_bytes() const { return expiry_ == nullptr ? 0 : expiry_->memory_bytes(); }

 private:
  // A catch-up that is under way.
  struct CatchUp {
    gossip::Token known;
    bool leaves_out_live = false;  // The present state has had them.
    absl::optional<base::KeyId> next = base::KeyId{};
    std::vector<base::KeyId> listed;
  };

  absl::Status ReadPresent(absl::Time now, WatchPage& page);
  absl::Status ReadMissed(absl::Time now, WatchPage& page);
  void ReadFeed(WatchPage& page);
  // Reads the clock for `expiry_`, and lets it search if this turn reads the feed.
  absl::Status PrepareExpiry(bool reads_store, absl::Time now);
  // Adds to `page`, which is complete otherwise, what `expiry_` has to tell.
  void AddExpiry(bool has_whole_feed, absl::Time now, WatchPage& page);
  // The present state or a catch-up is complete.
  void EndReading();
  // Brings `told_` up to `handed_`. Returns whether it names a record of `unnamed_` anew.
  bool Tell(const gossip::MajorityView& view);

  ReplicaStore& store_;
  const storage::ListRange range_;
  const Feed::Id id_;
  gossip::Token goal_;                  // The node's heads before `present_` or `catch_up_` began.
  absl::optional<gossip::Token> read_;  // All that it covers has been read.
  absl::optional<gossip::Token> handed_;  // The same, but it stands still while `may_lack_key_`.
  absl::optional<gossip::Token> told_;    // The part of that which is WatchPage::token.
  gossip::Token unnamed_;      // The records that were handed out, until `told_` covers them.
  bool may_lack_key_ = false;  // One was in quarantine while the store was read.
  absl::optional<ReplicaList> present_;
  absl::optional<CatchUp> catch_up_;
  bool may_be_stale_ = false;  // The feed may have older records than were read from the store.
  std::unique_ptr<ExpiryWatch> expiry_;  // Null unless it was asked for.
  // If no token has said from when on to tell of expiry: so long before the first turn.
  absl::optional<absl::Duration> expiry_look_back_;
  // What the client has been told.
  bool owes_start_over_ = false;
  bool was_current_ = false;
  bool was_cut_off_ = false;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_WATCHER_H_
