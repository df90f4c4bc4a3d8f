// Watcher: one client's watch of a range. It is a peer that stores nothing: it has marks, gets what
// is applied, and catches up when it has missed something. docs/watch.md.
#ifndef SLIPSTREAM_NODE_WATCH_WATCHER_H_
#define SLIPSTREAM_NODE_WATCH_WATCHER_H_

#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "node/marks/feed.h"
#include "node/marks/token.h"
#include "node/replica/replica_list.h"
#include "node/replica/replica_store.h"
#include "storage/entry.h"
#include "storage/key_list.h"

namespace slipstream::node {

struct WatchOptions {
  storage::ListRange range;
  // Begins with what this does not cover; the node must cover it. None: from now on.
  absl::optional<Token> token;
  bool gives_present = false;  // Begins with all live keys instead.
};

struct WatchPage {
  Feed::Records records;  // The versions of one key never fall, over all pages.
  // A watch that begins with this misses nothing. None until the present state is complete.
  absl::optional<Token> token;
  bool fell_behind = false;  // The next pages have only the last state of what changed.
  bool is_current = false;   // Else the next page is to be had at once.
  storage::Lsn lsn = 0;      // It may leave when this is durable.
};

// Not thread-safe.
class Watcher {
 public:
  // `store` must outlive the watcher. `wake` as in Feed::Subscribe.
  Watcher(ReplicaStore* store, WatchOptions options, absl::AnyInvocable<void()> wake);
  ~Watcher() { store_.feed().Unsubscribe(id_); }
  Watcher(const Watcher&) = delete;
  Watcher& operator=(const Watcher&) = delete;

  // A bounded step; the page may be empty. Errors as ReplicaList::Next. A key in quarantine is
  // passed by, and comes when it is healed: the token stands still until then.
  absl::StatusOr<WatchPage> Next(absl::Time now);

 private:
  // A catch-up that is under way.
  struct Pass {
    Token known;
    absl::optional<base::KeyId> next = base::KeyId{};
    std::vector<base::KeyId> listed;
  };

  absl::Status ReadPresent(absl::Time now, WatchPage& page);
  absl::Status ReadMissed(WatchPage& page);
  void ReadFeed(WatchPage& page);
  // The present state or a pass is complete.
  void EndReading();

  ReplicaStore& store_;
  const storage::ListRange range_;
  const Feed::Id id_;
  Token goal_;  // The node's heads before `present_` or `pass_` began.
  absl::optional<Token> token_;
  absl::optional<Token> told_;  // The same, unless `may_lack_key_`.
  bool may_lack_key_ = false;   // One was in quarantine while the store was read.
  absl::optional<ReplicaList> present_;
  absl::optional<Pass> pass_;
  bool may_be_stale_ = false;  // The feed may have older records than were read from the store.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_WATCH_WATCHER_H_
