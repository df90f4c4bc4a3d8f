#include "node/service/ranges/range_delete.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "gossip/marks/level.h"
#include "gossip/marks/majority_view.h"
#include "node/replica/replica.h"
#include "node/service/caught_up.h"
#include "node/store/replica_scan.h"

namespace slipstream::node {

void WhenReadyToDelete(Consistency& consistency, storage::ListRange range, Done<Shortfall> done) {
  ReplicaStore& store = consistency.service().replica->store();
  // Deletes are the way out of a full disk, so they must not wait for room.
  const bool is_full = store.disk().state() == gossip::DiskState::kFull;
  Then judge = [&consistency, &store, is_full, range = std::move(range),
                done = std::move(done)](const absl::Status& status) mutable {
    if (!status.ok()) return done(status);
    const std::shared_ptr<const gossip::MajorityView> voters = store.feed().view();
    const auto is_covered = [&store](const auto& marks) { return store.ledger().Covers(marks); };
    const bool lacks_room = is_full && !std::ranges::all_of(voters->marks, is_covered);
    done(std::max(consistency.Read().ShortfallOf(range),
                  lacks_room ? Shortfall::kCatchingUp : Shortfall::kNone));
  };
  is_full ? consistency.WhenMet(std::move(judge)) : WhenCaughtUp(consistency, std::move(judge));
}

absl::Status CheckAllDeleted(Shortfall shortfall) {
  if (shortfall == Shortfall::kNone) return absl::OkStatus();
  return base::WithReason(
      absl::DeadlineExceededError(absl::StrCat("keys may be left, so repeat this at another member "
                                               "or later: ",
                                               Describe(shortfall))),
      gossip::kReasonOutcomeUnknown);
}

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
      scan_(&service_, range_, Behind::kAllowed) {
  // Without an index a list is made by one search after the other, and here no order is wanted.
  if (service_.Read().HasKeyIndex(range_))
    list_.emplace(&service_, ListOptions{.range = range_, .detail = ListDetail::kKeys},
                  Behind::kAllowed);
}

void RangeDelete::WhenReady(Then then) {
  WhenReadyToDelete(consistency_, range_,
                    [this, then = std::move(then)](absl::StatusOr<Shortfall> shortfall) mutable {
                      shortfall_ = shortfall.value_or(Shortfall::kNone);
                      then(shortfall.status());
                    });
}

absl::StatusOr<CallStep> RangeDelete::Next(size_t visited_max) {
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
  if (page.is_last && consistency_.behind() != Behind::kAllowed)
    SLIP_RETURN_IF_ERROR(CheckAllDeleted(shortfall_));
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
    if (damage_->has_unnamed) shortfall_ = Shortfall::kDamage;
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
