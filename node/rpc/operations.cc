#include "node/rpc/operations.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "node/service/field_error.h"
#include "node/wire/wire_serial.h"

namespace slipstream::node {
namespace {

template <typename Message>
absl::StatusOr<absl::optional<absl::Duration>> TtlOf(const Message& message) {
  if (!message.has_ttl()) return absl::nullopt;
  constexpr int32_t kNanosecondsMax = 999'999'999;
  const google::protobuf::Duration& ttl = message.ttl();
  const absl::Duration duration = absl::Seconds(ttl.seconds()) + absl::Nanoseconds(ttl.nanos());
  // What is not longer than 0 is refused for that.
  if (duration > absl::ZeroDuration() && (ttl.nanos() < 0 || ttl.nanos() > kNanosecondsMax)) {
    return InvalidField("ttl", absl::StrCat(ttl.seconds(), " s and ", ttl.nanos(),
                                            " ns; the nanoseconds must be 0 to ", kNanosecondsMax));
  }
  return duration;
}

// `Message` has the fields of a put.
template <typename Message>
Operation FieldsOf(const Message& message) {
  const absl::StatusOr<absl::optional<absl::Duration>> ttl = TtlOf(message);
  return {.key = message.key(),
          .value = message.value(),
          .ttl = ttl.value_or(absl::nullopt),
          .error = ttl.status()};
}

absl::StatusOr<ListDetail> DetailOf(v1::ListDetail detail) {
  switch (detail) {
    case v1::LIST_DETAIL_KEYS:
      return ListDetail::kKeys;
    case v1::LIST_DETAIL_VERSIONS:
      return ListDetail::kVersions;
    case v1::LIST_DETAIL_UNSPECIFIED:
    case v1::LIST_DETAIL_VALUES:
      return ListDetail::kValues;
    default:
      return InvalidField(
          "detail", absl::StrCat(detail, " is none; must be ", v1::LIST_DETAIL_KEYS, " (keys), ",
                                 v1::LIST_DETAIL_VERSIONS, " (versions) or ",
                                 v1::LIST_DETAIL_VALUES, " (values)"));
  }
}

}  // namespace

absl::StatusOr<Command> CommandOf(const v1::IncrementRequest& request) {
  Command command{.kind = Command::Kind::kIncrement,
                  .key = request.key(),
                  .by = request.has_by() ? request.by() : 1,
                  .must_exist = request.must_exist()};
  SLIP_ASSIGN_OR_RETURN(command.ttl, TtlOf(request));
  return command;
}

absl::StatusOr<Command> CommandOf(const v1::TouchRequest& request) {
  Command command{.kind = Command::Kind::kTouch, .key = request.key()};
  SLIP_ASSIGN_OR_RETURN(command.ttl, TtlOf(request));
  return command;
}

Operation OperationOf(const v1::PutRequest& request) { return FieldsOf(request); }

Operation OperationOf(const v1::Operation& message) {
  Operation operation = FieldsOf(message);
  operation.expires_at_ms = message.expires_at_ms();
  if (message.kind() == v1::OPERATION_KIND_GET) {
    operation.kind = Operation::Kind::kGet;
  } else if (message.kind() == v1::OPERATION_KIND_DELETE) {
    operation.kind = Operation::Kind::kDelete;
  } else if (message.kind() != v1::OPERATION_KIND_PUT) {
    operation.error = InvalidField("kind", absl::StrCat(message.kind(), " is no operation"));
  }
  return operation;
}

absl::StatusOr<std::vector<Operation>> OperationsOf(
    const google::protobuf::RepeatedPtrField<v1::Operation>& messages,
    const storage::Limits& limits) {
  SLIP_RETURN_IF_ERROR(CheckOperationCount(messages.size(), limits));
  std::vector<Operation> operations;
  operations.reserve(messages.size());
  for (const v1::Operation& message : messages) operations.push_back(OperationOf(message));
  return operations;
}

absl::StatusOr<std::vector<storage::Precondition>> PreconditionsOf(
    const google::protobuf::RepeatedPtrField<v1::Precondition>& messages) {
  std::vector<storage::Precondition> preconditions;
  preconditions.reserve(messages.size());
  for (const v1::Precondition& message : messages) {
    const absl::StatusOr<storage::Precondition> read = FromProto(message);
    if (!read.ok()) return InElement("preconditions", preconditions.size(), read.status());
    preconditions.push_back(*read);
  }
  return preconditions;
}

RangeRequest RangeRequestOf(const v1::KeyRange& message) {
  return {.prefix = message.prefix(), .from = message.from(), .to = message.to()};
}

absl::StatusOr<ListRequest> ListRequestOf(const v1::ListRequest& message) {
  SLIP_ASSIGN_OR_RETURN(const ListDetail detail, DetailOf(message.detail()));
  return ListRequest{
      .range = RangeRequestOf(message.range()),
      .order = message.reverse() ? storage::KeyOrder::kFalling : storage::KeyOrder::kRising,
      .detail = detail,
      .page_token = message.page_token(),
      .items_max = message.limit()};
}

absl::StatusOr<std::vector<storage::ListRange>> PartsOf(const v1::DigestsRequest& message,
                                                        const storage::Limits& limits) {
  std::vector<storage::ListRange> parts;
  for (const v1::DigestsRequest::Range& range : message.ranges()) {
    SLIP_ASSIGN_OR_RETURN(storage::ListRange rest,
                          ListRangeOf(RangeRequestOf(range.keys()), limits));
    for (const std::string& split : range.splits()) {
      SLIP_RETURN_IF_ERROR(CheckBoundSize("splits", split, limits));
      if (!rest.Contains(split)) return InvalidField("splits", "must rise, within their range");
      parts.push_back({std::exchange(rest.first, split), split});
      if (parts.size() > kDigestsMax) return parts;
    }
    parts.push_back(std::move(rest));
    if (parts.size() > kDigestsMax) return parts;
  }
  return parts;
}

v1::Incomplete ToProto(Shortfall shortfall) {
  static_assert(static_cast<int>(Shortfall::kHeldBack) == v1::Incomplete::CAUSE_HELD_BACK);
  static_assert(static_cast<int>(Shortfall::kCatchingUp) == v1::Incomplete::CAUSE_CATCHING_UP);
  static_assert(static_cast<int>(Shortfall::kMirrorGap) == v1::Incomplete::CAUSE_MIRROR);
  static_assert(static_cast<int>(Shortfall::kDamage) == v1::Incomplete::CAUSE_DAMAGE);
  v1::Incomplete message;
  message.set_cause(static_cast<v1::Incomplete::Cause>(shortfall));
  message.set_keys_missing(shortfall >= Shortfall::kMirrorGap);
  message.set_message(std::string(Describe(shortfall)));
  return message;
}

v1::RangeDigest ToProto(const RangeDigest& digest) {
  v1::RangeDigest message;
  message.set_count(digest.count);
  message.set_digest(std::string(digest.digest.view()));
  message.set_bytes(digest.bytes);
  return message;
}

}  // namespace slipstream::node
