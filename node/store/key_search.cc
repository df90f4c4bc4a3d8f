#include "node/store/key_search.h"

#include <iterator>
#include <utility>

#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "node/store/replica_scan.h"

namespace slipstream::node {
namespace {

// Of a key in a set, beside its bytes, about.
constexpr size_t kNodeBytes = 80;

}  // namespace

KeySearch::KeySearch(ReplicaStore* store, storage::ListRange range, storage::KeyOrder order)
    : store_(store), order_(order), range_(std::move(range)) {}

absl::StatusOr<bool> KeySearch::Step(size_t visited_max, absl::Time now) {
  SLIP_ASSIGN_OR_RETURN(ScanPage page, ScanStore(*store_,
                                                 {.after = after_,
                                                  .keys_only = true,
                                                  .items_max = visited_max,
                                                  .visited_max = visited_max},
                                                 now));
  for (ScanItem& item : page.items) Add(std::move(item.record.key));
  after_ = page.last_key_id;
  return !after_.has_value();
}

void KeySearch::Add(std::string key) {
  if (!range_.Contains(key)) return;
  const size_t key_bytes = key.size();
  if (found_.insert(std::move(key)).second) found_bytes_ += key_bytes;
  while (found_.size() > kKeysMax || found_bytes_ > kKeyBytesMax) {
    // The last one goes, and with it all that would come behind it.
    has_more_ = true;
    const bool rises = order_ == storage::KeyOrder::kRising;
    const auto last = rises ? std::prev(found_.end()) : found_.begin();
    found_bytes_ -= last->size();
    if (rises) {
      range_.end = *last;
    } else {
      range_.first = *last + '\0';
    }
    found_.erase(last);
  }
}

storage::KeyBatch KeySearch::found() const {
  storage::KeyBatch keys;
  if (order_ == storage::KeyOrder::kRising) {
    for (const std::string& key : found_) keys.Add(key);
  } else {
    for (auto key = found_.rbegin(); key != found_.rend(); ++key) keys.Add(*key);
  }
  return keys;
}

size_t KeySearch::memory_bytes() const { return found_bytes_ + found_.size() * kNodeBytes; }

}  // namespace slipstream::node
