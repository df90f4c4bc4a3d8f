#include "node/service/ranges/range_delete.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "gossip/marks/level.h"
#include "node/replica/replica.h"
#include "node/service/caught_up.h"
#include "node/store/replica_scan.h"

namespace slipstream::node {

absl::StatusOr<RangeDelete> RangeDelete::Open(Consistency* consistency,
                                              const RangeRequest& request) {
  SLIP_ASSIGN_OR_RETURN(storage::ListRange range,
                        DeletedRangeOf(request, consistency->service().limits()));
  SLIP_RETURN_IF_ERROR(consistency->client().grants().CheckRange(range, Access::kWrite));
  SLIP_RETURN_IF_ERROR(consistency->service().CheckWritable(range));
  return RangeDelete(consistency, std::move(range));
}

RangeDelete::RangeDelete(Consistency* consistency, storage::ListRange range)
    : consistency_(*consistency),
      service_(consistency->service()),
      range_(std::move(range)),
      scan_(&service_, range_) {
  // Without an index a list is made by one search after the other, and here no order is wanted.
  if (service_.Read().HasKeyIndex(range_))
    list_.emplace(&service_, ListOptions{.range = range_, .detail = ListDetail::kKeys});
}

void RangeDelete::WhenReady(Then then) {
  // Deletes are the way out of a full disk, so they must not wait for room.
  const bool is_full = service_.replica->store().disk().state() == gossip::DiskState::kFull;
  may_miss_keys_ = is_full && consistency_.level() != gossip::Level::kOne;
  is_full ? consistency_.WhenMet(std::move(then)) : WhenCaughtUp(consistency_, std::move(then));
}

absl::StatusOr<CallStep> RangeDelete::Next(size_t visited_max) {
  shortfall_ = std::max(shortfall_, service_.Read().lag());
  ListBounds bounds;
  bounds.items_max = std::min<size_t>(bounds.items_max, service_.limits().batch_operations_max);
  bounds.bytes_max = std::min<size_t>(bounds.bytes_max, service_.limits().batch_bytes_max);
  bounds.visited_max = visited_max;
  SLIP_ASSIGN_OR_RETURN(const ListPage page, NextKeys(bounds));
  std::vector<storage::Mutation> deletes;
  for (const ListItem& item : page.items) {
    deletes.push_back({.kind = storage::Mutation::Kind::kDelete, .key = item.key, .value = {}});
  }
  SLIP_RETURN_IF_ERROR(service_.replica->CheckLevel(consistency_.level()));
  // Also if there are none yet: a node that takes no writes says so before it searches on.
  SLIP_ASSIGN_OR_RETURN(const storage::WriteResult written,
                        service_.Write(&consistency_.client(), deletes, storage::Atomicity::kEach));
  consistency_.NoteWritten(written.versions, written.bytes);
  deleted_count_ += deletes.size();
  if (page.is_last && may_miss_keys_ && shortfall_ != Shortfall::kNone) {
    return base::WithReason(
        absl::DeadlineExceededError("keys may be left that this node's full disk had no room for; "
                                    "repeat this at another member, or when it has caught up"),
        gossip::kReasonOutcomeUnknown);
  }
  // The range may be empty by deletes whose outcome was unknown. Had this call deleted a key, the
  // marks that cover it would cover this node's earlier deletes too.
  if (page.is_last && deleted_count_ == 0) consistency_.AdoptAllRead();
  return CallStep{.lsn = std::max(page.lsn, written.lsn), .is_last = page.is_last};
}

absl::StatusOr<ListPage> RangeDelete::NextKeys(const ListBounds& bounds) {
  ListPage page;
  if (!damage_.has_value()) {
    SLIP_ASSIGN_OR_RETURN(page, list_.has_value() ? list_->Next(bounds) : ScanOn(bounds));
    if (!page.is_last) return page;
    // Otherwise they would come back when they are healed.
    SLIP_RETURN_IF_ERROR(service_.Read().FindDamage(range_, damage_.emplace()));
    for (const ListItem& item : page.items) damage_->keys.erase(item.key);
  } else {
    page.items.push_back({.key = std::move(damage_->keys.extract(damage_->keys.begin()).value())});
  }
  page.is_last = damage_->keys.empty();
  return page;
}

absl::StatusOr<ListPage> RangeDelete::ScanOn(const ListBounds& bounds) {
  absl::StatusOr<absl::optional<ScanPage>> step = scan_.Next({.after = after_,
                                                              .keys_only = true,
                                                              .items_max = bounds.items_max,
                                                              .visited_max = bounds.visited_max});
  // A damaged record is in quarantine now: the next step passes it by.
  if (absl::IsDataLoss(step.status())) return ListPage{};
  SLIP_ASSIGN_OR_RETURN(absl::optional<ScanPage> scanned, std::move(step));
  if (!scanned.has_value()) return ListPage{};
  after_ = scanned->last_key_id;
  ListPage page{.is_last = !after_.has_value(), .lsn = scanned->lsn};
  for (ScanItem& item : scanned->items) {
    if (range_.Contains(item.record.key)) page.items.push_back({.key = std::move(item.record.key)});
  }
  return page;
}

}  // namespace slipstream::node
