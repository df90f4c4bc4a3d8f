#include "cli/sessions/batch_calls.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "cli/client/expiry.h"

namespace slipstream::cli {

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
  if (first.expires_at_ms() != 0) ReplaceExpiryByTtl(first, client.Now());
  if (first.has_ttl()) *put.mutable_ttl() = first.ttl();
  request.clear_operations();
  if (!request.preconditions().empty()) SLIP_RETURN_IF_ERROR(client.Transact(request).status());
  SLIP_ASSIGN_OR_RETURN(const v1::PutResponse response, client.Put(put));
  return response.superseded().size();
}

}  // namespace slipstream::cli
