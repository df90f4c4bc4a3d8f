#include "cli/mirror/offers.h"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

// An edge changes the anchor of its upload with each batch.
constexpr int kAnchorTriesMax = 20;

absl::StatusOr<node::Anchor> ReadAnchor(const std::string& prefix, Client& serial) {
  const absl::StatusOr<v1::GetResponse> read = serial.Get(node::AnchorKeyOf(prefix));
  if (!read.ok() && !absl::IsNotFound(read.status())) return read.status();
  if (const auto anchor = node::ParseAnchor(read.ok() ? read->value() : "")) return *anchor;
  return absl::NotFoundError(absl::StrCat("the hub has no anchor for ", Quote(prefix)));
}

// No prefix has a comma.
std::string PrefixOfOffer(absl::string_view key) {
  return std::string(absl::StripPrefix(key.substr(0, key.find(',')), node::kAnchorPrefix));
}

}  // namespace

void AddOffer(absl::string_view key, absl::string_view value, Offers& offers) {
  const std::string prefix = PrefixOfOffer(key);
  uint64_t bytes = 0;
  if (key == node::BytesMaxKeyOf(prefix)) {
    if (absl::SimpleAtoi(value, &bytes)) offers.bytes_max[prefix] = bytes;
  } else if (key == node::RemovedAnchorKeyOf(prefix)) {
    if (const auto anchor = node::ParseRemoved(value)) offers.removed[prefix] = *anchor;
  } else if (key == node::AnchorKeyOf(prefix)) {
    if (const auto anchor = node::ParseAnchor(value)) offers.anchors[prefix] = *anchor;
  }
}

absl::StatusOr<std::unique_ptr<Client>> ConnectAt(v1::Level level, const Session& session) {
  SLIP_ASSIGN_OR_RETURN(Consistency consistency, Consistency::Open(level, /*token_path=*/""));
  // A hub may be an edge of another, and its own members are what is meant here.
  Nodes nodes = session.nodes;
  nodes.on_level_at_edge = nullptr;
  return Client::Connect(nodes, session.timeout, std::move(consistency));
}

absl::StatusOr<Offers> ReadOffers(Client& client) {
  v1::ListRequest request;
  request.mutable_range()->set_prefix(std::string(node::kAnchorPrefix));
  Offers offers;
  while (true) {
    // Values that were set aside may be many, so they are counted and passed over.
    std::string aside;
    const absl::Status listed = client.List(request, [&](const Client::Items& items) {
      for (const auto& item : items) {
        aside = PrefixOfOffer(item.key());
        if (absl::StartsWith(item.key(), node::ReplacedAtHubPrefixOf(aside)))
          return absl::CancelledError();
        AddOffer(item.key(), item.value(), offers);
        aside.clear();
      }
      return absl::OkStatus();
    });
    if (!absl::IsCancelled(listed) || aside.empty()) {
      SLIP_RETURN_IF_ERROR(listed);
      return offers;
    }
    v1::CountRequest count;
    v1::KeyRange& range = *count.mutable_range();
    range.set_prefix(node::ReplacedAtHubPrefixOf(aside));
    SLIP_ASSIGN_OR_RETURN(const v1::CountResponse counted, client.Count(count, kCountTimeout));
    offers.replaced_counts[aside] = counted.count();
    request.mutable_range()->set_from(storage::RangeOfPrefix(range.prefix()).end.value_or(""));
  }
}

// A node catches up for a digest, but not for a list.
absl::StatusOr<Offers> ReadCurrentOffers(Client& client) {
  SLIP_RETURN_IF_ERROR(client.RootOfPrefix(node::kAnchorPrefix, kCountTimeout).status());
  return ReadOffers(client);
}

absl::Status ChangeAnchor(const std::string& prefix, Client& serial,
                          absl::FunctionRef<absl::Status(const node::Anchor&)> change) {
  for (int try_count = 1;; ++try_count) {
    SLIP_ASSIGN_OR_RETURN(const node::Anchor anchor, ReadAnchor(prefix, serial));
    const absl::Status status = change(anchor);
    if (!absl::IsAborted(status) || try_count == kAnchorTriesMax) return status;
  }
}

absl::Status SwapAnchor(const std::string& prefix, const absl::optional<node::Anchor>& before,
                        const absl::optional<node::Anchor>& after, Client& serial) {
  v1::TransactRequest request;
  v1::Operation& write = *request.add_operations();
  write.set_kind(after.has_value() ? v1::OPERATION_KIND_PUT : v1::OPERATION_KIND_DELETE);
  write.set_key(node::AnchorKeyOf(prefix));
  if (after.has_value()) write.set_value(ToString(*after));
  v1::Precondition& condition = *request.add_preconditions();
  condition.set_key(write.key());
  before.has_value() ? condition.set_value(ToString(*before)) : condition.set_present(false);
  return serial.Transact(request).status();
}

absl::Status PutKey(std::string key, std::string value, uint64_t expires_at_ms, Client& client) {
  v1::TransactRequest request;
  v1::Operation& put = *request.add_operations();
  put.set_kind(v1::OPERATION_KIND_PUT);
  put.set_key(std::move(key));
  put.set_value(std::move(value));
  put.set_expires_at_ms(expires_at_ms);
  return client.Transact(request).status();
}

}  // namespace slipstream::cli
