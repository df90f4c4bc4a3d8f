#include "node/service/range_cursors.h"

#include <algorithm>
#include <utility>

#include "base/status_macros.h"

namespace slipstream::node {

RangeCursor::RangeCursor(const Service* service, storage::ListRange range, Behind behind)
    : service_(service), behind_(behind), rest_(std::move(range)) {}

absl::Status RangeCursor::CheckShortfall() const {
  return behind_ == Behind::kAllowed ? absl::OkStatus() : RefusalOf(shortfall_);
}

bool RangeCursor::MayPassBy(const ReadView& view, const absl::Status& status) const {
  return behind_ == Behind::kAllowed && absl::IsDataLoss(status) &&
         view.quarantine_arrival_count() != arrival_count_;
}

absl::StatusOr<bool> RangeCursor::BeginStep(const ReadView& view) {
  arrival_count_ = view.quarantine_arrival_count();
  // It says best why there is a gap.
  if (behind_ != Behind::kAllowed) SLIP_RETURN_IF_ERROR(view.CheckKnown(rest_));
  const Shortfall found = view.ShortfallOf(rest_);
  // A debt that arises later is of writes that the call need not show.
  const bool counts = !std::exchange(has_begun_, true) || found > Shortfall::kCatchingUp ||
                      service_->replica->store().floors().is_stale();
  if (counts) shortfall_ = std::max(shortfall_, found);
  SLIP_RETURN_IF_ERROR(CheckShortfall());
  SLIP_ASSIGN_OR_RETURN(const bool is_searching, view.SearchLostValues());
  if (is_searching) return false;
  SLIP_RETURN_IF_ERROR(view.FindDamage(rest_, damage_));
  return true;
}

absl::Status RangeCursor::EndStep(const ReadView& view, absl::Span<const ListItem> listed,
                                  const storage::ListRange* rest) {
  SLIP_RETURN_IF_ERROR(view.FindDamage(rest_, damage_));
  if (rest != nullptr) rest_ = *rest;
  if (damage_.is_empty()) return absl::OkStatus();
  // The key was healed in time, or the index has named it.
  for (const ListItem& item : listed) damage_.keys.erase(item.key);
  const auto is_passed = [rest](const std::string& key) {
    return rest == nullptr || !rest->Contains(key);
  };
  if (damage_.has_unnamed || std::any_of(damage_.keys.begin(), damage_.keys.end(), is_passed))
    shortfall_ = Shortfall::kDamage;
  return CheckShortfall();
}

ListCursor::ListCursor(const Service* service, const ListOptions& options, Behind behind)
    : RangeCursor(service, RestOf(options.range, options.order, options.after), behind),
      options_(options),
      list_(service->replica->List(options)) {}

absl::StatusOr<ListPage> ListCursor::Next(const ListBounds& bounds, Expired expired) {
  const ReadView view = TakeView();
  SLIP_ASSIGN_OR_RETURN(const bool may_read, BeginStep(view));
  if (!may_read) return ListPage{.last_key = options_.after};
  absl::StatusOr<ListPage> page =
      list_->Next(bounds, expired == Expired::kShown ? absl::UnixEpoch() : view.now());
  if (MayPassBy(view, page.status())) {
    list_.emplace(service().replica->List(options_));
    return ListPage{.last_key = options_.after};
  }
  SLIP_RETURN_IF_ERROR(page.status());
  options_.after = list_->last_key();
  const storage::ListRange rest = list_->rest();
  SLIP_RETURN_IF_ERROR(EndStep(view, page->items, page->is_last ? nullptr : &rest));
  return page;
}

CountCursor::CountCursor(const Service* service, const storage::ListRange& range, Behind behind)
    : RangeCursor(service, range, behind), count_(service->replica->Count(range)) {}

absl::StatusOr<bool> CountCursor::Step(size_t visited_max) {
  const ReadView view = TakeView();
  SLIP_ASSIGN_OR_RETURN(const bool may_read, BeginStep(view));
  if (!may_read) return false;
  SLIP_ASSIGN_OR_RETURN(const bool is_last, count_.Step(visited_max, view.now()));
  SLIP_RETURN_IF_ERROR(EndStep(view));
  return is_last;
}

ScanCursor::ScanCursor(const Service* service, const storage::ListRange& range, Behind behind)
    : RangeCursor(service, range, behind) {}

absl::StatusOr<absl::optional<ScanPage>> ScanCursor::Next(const ScanOptions& options) {
  const ReadView view = TakeView();
  SLIP_ASSIGN_OR_RETURN(const bool may_read, BeginStep(view));
  if (!may_read) return absl::nullopt;
  absl::StatusOr<ScanPage> page = ScanStore(service().replica->store(), options, view.now());
  if (MayPassBy(view, page.status())) return absl::nullopt;
  SLIP_RETURN_IF_ERROR(page.status());
  SLIP_RETURN_IF_ERROR(EndStep(view));
  return *std::move(page);
}

}  // namespace slipstream::node
