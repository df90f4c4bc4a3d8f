// KeyQuery: what the target of a request for keys says, in its path and in its query.
#ifndef SLIPSTREAM_NODE_GATEWAY_KEY_QUERY_H_
#define SLIPSTREAM_NODE_GATEWAY_KEY_QUERY_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "google/protobuf/duration.pb.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::node {

// Keys in one page of a list.
inline constexpr uint32_t kListLimitDefault = 100;
inline constexpr uint32_t kListLimitMax = 1000;

// The parameters of all routes.
struct KeyQuery {
  v1::Level level = v1::LEVEL_UNSPECIFIED;
  std::string token;
  absl::optional<google::protobuf::Duration> ttl;
  bool has_ttl = false;  // Also for `ttl=none`.
  absl::optional<int64_t> by;
  bool must_exist = false;
  uint32_t limit = kListLimitDefault;
  std::string page_token;  // As in ListRequest.
  bool values = false;
  bool allow_behind = false;
};

// Both functions return INVALID_ARGUMENT (MESSAGE_INVALID) for what they do not understand.

// Reads a query that may have the parameters of `forms`, each of which is spelled "name=WHAT".
absl::StatusOr<KeyQuery> ReadKeyQuery(absl::string_view text,
                                      absl::Span<const absl::string_view> forms);

// Returns the bytes of a key or a prefix that stands in a path.
absl::StatusOr<std::string> PercentDecode(absl::string_view text);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_GATEWAY_KEY_QUERY_H_
