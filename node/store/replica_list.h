// ReplicaList: a replica's live keys in byte order, a page at a time.
//
// The keys come from the engine's index. Where it has none, or is still building it, a KeySearch
// finds them, which takes many steps for some pages; as soon as there is a whole index, the list
// goes on with that.
#ifndef SLIPSTREAM_NODE_STORE_REPLICA_LIST_H_
#define SLIPSTREAM_NODE_STORE_REPLICA_LIST_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "node/store/key_search.h"
#include "node/store/replica_store.h"
#include "storage/entry.h"
#include "storage/key_list.h"

namespace slipstream::node {

// What is said of each key.
enum class ListDetail : uint8_t {
  kKeys,      // The key alone: nothing is looked up.
  kVersions,  // Also its version and expiry.
  kValues,    // Also its value.
};

struct ListOptions {
  storage::ListRange range;
  storage::KeyOrder order = storage::KeyOrder::kRising;
  ListDetail detail = ListDetail::kValues;
  std::string after;  // Only keys that come after this one; empty: all.
};

// Of one page.
struct ListBounds {
  size_t items_max = 1000;
  size_t bytes_max = 1 << 20;   // Of keys and values, but for a single item that is larger.
  size_t visited_max = 10'000;  // Keys that are looked at, at most, about.
};

struct ListItem {
  std::string key;
  std::string value;
  base::Version version;
  uint64_t expires_at_ms = 0;
};

struct ListPage {
  std::vector<ListItem> items;  // In order; may be empty, though the list goes on.
  std::string last_key;         // The list goes on after it; empty: it is still at its beginning.
  bool is_last = false;
  storage::Lsn lsn = 0;
};

// Returns the keys of `range` that come after `key`, if that is not empty.
storage::ListRange RestOf(storage::ListRange range, storage::KeyOrder order,
                          const std::string& key);

// Each key that it gives was live at some moment of the list's life, and what is live all the while
// is given once. Not thread-safe.
class ReplicaList {
 public:
  // `store` must outlive the list.
  ReplicaList(ReplicaStore* store, ListOptions options);

  // Reads on. If a value that is asked for is damaged, the list ends with DATA_LOSS that names the
  // key; the next list passes it by. Where there is no index, every damaged record ends a list of
  // values, with its key_id: nobody can tell its key. Other errors as Engine::VisitEntries.
  absl::StatusOr<ListPage> Next(const ListBounds& bounds, absl::Time now);

  // As ListPage::last_key, and the keys that come after it.
  const std::string& last_key() const { return after_; }
  storage::ListRange rest() const { return RestOf(options_.range, options_.order, after_); }
  // What the list keeps between two pages.
  size_t memory_bytes() const;

 private:
  absl::Status FindKeys(const ListBounds& bounds, absl::Time now);
  absl::Status ReadIndex(storage::KeyList& index, const ListBounds& bounds, absl::Time now);
  absl::Status Search(const storage::ListRange& rest, size_t visited_max, absl::Time now);
  absl::Status AddItems(const ListBounds& bounds, const ReadView& view, ListPage& page);

  ReplicaStore* const store_;
  const ListOptions options_;
  std::string after_;   // The last key that was given, or passed by.
  std::string passed_;  // The same once all of `keys_` were dealt with; empty: the last of them.
  storage::KeyBatch keys_;
  size_t next_key_ = 0;        // The first of `keys_` that was not dealt with.
  bool has_last_key_ = false;  // `keys_` goes to the end of the range.
  size_t page_count_ = 1;      // For so many pages the index is read next.
  absl::optional<KeySearch> search_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_REPLICA_LIST_H_
