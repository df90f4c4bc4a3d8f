#include "node/service/range_cursors.h"

#include <algorithm>
#include <utility>

#include "base/error_reason.h"
#include "base/status_macros.h"

namespace slipstream::node {

RangeCursor::RangeCursor(const Service* service, storage::ListRange range)
    : service_(service), rest_(std::move(range)) {}

absl::Status RangeCursor::CheckComplete() const {
  if (shortfall_ != Shortfall::kDamage) return absl::OkStatus();
  return base::WithReason(absl::DataLossError(Describe(shortfall_)), base::kReasonRecordDamaged);
}

absl::StatusOr<bool> RangeCursor::BeginStep(const ReadView& view) {
  SLIP_RETURN_IF_ERROR(view.CheckKnown(rest_));
  SLIP_ASSIGN_OR_RETURN(const bool is_searching, view.SearchLostValues());
  if (is_searching) return false;
  shortfall_ = std::max(shortfall_, view.lag());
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
  return absl::OkStatus();
}

ListCursor::ListCursor(const Service* service, const ListOptions& options)
    : RangeCursor(service, RestOf(options.range, options.order, options.after)),
      list_(service->replica->List(options)) {}

absl::StatusOr<ListPage> ListCursor::Next(const ListBounds& bounds, Expired expired) {
  const ReadView view = TakeView();
  SLIP_ASSIGN_OR_RETURN(const bool may_read, BeginStep(view));
  if (!may_read) return ListPage{.last_key = list_.last_key()};
  SLIP_ASSIGN_OR_RETURN(
      ListPage page,
      list_.Next(bounds, expired == Expired::kShown ? absl::UnixEpoch() : view.now()));
  const storage::ListRange rest = list_.rest();
  SLIP_RETURN_IF_ERROR(EndStep(view, page.items, page.is_last ? nullptr : &rest));
  return page;
}

CountCursor::CountCursor(const Service* service, const storage::ListRange& range)
    : RangeCursor(service, range), count_(service->replica->Count(range)) {}

absl::StatusOr<bool> CountCursor::Step(size_t visited_max) {
  const ReadView view = TakeView();
  SLIP_ASSIGN_OR_RETURN(const bool may_read, BeginStep(view));
  if (!may_read) return false;
  SLIP_ASSIGN_OR_RETURN(const bool is_last, count_.Step(visited_max, view.now()));
  SLIP_RETURN_IF_ERROR(EndStep(view));
  return is_last;
}

ScanCursor::ScanCursor(const Service* service, const storage::ListRange& range)
    : RangeCursor(service, range), store_(&service->replica->store()) {}

absl::StatusOr<absl::optional<ScanPage>> ScanCursor::Next(const ScanOptions& options) {
  const ReadView view = TakeView();
  SLIP_ASSIGN_OR_RETURN(const bool may_read, BeginStep(view));
  if (!may_read) return absl::nullopt;
  SLIP_ASSIGN_OR_RETURN(ScanPage page, ScanStore(*store_, options, view.now()));
  SLIP_RETURN_IF_ERROR(EndStep(view));
  return page;
}

}  // namespace slipstream::node
