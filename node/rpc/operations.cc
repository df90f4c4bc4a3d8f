#include "node/rpc/operations.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "node/service/field_error.h"
#include "node/wire/wire_values.h"

namespace slipstream::node {
namespace {

// `Message` has the fields of a put.
template <typename Message>
Operation FieldsOf(const Message& message) {
  Operation operation{.key = message.key(), .value = message.value()};
  if (!message.has_ttl()) return operation;
  constexpr int32_t kNanosecondsMax = 999'999'999;
  const google::protobuf::Duration& ttl = message.ttl();
  operation.ttl = absl::Seconds(ttl.seconds()) + absl::Nanoseconds(ttl.nanos());
  // What is not longer than 0 is refused for that.
  if (*operation.ttl > absl::ZeroDuration() && (ttl.nanos() < 0 || ttl.nanos() > kNanosecondsMax)) {
    operation.error =
        InvalidField("ttl", absl::StrCat(ttl.seconds(), " s and ", ttl.nanos(),
                                         " ns; the nanoseconds must be 0 to ", kNanosecondsMax));
  }
  return operation;
}

}  // namespace

Operation OperationOf(const v1::PutRequest& request) { return FieldsOf(request); }

Operation OperationOf(const v1::Operation& message) {
  Operation operation = FieldsOf(message);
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
  using Kind = storage::Precondition::Kind;
  std::vector<storage::Precondition> preconditions;
  preconditions.reserve(messages.size());
  for (const v1::Precondition& message : messages) {
    storage::Precondition precondition{.key = message.key()};
    switch (message.condition_case()) {
      case v1::Precondition::kPresent:
        precondition.kind = message.present() ? Kind::kPresent : Kind::kAbsent;
        break;
      case v1::Precondition::kVersion:
        precondition.kind = Kind::kVersion;
        precondition.version = FromProto(message.version());
        break;
      case v1::Precondition::kValue:
        precondition.kind = Kind::kValue;
        precondition.value = message.value();
        break;
      case v1::Precondition::CONDITION_NOT_SET:
        return InElement("preconditions", preconditions.size(),
                         InvalidField("condition", "is missing"));
    }
    preconditions.push_back(precondition);
  }
  return preconditions;
}

}  // namespace slipstream::node
