#include "node/rpc/pipeline_coding.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/coding.h"
#include "base/error_reason.h"
#include "node/record/field_reader.h"
#include "node/rpc/operations.h"
#include "node/service/field_error.h"
#include "node/wire/wire_values.h"

namespace slipstream::node {
namespace {

// The result of a write, but for its version's two numbers.
constexpr std::array<char, 22> kWrittenResult = {
    SizedTag(2), 20, SizedTag(3), 18, Fixed64Tag(1), 0, 0, 0, 0, 0, 0, 0, 0, Fixed64Tag(2)};
constexpr size_t kHlcOffset = 5;
constexpr size_t kActorOffset = 14;

// Returns false unless `bytes` are a sound Operation as Protobuf writes it.
bool ReadOperation(absl::string_view bytes, Operation& operation) {
  constexpr uint64_t kNanosecondsPerSecond = 1'000'000'000;
  FieldReader fields(bytes);
  const uint64_t kind = fields.Number(VarintTag(1));
  operation.key = fields.Bytes(SizedTag(2));
  operation.value = fields.Bytes(SizedTag(3));
  if (FieldReader ttl(fields.Bytes(SizedTag(4))); !ttl.is_done()) {
    const auto seconds = static_cast<int64_t>(ttl.Number(VarintTag(1)));
    const uint64_t nanoseconds = ttl.Number(VarintTag(2));
    if (!ttl.is_done() || nanoseconds >= kNanosecondsPerSecond) return false;
    operation.ttl = absl::Seconds(seconds) + absl::Nanoseconds(nanoseconds);
  }
  operation.expires_at_ms = fields.Number(VarintTag(5));
  if (kind == v1::OPERATION_KIND_GET) {
    operation.kind = Operation::Kind::kGet;
  } else if (kind == v1::OPERATION_KIND_DELETE) {
    operation.kind = Operation::Kind::kDelete;
  } else if (kind != v1::OPERATION_KIND_PUT) {
    return false;
  }
  return fields.is_done();
}

// Returns false if Protobuf has to read `bytes`.
bool ReadInPlace(absl::string_view bytes, size_t count_max, v1::PipelineRequest& message,
                 std::vector<Operation>& operations) {
  FieldReader fields(bytes);
  const uint64_t id = fields.Number(VarintTag(1));
  size_t count = 0;
  for (FieldReader ahead = fields; !ahead.Bytes(SizedTag(2)).empty();) {
    if (++count > count_max) return false;
  }
  operations.resize(count);
  for (Operation& operation : operations) {
    if (!ReadOperation(fields.Bytes(SizedTag(2)), operation)) return false;
  }
  message.Clear();
  message.set_id(id);
  return message.MergeFromString(std::string(fields.rest())) && message.operations().empty();
}

void SetResult(const OperationResult& result, v1::PipelineResponse::Result& message) {
  if (!result.status.ok()) {
    message.set_code(static_cast<int>(result.status.code()));
    message.set_message(std::string(result.status.message()));
    message.set_reason(base::ReasonOf(result.status));
  } else if (result.is_absent) {
    message.set_code(static_cast<int>(absl::StatusCode::kNotFound));
    message.set_reason(std::string(base::kReasonKeyNotFound));
  } else {
    message.set_value(result.value);
    *message.mutable_version() = ToProto(result.version);
  }
}

}  // namespace

absl::StatusOr<std::vector<Operation>> ReadGroup(absl::string_view bytes,
                                                 const storage::Limits& limits,
                                                 v1::PipelineRequest& message) {
  std::vector<Operation> operations;
  if (ReadInPlace(bytes, limits.batch_operations_max, message, operations)) return operations;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return InvalidField("message", "is no PipelineRequest");
  return OperationsOf(message.operations(), limits);
}

std::string EncodeResults(absl::Span<const OperationResult> results) {
  std::string bytes;
  bytes.reserve(results.size() * kWrittenResult.size());
  v1::PipelineResponse other;
  for (const OperationResult& result : results) {
    if (result.status.ok() && !result.is_absent && result.value.empty()) {
      std::array<char, kWrittenResult.size()> written = kWrittenResult;
      base::StoreLittle(result.version.hlc, &written[kHlcOffset]);
      base::StoreLittle(static_cast<uint64_t>(result.version.actor), &written[kActorOffset]);
      bytes.append(written.data(), written.size());
    } else {
      other.Clear();
      SetResult(result, *other.add_results());
      other.AppendToString(&bytes);
    }
  }
  return bytes;
}

}  // namespace slipstream::node
