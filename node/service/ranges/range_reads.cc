#include "node/service/ranges/range_reads.h"

#include <algorithm>
#include <utility>

#include "base/status_macros.h"

namespace slipstream::node {

absl::StatusOr<ListRun> ListRun::Open(const Consistency* consistency, const ListRequest& request) {
  const Service& service = consistency->service();
  SLIP_ASSIGN_OR_RETURN(const ListOptions options, ListOptionsOf(request, service.limits()));
  SLIP_RETURN_IF_ERROR(consistency->client().grants().CheckRange(options.range, Access::kRead));
  return ListRun(*consistency, options, request.items_max == 0 ? UINT64_MAX : request.items_max);
}

ListRun::ListRun(const Consistency& consistency, const ListOptions& options, uint64_t items_max)
    : options_(options),
      list_(&consistency.service(), options, consistency.behind()),
      items_left_(items_max) {}

absl::StatusOr<ListRun::Page> ListRun::Next(size_t visited_max) {
  ListBounds bounds;
  bounds.items_max = std::min<uint64_t>(items_left_, bounds.items_max);
  bounds.visited_max = visited_max;
  SLIP_ASSIGN_OR_RETURN(ListPage page, list_.Next(bounds));
  items_left_ -= page.items.size();
  return Page{.items = std::move(page.items),
              .next_page_token = page.is_last ? "" : ListTokenOf(options_, page.last_key),
              .step = {.lsn = page.lsn, .is_last = page.is_last || items_left_ == 0}};
}

absl::StatusOr<CountRun> CountRun::Open(const Consistency* consistency,
                                        const RangeRequest& request) {
  const Service& service = consistency->service();
  SLIP_ASSIGN_OR_RETURN(const storage::ListRange range, ListRangeOf(request, service.limits()));
  SLIP_RETURN_IF_ERROR(consistency->client().grants().CheckRange(range, Access::kRead));
  return CountRun(*consistency, range);
}

CountRun::CountRun(const Consistency& consistency, const storage::ListRange& range)
    : count_(&consistency.service(), range, consistency.behind()) {}

absl::StatusOr<CallStep> CountRun::Next(size_t visited_max) {
  SLIP_ASSIGN_OR_RETURN(const bool is_last, count_.Step(visited_max));
  return CallStep{.lsn = count_.lsn(), .is_last = is_last};
}

}  // namespace slipstream::node
