// EpochFixture: a ReplicaCluster that has founded its first epoch, and what an operator and a
// client do with one.

#ifndef SLIPSTREAM_TESTS_REPLICA_EPOCH_FIXTURE_H_
#define SLIPSTREAM_TESTS_REPLICA_EPOCH_FIXTURE_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gossip/marks/level.h"
#include "gossip/members/epoch.h"
#include "gossip/members/order.h"
#include "gtest/gtest.h"
#include "node/replica/epoch_view.h"
#include "node/replica/replica_types.h"
#include "node/testing/replica_cluster.h"
#include "storage/io/memory_file_system.h"
#include "tests/replica/has_reason.h"

namespace slipstream::node {

// Not thread-safe.
class EpochFixture : public testing::Test {
 protected:
  // Empty until the call is answered.
  using Outcome = std::shared_ptr<absl::optional<absl::Status>>;

  EpochFixture(size_t node_count, const ReplicaOptions& options);

  // Lets the time pass that some changes of members take.
  void Rest() { cluster_.Run(absl::Seconds(10)); }

  // The one in its file `members`.
  gossip::Epoch EpochOf(size_t index) { return cluster_.at(index).store().members().file().epoch; }
  EpochView ViewOf(size_t index) { return cluster_.at(index).cluster().epoch; }
  // Returns the names of the members of that epoch, sorted, as in "name0 name1(non-voter)".
  std::string MembersOf(size_t index);

  // Starts a node with no --peers, and with options that `change` has changed.
  void StartAlone(size_t index, absl::FunctionRef<void(ReplicaOptions&)> change);
  // The same on one more machine. Returns its index.
  size_t StartNew(absl::FunctionRef<void(ReplicaOptions&)> change);
  size_t StartNew();
  void Restart(size_t index, std::unique_ptr<storage::MemoryFileSystem> disk);
  void Wipe(size_t index) { Restart(index, std::make_unique<storage::MemoryFileSystem>()); }

  // These are asked of the node `at`.
  absl::StatusOr<gossip::ChangePlan> Add(size_t at, size_t index);
  absl::StatusOr<gossip::ChangePlan> Remove(size_t at, std::vector<std::string> names);

  // Writes, and waits for `level` without letting time pass.
  Outcome BeginPut(size_t index, absl::string_view key, gossip::Level level);
  // Lets time pass until there is an answer.
  absl::Status Finish(const Outcome& outcome);
  // As a client's put: it is admitted, written, and waited for.
  absl::Status PutAt(size_t index, absl::string_view key, gossip::Level level);
  // As a client's Wait for a write, and as the start of a call with a session token at ONE.
  absl::Status WaitFor(size_t index, const base::Version& version, gossip::Level level);

  ReplicaCluster cluster_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_TESTS_REPLICA_EPOCH_FIXTURE_H_
