// SerialFixture: an EpochFixture with calls at level SERIAL.
#ifndef SLIPSTREAM_TESTS_REPLICA_SERIAL_FIXTURE_H_
#define SLIPSTREAM_TESTS_REPLICA_SERIAL_FIXTURE_H_

#include <algorithm>
#include <cstddef>
#include <list>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "node/record/command.h"
#include "tests/replica/epoch_fixture.h"

namespace slipstream::node {

// Not thread-safe.
class SerialFixture : public EpochFixture {
 public:
  using Answer = absl::optional<absl::StatusOr<CommandResult>>;

  static Command Get(std::string key);
  static Command Put(std::string key, std::string value);
  static Command Increment(std::string key);

 protected:
  explicit SerialFixture(size_t node_count = 3,
                         const ReplicaOptions& options = ReplicaCluster::DefaultOptions())
      : EpochFixture(node_count, options), node_count_(node_count) {}

  // Lets no time pass.
  const Answer& Begin(size_t index, Command command);
  absl::StatusOr<CommandResult> Await(const Answer& answer);
  absl::StatusOr<CommandResult> Call(size_t index, Command command);
  // Returns the value after `command`, "absent", or the reason of the error.
  std::string Show(size_t index, Command command);

  // Makes sure, by a call at the node `at`, that there is a leader with a fresh window. Returns it
  // and the nodes after it.
  std::vector<size_t> Elect(size_t at = 0);

  template <typename Request>
  size_t CountCalls() const {
    return std::count_if(cluster_.deliveries.begin(), cluster_.deliveries.end(),
                         [](const auto& each) { return each.kind == KindOf<Request>(); });
  }

 private:
  const size_t node_count_;
  std::list<Answer> answers_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_TESTS_REPLICA_SERIAL_FIXTURE_H_
