// What the calls on ranges of keys ask for, how that is checked, and the page tokens of lists.
#ifndef SLIPSTREAM_NODE_SERVICE_RANGES_LIST_REQUEST_H_
#define SLIPSTREAM_NODE_SERVICE_RANGES_LIST_REQUEST_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "node/store/replica_list.h"
#include "storage/key_list.h"
#include "storage/options.h"

namespace slipstream::node {

// The conditions on a key, as a client names them. An empty one holds for every key. This and
// ListRequest refer to the bytes of their request.
struct RangeRequest {
  absl::string_view prefix = {};
  absl::string_view from = {};
  absl::string_view to = {};  // Keys are below it.
};

struct ListRequest {
  RangeRequest range = {};
  storage::KeyOrder order = storage::KeyOrder::kRising;
  ListDetail detail = ListDetail::kValues;
  absl::string_view page_token = {};
  uint64_t items_max = 0;  // 0: all.
};

// All functions are thread-safe. Where nothing else is said, they return INVALID_ARGUMENT
// (MESSAGE_INVALID) that names the field and says what to do.

// INVALID_ARGUMENT (KEY_SIZE) if `bound`, of the field `field`, is longer than any key.
absl::Status CheckBoundSize(absl::string_view field, absl::string_view bound,
                            const storage::Limits& limits);

// Returns the keys that `request` means. Errors as CheckBoundSize; refuses a `from` above `to`.
absl::StatusOr<storage::ListRange> ListRangeOf(const RangeRequest& request,
                                               const storage::Limits& limits);
// The same for a range that will be deleted: refuses one without any condition.
absl::StatusOr<storage::ListRange> DeletedRangeOf(const RangeRequest& request,
                                                  const storage::Limits& limits);

// Returns which list `request` asks for. Errors as ListRangeOf; refuses a page token that is none
// or of another list.
absl::StatusOr<ListOptions> ListOptionsOf(const ListRequest& request,
                                          const storage::Limits& limits);

// Returns the page token with which the list of `options` goes on after `last_key`, or begins if
// that is empty. Every node takes it, for ever.
std::string ListTokenOf(const ListOptions& options, absl::string_view last_key);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_RANGES_LIST_REQUEST_H_
