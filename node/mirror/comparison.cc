#include "node/mirror/comparison.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace slipstream::node {
namespace {

constexpr size_t kListsAtOnce = 16;

void DigestBoth(const MirrorSides& sides, const std::vector<storage::ListRange>& ranges,
                gossip::Level level,
                std::function<void(const RangeDigests& edge, const RangeDigests& hub)> then) {
  // The edge first: if it cannot answer, the hub is spared the work.
  const auto ask_hub = [sides, ranges, level, then = std::move(then)](const RangeDigests& edge) {
    const auto conclude = [edge, then](const RangeDigests& hub) { then(edge, hub); };
    sides.hub.Digest(ranges, level, sides.callbacks.OnSuccess(conclude));
  };
  sides.edge.Digest(ranges, level, sides.callbacks.OnSuccess(ask_hub));
}

}  // namespace

void ReadRoots(const MirrorSides& sides, const storage::ListRange& range,
               std::function<void(const MirrorRoots&)> then) {
  DigestBoth(sides, {range}, gossip::Level::kQuorum,
             [then = std::move(then)](const RangeDigests& edge, const RangeDigests& hub) {
               then({.edge = edge.digests[0],
                     .hub = hub.digests[0],
                     .cluster_id = hub.cluster_id,
                     .hub_has_damage = hub.has_damage,
                     .edge_has_damage = edge.has_damage});
             });
}

Comparison::Comparison(const MirrorSides& sides, const ComparisonOptions& options,
                       const storage::ListRange& range, const MirrorRoots& roots)
    : sides_(sides), options_(options) {
  // No digest has a damaged key, but a list may name it. An empty edge needs all of that anyway.
  if (roots.hub_has_damage && roots.edge.count == 0) {
    AddListing(&sides_.hub, range);
    return;
  }
  has_missed_damage_ = roots.hub_has_damage;
  Judge(range, roots.edge, roots.hub);
}

void Comparison::Step(Found then) {
  SLIP_CHECK(!is_done());
  then_ = std::move(then);
  if (!listings_.empty()) return ListSome();
  if (!to_split_.empty() && to_ask_.size() + options_.part_count <= kDigestsMax) return SplitNext();
  Ask();
}

void Comparison::Judge(const storage::ListRange& range, const RangeDigest& edge,
                       const RangeDigest& hub) {
  if (edge == hub) return;
  if (edge.count > 1 && hub.count > 0) {
    const uint64_t stride = (edge.count + options_.part_count - 1) / options_.part_count;
    return to_split_.push_back({.range = range, .stride = stride});
  }
  if (edge.count > 0) AddListing(&sides_.edge, range);
  if (hub.count > 0) AddListing(&sides_.hub, range);
}

void Comparison::AddListing(MirrorSide* side, const storage::ListRange& range) {
  // Where most keys differ, neighbours are listed by one call.
  const auto last = std::find_if(listings_.rbegin(), listings_.rend(),
                                 [side](const Listing& each) { return each.side == side; });
  if (last != listings_.rend() && last->range.end == range.first) {
    last->range.end = range.end;
  } else {
    listings_.push_back({side, range});
  }
}

void Comparison::ListSome() {
  for (; open_count_ < kListsAtOnce && !listings_.empty(); ++open_count_, listings_.pop_front()) {
    const Listing& listing = listings_.front();
    const auto take = [this, listing](MirrorSide::Page page) {
      has_missed_damage_ |= page.has_missed_damage && listing.side == &sides_.hub;
      if (!page.is_last) {
        listings_.push_back({listing.side, {std::move(page.keys.back()), listing.range.end}});
        page.keys.pop_back();
      }
      for (std::string& key : page.keys) found_.push_back(std::move(key));
      if (--open_count_ == 0) EndStep();
    };
    listing.side->List(listing.range, options_.page_keys_max, sides_.callbacks.OnSuccess(take));
  }
}

void Comparison::SplitNext() {
  const auto take = [this](const MirrorSide::Page& page) {
    Split& split = to_split_.back();
    const auto has_all_parts = [&] { return split.part_count + 1 == options_.part_count; };
    for (const std::string& key : page.keys) {
      if (key == split.last_key || has_all_parts()) continue;
      const uint64_t index = split.seen_count++;
      if (index == 0 || index % split.stride != 0) continue;
      to_ask_.push_back({std::exchange(split.range.first, key), key});
      ++split.part_count;
    }
    if (!page.is_last && !has_all_parts()) {
      split.last_key = page.keys.back();
      return SplitNext();
    }
    to_ask_.push_back(std::move(split.range));
    to_split_.pop_back();
    EndStep();
  };
  const Split& split = to_split_.back();
  sides_.edge.List({std::max(split.range.first, split.last_key), split.range.end},
                   options_.page_keys_max, sides_.callbacks.OnSuccess(take));
}

void Comparison::Ask() {
  std::sort(to_ask_.begin(), to_ask_.end(),
            [](const auto& a, const auto& b) { return a.first < b.first; });
  DigestBoth(sides_, to_ask_, gossip::Level::kOne,
             [this](const RangeDigests& edge, const RangeDigests& hub) {
               has_missed_damage_ |= hub.has_damage;
               for (size_t index = 0; index < to_ask_.size(); ++index) {
                 Judge(to_ask_[index], edge.digests[index], hub.digests[index]);
               }
               to_ask_.clear();
               EndStep();
             });
}

void Comparison::EndStep() { std::exchange(then_, nullptr)(std::exchange(found_, {})); }

}  // namespace slipstream::node
