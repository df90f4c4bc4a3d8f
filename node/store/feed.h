// Feed: hands what a store applies to those who watch its keys, and tells them how the node stands.
//
// Writers never wait for a watcher. One that does not take its records in time loses them and is
// told so. A write that nobody watches costs a binary search.
#ifndef SLIPSTREAM_NODE_STORE_FEED_H_
#define SLIPSTREAM_NODE_STORE_FEED_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"
#include "gossip/marks/majority_view.h"
#include "storage/entry.h"
#include "storage/key_list.h"

namespace slipstream::node {

// Thread-safe.
class Feed {
 public:
  // Shared: one record stands in the queues of all who watch its key.
  using Records = std::vector<std::shared_ptr<const storage::Record>>;
  using Id = uint64_t;

  // A queue holds so much, or one record.
  static constexpr size_t kQueueBytesMax = 2 << 20;

  // `wake` is called when there is something to take: under a lock, so it must be short and must
  // not call the feed.
  Id Subscribe(storage::ListRange range, absl::AnyInvocable<void()> wake)
      ABSL_LOCKS_EXCLUDED(mutex_);
  void Unsubscribe(Id id) ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns the records since the last call, those of one key by rising version; none if some were
  // lost.
  absl::optional<Records> Take(Id id) ABSL_LOCKS_EXCLUDED(mutex_);

  bool Watches(absl::string_view key) const ABSL_LOCKS_EXCLUDED(mutex_);
  // The next two are called after a write is visible, and before a mark covers it.

  // Queues `record`, unless `is_current` says that another has replaced it. That is asked under the
  // lock, so that of two threads with one key the older record never comes last.
  void Publish(const storage::Record& record, absl::FunctionRef<bool()> is_current)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // `key` has changed, and its record is not at hand: it counts as lost.
  void PublishLoss(absl::string_view key) ABSL_LOCKS_EXCLUDED(mutex_);
  // Wakes those who got something. Called after the marks have risen, so that their tokens cover
  // it.
  void Wake() ABSL_LOCKS_EXCLUDED(mutex_);

  // Wakes all if the node is cut off by this, or no longer is.
  void SetView(gossip::MajorityView view) ABSL_LOCKS_EXCLUDED(mutex_);
  // Shared, as each of many watchers asks at each turn.
  std::shared_ptr<const gossip::MajorityView> view() const ABSL_LOCKS_EXCLUDED(mutex_);

  size_t size() const { return size_.load(); }

 private:
  struct Queue {
    storage::ListRange range;
    absl::AnyInvocable<void()> wake;
    Records records;
    size_t bytes = 0;
    bool has_lost = false;
  };
  struct Place {
    Id id = 0;
    Queue* queue = nullptr;
    const storage::ListRange* widest =
        nullptr;  // Of this place and all before, the range that ends last.
  };

  // Returns how many places begin at `key` or before.
  size_t CountBegun(absl::string_view key) const ABSL_SHARED_LOCKS_REQUIRED(mutex_);
  void FindWidest() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // `record` is null for a loss.
  void Deliver(absl::string_view key, const std::shared_ptr<const storage::Record>& record)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  std::atomic<size_t> size_ = 0;
  std::atomic<bool> has_unwoken_ = false;
  mutable absl::Mutex mutex_;
  std::map<Id, Queue> queues_ ABSL_GUARDED_BY(mutex_);
  std::vector<Place> places_ ABSL_GUARDED_BY(mutex_);  // By the first keys of their ranges.
  std::vector<Id> unwoken_ ABSL_GUARDED_BY(mutex_);
  Id last_id_ ABSL_GUARDED_BY(mutex_) = 0;
  std::shared_ptr<const gossip::MajorityView> view_ ABSL_GUARDED_BY(mutex_) =
      std::make_shared<const gossip::MajorityView>();
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_FEED_H_
