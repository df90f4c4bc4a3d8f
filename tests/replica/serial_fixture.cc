#include "tests/replica/serial_fixture.h"

#include <utility>

#include "base/error_reason.h"
#include "node/service/serial_call.h"

namespace slipstream::node {

Command SerialFixture::Get(std::string key) { return {.key = std::move(key)}; }

Command SerialFixture::Put(std::string key, std::string value) {
  return {.kind = Command::Kind::kPut, .key = std::move(key), .value = std::move(value)};
}

Command SerialFixture::Increment(std::string key) {
  return {.kind = Command::Kind::kIncrement, .key = std::move(key), .by = 1};
}

const SerialFixture::Answer& SerialFixture::Begin(size_t index, Command command) {
  Answer& answer = answers_.emplace_back();
  command.timeout = absl::Seconds(5);
  ServeSerial(cluster_.service(index), std::move(command), [&answer](auto result) {
    EXPECT_FALSE(answer.has_value()) << "a second answer";
    answer = std::move(result);
  });
  return answer;
}

absl::StatusOr<CommandResult> SerialFixture::Await(const Answer& answer) {
  for (cluster_.Step(); !answer.has_value();) cluster_.Run(absl::Milliseconds(5));
  return *answer;
}

absl::StatusOr<CommandResult> SerialFixture::Call(size_t index, Command command) {
  return Await(Begin(index, std::move(command)));
}

std::string SerialFixture::Show(size_t index, Command command) {
  const absl::StatusOr<CommandResult> result = Call(index, std::move(command));
  if (!result.ok()) return base::ReasonOf(result.status());
  return result->found ? result->value : "absent";
}

std::vector<size_t> SerialFixture::Elect(size_t at) {
  EXPECT_OK(Call(at, Put("other", "")));
  cluster_.Step();
  const size_t leader = ReplicaCluster::IndexOf(EpochOf(at).LeaderSeat()->endpoint);
  std::vector<size_t> nodes;
  while (nodes.size() < node_count_) nodes.push_back((leader + nodes.size()) % node_count_);
  return nodes;
}

}  // namespace slipstream::node
