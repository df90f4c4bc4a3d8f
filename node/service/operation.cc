#include "node/service/operation.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "base/ttl.h"
#include "node/service/field_error.h"

namespace slipstream::node {
namespace {

absl::Status BatchTooLarge(size_t size, absl::string_view what, size_t size_max) {
  return base::WithReason(absl::InvalidArgumentError(
                              absl::StrCat("batch of ", size, " ", what, ", more than ", size_max)),
                          base::kReasonBatchSize);
}

}  // namespace

absl::Status CheckGrants(absl::Span<const Operation> operations, const Grants& grants) {
  if (!grants.is_limited()) return absl::OkStatus();
  for (const Operation& operation : operations) {
    SLIP_RETURN_IF_ERROR(grants.CheckKey(operation.key, AccessFor({&operation, 1})));
  }
  return absl::OkStatus();
}

absl::Status CheckTtl(absl::Duration ttl) {
  if (ttl > absl::ZeroDuration() && ttl <= base::kTtlMax) return absl::OkStatus();
  return InvalidField("ttl", absl::StrCat(absl::ToInt64Seconds(ttl), " s and ",
                                          absl::ToInt64Nanoseconds(ttl % absl::Seconds(1)),
                                          " ns, must be longer than 0 and at most ",
                                          absl::ToInt64Seconds(base::kTtlMax), " s"));
}

uint64_t ExpiryOf(absl::optional<absl::Duration> ttl, absl::Time now) {
  if (!ttl.has_value()) return 0;
  const absl::Time expiry = now + *ttl;
  const int64_t expiry_ms = absl::ToUnixMillis(expiry);
  // Whatever the clock says, 0 would mean never.
  return std::max<int64_t>(1, absl::FromUnixMillis(expiry_ms) < expiry ? expiry_ms + 1 : expiry_ms);
}

absl::Status CheckKeySize(absl::string_view key, const storage::Limits& limits) {
  if (!key.empty() && key.size() <= limits.key_bytes_max) return absl::OkStatus();
  return base::WithReason(absl::InvalidArgumentError(absl::StrCat(
                              "key of ", key.size(), " bytes, not 1 to ", limits.key_bytes_max)),
                          base::kReasonKeySize);
}

absl::Status CheckForm(const Operation& operation) {
  if (operation.expires_at_ms >= kExpiryEndMs) {
    return InvalidField("expires_at_ms", "is too far ahead for Unix milliseconds");
  }
  if (operation.expires_at_ms != 0 &&
      (operation.kind != Operation::Kind::kPut || operation.ttl.has_value())) {
    return InvalidField("expires_at_ms", "only a put without a ttl has one");
  }
  if (!operation.error.ok() || operation.kind == Operation::Kind::kPut) return operation.error;
  if (operation.ttl.has_value()) return InvalidField("ttl", "only a put has one");
  if (operation.value.empty()) return absl::OkStatus();
  return InvalidField("value",
                      absl::StrCat(operation.value.size(), " bytes; only a put has a value"));
}

absl::Status CheckOperation(const Operation& operation, const storage::Limits& limits) {
  SLIP_RETURN_IF_ERROR(CheckForm(operation));
  SLIP_RETURN_IF_ERROR(CheckKeySize(operation.key, limits));
  const size_t value_bytes = operation.value.size();
  if (value_bytes <= limits.value_bytes_max) return absl::OkStatus();
  return base::WithReason(
      absl::InvalidArgumentError(
          absl::StrCat("value of ", value_bytes, " bytes, more than ", limits.value_bytes_max)),
      base::kReasonValueSize);
}

absl::Status CheckOperationCount(size_t count, const storage::Limits& limits) {
  if (count <= limits.batch_operations_max) return absl::OkStatus();
  return BatchTooLarge(count, "operations", limits.batch_operations_max);
}

absl::Status CheckBatch(absl::Span<const Operation> operations, const storage::Limits& limits) {
  SLIP_RETURN_IF_ERROR(CheckOperationCount(operations.size(), limits));
  size_t bytes = 0;
  for (const Operation& operation : operations)
    bytes += operation.key.size() + operation.value.size();
  if (bytes <= limits.batch_bytes_max) return absl::OkStatus();
  return BatchTooLarge(bytes, "bytes of keys and values", limits.batch_bytes_max);
}

Access AccessFor(absl::Span<const Operation> operations) {
  const auto is_get = [](const Operation& each) { return each.kind == Operation::Kind::kGet; };
  return std::all_of(operations.begin(), operations.end(), is_get) ? Access::kRead : Access::kWrite;
}

absl::StatusOr<storage::Mutation> MutationOf(const Operation& operation, absl::Time now) {
  SLIP_RETURN_IF_ERROR(CheckForm(operation));
  if (operation.kind == Operation::Kind::kGet) {
    return InvalidField("kind", "a batch holds puts and deletes only");
  }
  if (operation.ttl.has_value()) SLIP_RETURN_IF_ERROR(CheckTtl(*operation.ttl));
  return storage::Mutation{
      .kind = operation.kind == Operation::Kind::kPut ? storage::Mutation::Kind::kPut
                                                      : storage::Mutation::Kind::kDelete,
      .key = operation.key,
      .value = operation.value,
      .expires_at_ms = std::max(operation.expires_at_ms, ExpiryOf(operation.ttl, now)),
      .is_urgent = operation.is_urgent};
}

absl::StatusOr<std::vector<storage::Mutation>> MutationsOf(absl::Span<const Operation> operations,
                                                           absl::Time now) {
  std::vector<storage::Mutation> mutations;
  mutations.reserve(operations.size());
  for (const Operation& operation : operations) {
    const absl::StatusOr<storage::Mutation> mutation = MutationOf(operation, now);
    if (!mutation.ok()) return InElement("operations", mutations.size(), mutation.status());
    mutations.push_back(*mutation);
  }
  return mutations;
}

}  // namespace slipstream::node
