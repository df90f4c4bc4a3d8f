// DirtySet: the keys that may differ between the two sides of a mirror, the oldest first. It is in
// memory only, because a comparison finds them again.
#ifndef SLIPSTREAM_NODE_MIRROR_DIRTY_SET_H_
#define SLIPSTREAM_NODE_MIRROR_DIRTY_SET_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/version.h"
#include "node/mirror/side.h"

namespace slipstream::node {

// Not thread-safe; owned by its mirror.
class DirtySet {
 public:
  struct Entry {
    std::string key;
    absl::Time since;
    uint64_t number = 0;  // As added_count() was before it.
    // If nothing but writes in the copy have made the key dirty: the last of them.
    absl::optional<base::Version> copy_write = {};
  };

  explicit DirtySet(size_t bytes_max) : bytes_max_(bytes_max) {}

  // If the set is full, these two only make it incomplete.
  void Add(std::string key, absl::Time since);
  // Ignores the echo of a write that the mirror has made itself.
  void AddCopyWrite(KeyAndVersion write, absl::Time since);
  // For a comparison, which waits for room between its steps: the key is always taken.
  void AddFound(std::string key, absl::Time since);

  // The mirror has written keys of the batch, with these consecutive versions.
  void NoteOwnWrites(absl::Span<const base::Version> versions);

  // Moves the oldest keys into the batch. One that changes again is dirty anew.
  void BeginBatch(size_t count_max);
  const std::vector<Entry>& batch() const { return batch_; }
  // The first `done_count` keys of the batch are dealt with. The others go back to the front.
  void EndBatch(size_t done_count);

  // The next two include the batch. Null if there is no key.
  const Entry* oldest() const;
  size_t size() const { return queue_.size() + batch_.size(); }
  // The keys that a later batch is sure to read: no echo takes them out.
  std::set<std::string> DueKeys() const;
  uint64_t added_count() const { return added_count_; }
  // Whether a comparison may add more, and still leave room for the watches.
  bool has_room() const { return bytes_ <= bytes_max_ / 2; }

  // Whether changes were missed, so that it takes a search to find them.
  bool is_incomplete() const { return is_incomplete_; }
  void MarkIncomplete() { is_incomplete_ = true; }
  void NoteSearchBegins();
  // Whether it has had no room for a key since the last search has ended. More keys wait then.
  bool has_overflowed() const { return has_overflowed_; }
  void set_has_overflowed(bool has_overflowed) { has_overflowed_ = has_overflowed; }
  // Of a search by versions, which the next run can go on with: what it has yet to look at.
  absl::optional<storage::ListRange>& unsearched() { return unsearched_; }

  // The owner's watch has told all changes up to `moment`.
  void NoteMoment(base::Hlc moment);
  // Returns the last of those whose changes have all left the set, or 0. It says nothing of changes
  // that a search has yet to find.
  base::Hlc ReachedMoment();

 private:
  using Queue = std::list<Entry>;
  struct Moment {
    base::Hlc hlc = 0;
    uint64_t added_count = 0;
  };

  // If not, the set becomes incomplete.
  bool HasPlaceFor(absl::string_view key);
  void Merge(Entry entry);
  void Insert(Queue::iterator before, Entry entry);
  Entry Extract(Queue::iterator place);
  bool IsEcho(const base::Version& version) const;

  const size_t bytes_max_;
  Queue queue_;
  std::map<absl::string_view, Queue::iterator> places_;  // By the keys in `queue_`.
  std::vector<Entry> batch_;
  std::deque<std::pair<base::Version, base::Hlc>>
      own_writes_;  // Of each batch, the first and last.
  size_t bytes_ = 0;
  uint64_t added_count_ = 0;
  bool is_incomplete_ = false;
  bool has_overflowed_ = false;
  absl::optional<storage::ListRange> unsearched_;
  Moment reached_;
  Moment awaited_;  // It stays until it is reached, as a set that is never empty would reach none.
  Moment latest_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_DIRTY_SET_H_
