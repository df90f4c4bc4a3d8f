#include "node/service/ranges/list_request.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/types/optional.h"
#include "base/coding.h"
#include "base/digest.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "node/service/field_error.h"
#include "storage/quoted_key.h"

namespace slipstream::node {
namespace {

// A page token is this byte, the first bytes of a digest of the range and the order, and the last
// key. Only node/page/web/src/keys/calls.ts looks into it. Those of scans begin with another byte.
constexpr char kListTokenVersion = 2;
constexpr size_t kTokenDigestBytes = 8;

// Returns how the tokens of a list begin.
std::string TokenHead(const storage::ListRange& range, storage::KeyOrder order) {
  char first_bytes[sizeof(uint32_t)];
  base::StoreLittle<uint32_t>(static_cast<uint32_t>(range.first.size()), first_bytes);
  const base::Digest digest = base::Sha256(absl::StrCat(
      order == storage::KeyOrder::kRising ? "rising" : "falling",
      range.end.has_value() ? " to " : " all ", absl::string_view(first_bytes, sizeof(first_bytes)),
      range.first, range.end.value_or("")));
  return absl::StrCat(absl::string_view(&kListTokenVersion, 1),
                      digest.view().substr(0, kTokenDigestBytes));
}

// Returns the key after which the list of `token` goes on.
absl::StatusOr<std::string> ParseToken(absl::string_view token, const storage::ListRange& range,
                                       storage::KeyOrder order) {
  const std::string head = TokenHead(range, order);
  const absl::string_view key = token.substr(std::min(token.size(), head.size()));
  const bool is_token = token[0] == kListTokenVersion && token.size() >= head.size();
  if (is_token && !absl::StartsWith(token, head)) {
    return InvalidField("page_token",
                        "is of another list; send it with the range and the reverse of the call "
                        "that returned it");
  }
  if (!is_token || (!key.empty() && !range.Contains(key)) ||
      key.size() > storage::Limits{}.key_bytes_max) {
    return InvalidField("page_token",
                        "is none that a list has returned; send a next_page_token as it came");
  }
  return std::string(key);
}

}  // namespace

absl::Status CheckBoundSize(absl::string_view field, absl::string_view bound,
                            const storage::Limits& limits) {
  if (bound.size() <= limits.key_bytes_max) return absl::OkStatus();
  return base::WithReason(
      absl::InvalidArgumentError(absl::StrCat(field, ": ", bound.size(), " bytes, of at most ",
                                              limits.key_bytes_max, ", as no key is longer")),
      base::kReasonKeySize);
}

absl::StatusOr<storage::ListRange> ListRangeOf(const RangeRequest& request,
                                               const storage::Limits& limits) {
  SLIP_RETURN_IF_ERROR(CheckBoundSize("range.prefix", request.prefix, limits));
  SLIP_RETURN_IF_ERROR(CheckBoundSize("range.from", request.from, limits));
  SLIP_RETURN_IF_ERROR(CheckBoundSize("range.to", request.to, limits));
  storage::ListRange range{.first = std::string(request.from), .end = absl::nullopt};
  if (!request.to.empty()) range.end = std::string(request.to);
  if (range.end.has_value() && range.first > *range.end) {
    return InvalidField(
        "range.from", absl::StrCat(storage::QuotedKey(request.from), " is greater than range.to, ",
                                   storage::QuotedKey(request.to), "; swap them"));
  }
  return storage::Intersect(storage::RangeOfPrefix(request.prefix), range);
}

absl::StatusOr<storage::ListRange> DeletedRangeOf(const RangeRequest& request,
                                                  const storage::Limits& limits) {
  if (request.prefix.empty() && request.from.empty() && request.to.empty()) {
    return InvalidField("range",
                        "has no condition; to delete all keys, set range.from to the byte 0");
  }
  return ListRangeOf(request, limits);
}

absl::StatusOr<ListOptions> ListOptionsOf(const ListRequest& request,
                                          const storage::Limits& limits) {
  ListOptions options;
  SLIP_ASSIGN_OR_RETURN(options.range, ListRangeOf(request.range, limits));
  options.order = request.order;
  options.detail = request.detail;
  if (!request.page_token.empty()) {
    SLIP_ASSIGN_OR_RETURN(options.after,
                          ParseToken(request.page_token, options.range, options.order));
  }
  return options;
}

std::string ListTokenOf(const ListOptions& options, absl::string_view last_key) {
  return absl::StrCat(TokenHead(options.range, options.order), last_key);
}

}  // namespace slipstream::node
