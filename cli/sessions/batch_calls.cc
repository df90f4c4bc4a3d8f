#include "cli/sessions/batch_calls.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "base/ttl.h"

namespace slipstream::cli {

// Every released node knows a time to live. Only a key that outlives the longest one, as that of a
// Redis client may, needs the moment itself.
void SetExpiry(uint64_t expires_at_ms, int64_t now_ms, v1::Operation& put) {
  if (expires_at_ms == 0) return;
  const uint64_t left_ms = expires_at_ms - now_ms;
  if (absl::Milliseconds(left_ms) > base::kTtlMax) return put.set_expires_at_ms(expires_at_ms);
  put.mutable_ttl()->set_seconds(static_cast<int64_t>(left_ms / 1000));
  put.mutable_ttl()->set_nanos(static_cast<int32_t>(left_ms % 1000 * 1'000'000));
}

absl::StatusOr<v1::MultiGetResponse> ReadSomeKeys(absl::Span<const std::string> keys,
                                                  Client& client) {
  v1::MultiGetRequest request;
  for (const std::string& key : keys) request.add_keys(key);
  SLIP_ASSIGN_OR_RETURN(v1::MultiGetResponse response, client.MultiGet(request));
  if (!response.items().empty() && response.items_size() <= request.keys_size()) return response;
  return absl::InternalError(absl::StrCat(client.endpoint(), " answered ", keys.size(),
                                          " keys with ", response.items_size()));
}

absl::StatusOr<uint64_t> SendBatch(v1::TransactRequest request, Client& client) {
  constexpr size_t kTransactBytesMax = 4 << 20;
  v1::Operation& first = *request.mutable_operations(0);
  if (request.operations_size() > 1 ||
      first.key().size() + first.value().size() <= kTransactBytesMax) {
    SLIP_ASSIGN_OR_RETURN(const v1::TransactResponse response, client.Transact(request));
    return response.superseded().size();
  }
  v1::PutRequest put;
  put.set_key(first.key());
  put.set_value(std::move(*first.mutable_value()));
  if (first.has_ttl()) *put.mutable_ttl() = first.ttl();
  request.clear_operations();
  if (!request.preconditions().empty()) SLIP_RETURN_IF_ERROR(client.Transact(request).status());
  SLIP_ASSIGN_OR_RETURN(const v1::PutResponse response, client.Put(put));
  return response.superseded().size();
}

}  // namespace slipstream::cli
