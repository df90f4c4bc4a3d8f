#include "node/rpc/pipeline_coding.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/random.h"
#include "gtest/gtest.h"
#include "node/rpc/operations.h"

namespace slipstream::node {
namespace {

v1::PipelineRequest RandomRequest(base::Random& rng) {
  v1::PipelineRequest request;
  request.set_id(rng.Below(3));
  request.set_token(rng.OneIn(2) ? "" : "token");
  for (uint64_t left = rng.Below(5); left > 0; --left) {
    v1::Operation& operation = *request.add_operations();
    operation.set_kind(static_cast<v1::OperationKind>(rng.OneIn(8) ? 0 : 1 + rng.Below(3)));
    operation.set_key(rng.Bytes(rng.Below(4)));
    operation.set_value(rng.Bytes(rng.Below(200)));
    operation.set_expires_at_ms(rng.Below(2));
    if (rng.OneIn(2)) continue;
    operation.mutable_ttl()->set_seconds(static_cast<int64_t>(rng.Below(4)) - 1);
    operation.mutable_ttl()->set_nanos(static_cast<int32_t>(rng.Below(4) * 500'000'000));
  }
  return request;
}

void ExpectSame(const Operation& found, const Operation& wanted) {
  EXPECT_EQ(found.kind, wanted.kind);
  EXPECT_EQ(found.key, wanted.key);
  EXPECT_EQ(found.value, wanted.value);
  EXPECT_EQ(found.ttl, wanted.ttl);
  EXPECT_EQ(found.expires_at_ms, wanted.expires_at_ms);
  EXPECT_EQ(found.error, wanted.error);
}

TEST(PipelineCodingTest, ReadsSoundJoinedAndDamagedMessagesAsProtobufDoes) {
  base::Random rng(1);
  const storage::Limits limits{.batch_operations_max = 5};
  for (int round = 0; round < 5000; ++round) {
    std::string bytes = RandomRequest(rng).SerializeAsString();
    if (rng.OneIn(4)) bytes += RandomRequest(rng).SerializeAsString();
    if (rng.OneIn(4) && !bytes.empty()) bytes[rng.Below(bytes.size())] = rng.Bytes(1)[0];
    v1::PipelineRequest parsed;
    v1::PipelineRequest rest;
    const absl::StatusOr<std::vector<Operation>> found = ReadGroup(bytes, limits, rest);
    const bool is_message = parsed.ParseFromString(bytes);
    const auto wanted = OperationsOf(parsed.operations(), limits);
    ASSERT_EQ(found.ok(), is_message && wanted.ok()) << round;
    if (!found.ok()) continue;
    EXPECT_EQ(rest.id(), parsed.id());
    EXPECT_EQ(rest.token(), parsed.token());
    ASSERT_EQ(found->size(), wanted->size());
    for (size_t index = 0; index < found->size(); ++index)
      ExpectSame((*found)[index], (*wanted)[index]);
  }
}

TEST(PipelineCodingTest, ProtobufReadsEachKindOfResult) {
  const base::Version version{.hlc = 7, .actor = base::ActorId{9}};
  v1::PipelineResponse response;
  ASSERT_TRUE(response.ParseFromString(EncodeResults({{.version = version},
                                                      {.version = version, .value = "value"},
                                                      {.is_absent = true},
                                                      {.status = absl::AbortedError("why")}})));
  ASSERT_EQ(response.results_size(), 4);
  for (const int index : {0, 1}) {
    EXPECT_EQ(response.results(index).code(), 0);
    EXPECT_EQ(response.results(index).version().hlc(), 7);
    EXPECT_EQ(response.results(index).version().actor(), 9);
  }
  EXPECT_EQ(response.results(1).value(), "value");
  EXPECT_EQ(response.results(2).reason(), "KEY_NOT_FOUND");
  EXPECT_EQ(response.results(3).message(), "why");
}

}  // namespace
}  // namespace slipstream::node
