#include "node/store/reopening.h"

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "node/replica/replica.h"
#include "node/testing/replica_cluster.h"
#include "storage/io/memory_file_system.h"

namespace slipstream::node {
namespace {

absl::StatusOr<std::unique_ptr<Replica>> Open(storage::FileSystem& disk,
                                              absl::string_view directory, base::Random& rng) {
  return Replica::Open(&disk, directory, ReplicaCluster::DefaultOptions(), &rng);
}

TEST(ReopeningTest, APowerCutAtAnyStepOfStartingOverLeavesANewNodeAndTheOldStore) {
  ReplicaCluster cluster(2);
  cluster.Put(0, "k", "v");
  cluster.Run(absl::Seconds(5));
  ASSERT_OK(cluster.at(0).store().members().Change(
      [](MembersFile& file) { file.reopening = Reopening::kStartOver; }));
  const uint64_t node_id = cluster.at(0).engine().node_id();
  cluster.Kill(0);
  cluster.disk(0).Install("data/notes.txt", "of the operator");
  bool has_opened = false;
  for (uint64_t call = 1; !has_opened; ++call) {
    SCOPED_TRACE(call);
    base::Random rng(100 + call);
    const std::unique_ptr<storage::MemoryFileSystem> disk = cluster.disk(0).Clone();
    disk->InjectFault({.call = call, .lasting = true});
    has_opened = Open(*disk, "data", rng).ok();
    disk->ClearFaults();
    disk->Crash(&rng);

    ASSERT_OK_AND_ASSIGN(const std::unique_ptr<Replica> next, Open(*disk, "data", rng));
    EXPECT_NE(next->engine().node_id(), node_id);
    EXPECT_FALSE(next->Get("k", cluster.now()).value().found);
    EXPECT_FALSE(next->CheckLevel(gossip::Level::kQuorum).ok())
        << "it takes itself for a node alone";
    EXPECT_EQ(disk->Contents("data/notes.txt"), "of the operator");
    const std::string aside =
        "data/set-aside/" + disk->ListDirectory("data/set-aside").value().at(0);
    ASSERT_OK_AND_ASSIGN(const std::unique_ptr<Replica> old, Open(*disk, aside, rng));
    EXPECT_EQ(old->Get("k", cluster.now()).value().value, "v");
  }
}

}  // namespace
}  // namespace slipstream::node
