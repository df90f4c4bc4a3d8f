#include "node/mirror/skipped_keys.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/quoted_key.h"

namespace slipstream::node {

void SkippedKeys::Add(const std::string& key, Skip skip) {
  if (named_.size() < kNamedMax) {
    named_[key] = std::move(skip);
    return;
  }
  Skip& kind = unnamed_[skip.until];
  skip.is_gap = skip.is_gap || kind.is_gap;
  kind = std::move(skip);
}

absl::Status SkippedKeys::problem() const {
  if (named_.empty() && unnamed_.empty()) return absl::OkStatus();
  const absl::Status& why =
      named_.empty() ? unnamed_.begin()->second.why : named_.begin()->second.why;
  const std::string keys = named_.empty()
                               ? "many keys"
                               : absl::StrCat(storage::QuotedKey(named_.begin()->first),
                                              named_.size() > 1 ? " and other keys" : "");
  return {why.code(), absl::StrCat("it skips ", keys, ": ", why.message())};
}

std::vector<storage::ListRange> SkippedKeys::Gaps(const storage::ListRange& whole) const {
  for (const auto& [until, skip] : unnamed_) {
    if (skip.is_gap) return {whole};
  }
  std::vector<storage::ListRange> gaps;
  for (const auto& [key, skip] : named_) {
    if (skip.is_gap) gaps.push_back({key, key + '\0'});
  }
  return gaps;
}

void SkippedKeys::Retry(Room room, absl::Time now, DirtySet& dirty) {
  bool has_probe = false;
  for (const auto& [key, skip] : named_) {
    const bool is_due = skip.until == Until::kRoom
                            ? !std::exchange(has_probe, true) || room == Room::kFound
                            : skip.until == Until::kLater;
    if (is_due) dirty.Add(key, now);
  }
  const size_t erased_count = std::erase_if(unnamed_, [&](const auto& kind) {
    return named_.empty() || kind.first == Until::kLater ||
           (kind.first == Until::kRoom && (room == Room::kFound || !has_probe));
  });
  if (erased_count > 0) dirty.MarkIncomplete();
}

bool SkippedKeys::waits_for_room(const std::string& key) const {
  const auto found = named_.find(key);
  return found != named_.end() && found->second.until == Until::kRoom;
}

}  // namespace slipstream::node
