// MarksFixture: a ReplicaCluster of three that has come to rest, and a client that waits for marks.

#ifndef SLIPSTREAM_TESTS_REPLICA_MARKS_FIXTURE_H_
#define SLIPSTREAM_TESTS_REPLICA_MARKS_FIXTURE_H_

#include <algorithm>
#include <cstddef>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/level.h"
#include "gtest/gtest.h"
#include "node/messages/peer_messages.h"
#include "node/replica/replica_types.h"
#include "node/testing/replica_cluster.h"
#include "storage/io/memory_file_system.h"
#include "tests/replica/has_reason.h"

namespace slipstream::node {

// Not thread-safe.
class MarksFixture : public testing::Test {
 protected:
  enum class Epochs { kFounded, kNone };

  explicit MarksFixture(const ReplicaOptions& options = ReplicaCluster::DefaultOptions(),
                        Epochs epochs = Epochs::kFounded);

  void Rest() { cluster_.Run(absl::Seconds(5)); }
  base::Version Put(size_t index, absl::string_view key, absl::string_view value = "v") {
    return cluster_.Put(index, key, value).versions[0];
  }
  gossip::Ledger& LedgerOf(size_t index) { return cluster_.at(index).store().ledger(); }
  bool Covers(size_t index, const base::Version& version) {
    return LedgerOf(index).Covers({version});
  }

  // Waits as a client does, for 200 ms at most. Sets `superseded_`.
  absl::Status Await(size_t index, const base::Version& version, gossip::Level level);

  void Restart(size_t index, std::unique_ptr<storage::MemoryFileSystem> disk = nullptr);
  void Wipe(size_t index) { Restart(index, std::make_unique<storage::MemoryFileSystem>()); }

  template <typename Request>
  size_t CountCalls() {
    return std::count_if(
        cluster_.deliveries.begin(), cluster_.deliveries.end(),
        [](const auto& call) { return call.kind == PeerRequest(Request()).index(); });
  }

  ReplicaCluster cluster_;
  std::vector<gossip::Superseded> superseded_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_TESTS_REPLICA_MARKS_FIXTURE_H_
