#include "node/mirror/value_check.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "gossip/marks/level.h"
#include "storage/entry.h"

namespace slipstream::node {

ValueCheck::ValueCheck(MirrorState* state, const MirrorSides& sides, Memory* memory)
    : state_(*state), sides_(sides), memory_(memory), rest_(state->options.mirrored.range()) {}

void ValueCheck::Step(std::function<void(Findings)> then) {
  then_ = std::move(then);
  if (!to_ask_.empty()) return Ask();
  page_.clear();
  ListPage();
}

void ValueCheck::ListPage() {
  const auto take = [this](EdgeSide::Writes found) {
    const absl::Time now = state_.host.Now();
    for (Value& each : found.writes) {
      const bool counts = state_.keeps || !storage::IsExpired(each.expires_at_ms, now);
      if (counts && each.digest.has_value()) page_.push_back(std::move(each));
    }
    rest_ = std::move(found.rest);
    const ComparisonOptions& options = state_.options.comparison;
    if (rest_.has_value() && page_.size() < options.part_count * options.page_keys_max)
      return ListPage();
    if (page_.empty()) return EndStep({});
    to_ask_ = {page_};
    Ask();
  };
  sides_.edge.ListWrites(*rest_, /*after=*/0, sides_.callbacks.OnSuccess(take));
}

void ValueCheck::Ask() {
  std::vector<storage::ListRange> ranges;
  for (const Values values : to_ask_) {
    if (ranges.size() == ask_count_max_) break;
    ranges.push_back({values.front().key, values.back().key + '\0'});
  }
  const auto take = [this, count = ranges.size()](const absl::StatusOr<RangeDigests>& hub) {
    TakeDigests(hub, count);
  };
  sides_.hub.Digest(std::move(ranges),
                    has_caught_up_ ? gossip::Level::kOne : gossip::Level::kQuorum,
                    sides_.callbacks.OnOutcome(take));
}

void ValueCheck::TakeDigests(const absl::StatusOr<RangeDigests>& hub, size_t asked_count) {
  // A key may be too long to be a bound at the hub. Its range is found by halving, and then counts
  // as one that differs.
  const bool is_too_long = absl::IsInvalidArgument(hub.status());
  if (!hub.ok() && !is_too_long) return sides_.callbacks.End(hub.status());
  has_caught_up_ = has_caught_up_ || hub.ok();
  if (is_too_long && asked_count > 1) {
    ask_count_max_ = asked_count / 2;
    return EndStep({});
  }
  ask_count_max_ = std::min(2 * ask_count_max_, kDigestsMax);
  Findings findings;
  for (size_t index = 0; index < asked_count; ++index) {
    const Values values = to_ask_.front();
    to_ask_.pop_front();
    Judge(values, hub.ok() ? hub->digests[index] : RangeDigest{.count = 1, .digest = {}}, findings);
  }
  if (to_ask_.empty() && !page_name_.empty()) sound_pages_.insert(page_name_);
  EndStep(std::move(findings));
}

void ValueCheck::Judge(Values values, const RangeDigest& hub, Findings& findings) {
  const RangeDigest edge = DigestOf(values);
  const bool is_page = values.size() == page_.size();
  if (is_page) page_name_ = absl::StrCat(edge.digest.view(), hub.digest.view());
  if (edge == hub || (is_page && memory_ != nullptr && memory_->contains(page_name_)))
    return findings.shared.push_back(values);
  if (values.size() == 1 || hub.count == 0) {
    page_name_.clear();
    return findings.missing.push_back(values);
  }
  const size_t part_count = state_.options.comparison.part_count;
  const size_t stride = (values.size() + part_count - 1) / part_count;
  for (size_t first = 0; first < values.size(); first += stride)
    to_ask_.push_back(values.subspan(first, stride));
}

RangeDigest ValueCheck::DigestOf(Values values) const {
  RangeHasher hasher;
  for (const Value& each : values) {
    hasher.Add(each.key, state_.keeps ? 0 : each.expires_at_ms,
               each.digest.value_or(base::ValueDigest()));
  }
  return hasher.Finish();
}

void ValueCheck::EndStep(Findings findings) {
  if (is_done() && memory_ != nullptr) *memory_ = std::move(sound_pages_);
  std::exchange(then_, nullptr)(std::move(findings));
}

}  // namespace slipstream::node
