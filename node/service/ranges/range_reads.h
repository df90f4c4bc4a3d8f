// ListRun and CountRun: the calls that read a range of keys, in bounded steps.
//
// The Consistency must outlive the run, and WhenCaughtUp comes before the first step. A step may
// wait for the disk, and looks at some `visited_max` entries at most.
#ifndef SLIPSTREAM_NODE_SERVICE_RANGES_RANGE_READS_H_
#define SLIPSTREAM_NODE_SERVICE_RANGES_RANGE_READS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "node/service/consistency.h"
#include "node/service/range_cursors.h"
#include "node/service/ranges/list_request.h"
#include "node/store/replica_list.h"

namespace slipstream::node {

// Not thread-safe.
class ListRun {
 public:
  struct Page {
    std::vector<ListItem> items;
    std::string next_page_token;  // Empty at the end of the range.
    CallStep step;
  };

  // Errors as ListOptionsOf and Grants::CheckRange.
  static absl::StatusOr<ListRun> Open(const Consistency* consistency, const ListRequest& request);

  // Errors as ListCursor::Next.
  absl::StatusOr<Page> Next(size_t visited_max);

  Shortfall shortfall() const { return list_.shortfall(); }
  ListDetail detail() const { return options_.detail; }
  // What it keeps between two steps.
  size_t memory_bytes() const { return list_.memory_bytes(); }

 private:
  ListRun(const Consistency& consistency, const ListOptions& options, uint64_t items_max);

  const ListOptions options_;
  ListCursor list_;
  uint64_t items_left_;
};

// Not thread-safe.
class CountRun {
 public:
  // Errors as ListRangeOf and Grants::CheckRange.
  static absl::StatusOr<CountRun> Open(const Consistency* consistency, const RangeRequest& request);

  // Errors as CountCursor::Step.
  absl::StatusOr<CallStep> Next(size_t visited_max);

  Shortfall shortfall() const { return count_.shortfall(); }
  uint64_t count() const { return count_.count(); }

 private:
  CountRun(const Consistency& consistency, const storage::ListRange& range);

  CountCursor count_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_RANGES_RANGE_READS_H_
