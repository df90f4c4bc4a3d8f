// Snapshots among replicas: the root that names one is the tree's, and a node that is restored from
// an old one learns what happened since, deletes too, and tells the others nothing that is over.

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/digest.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/backup/merkle_entry_hasher.h"
#include "node/backup/snapshot_marks.h"
#include "node/files/restored_file.h"
#include "node/replica/replica.h"
#include "node/store/restore_watch.h"
#include "node/testing/replica_cluster.h"
#include "node/threads/snapshot_saver.h"
#include "storage/engine.h"
#include "storage/io/memory_file_system.h"
#include "storage/snapshot/snapshot.h"
#include "storage/snapshot/snapshot_restore.h"

namespace slipstream::node {
namespace {

using ::testing::Optional;

constexpr absl::string_view kBackup = "/backup";

class ReplicaSnapshotTest : public testing::Test {
 protected:
  // Three replicas that agree on some keys.
  void SetUp() override {
    cluster_.Step();
    for (int i = 0; i < 200; ++i) cluster_.Put(0, absl::StrCat("key", i), absl::StrCat("old", i));
    cluster_.Run(absl::Seconds(5));
    ASSERT_TRUE(cluster_.Converged());
  }

  absl::StatusOr<storage::SavedSnapshot> Save(size_t index) {
    SnapshotSaver saver(&cluster_.disk(index), &cluster_.at(index), "data");
    return saver.Save(kBackup, {.now = cluster_.now()});
  }

  // Replaces the data directory of a replica by what the snapshot on its disk holds.
  void Restore(size_t index, absl::string_view snapshot) {
    cluster_.Kill(index);
    storage::MemoryFileSystem& disk = cluster_.disk(index);
    ASSERT_OK_AND_ASSIGN(const std::vector<std::string> names, disk.ListDirectory("data"));
    for (const std::string& name : names) ASSERT_OK(disk.Remove(absl::StrCat("data/", name)));
    base::Random rng(77);
    MerkleEntryHasher hasher;
    ASSERT_OK_AND_ASSIGN(
        const storage::RestoredSnapshot restored,
        storage::RestoreSnapshot(&disk, snapshot, "data", &rng, cluster_.now(), hasher));
    ASSERT_OK(RestoreSnapshotMarks(&disk, snapshot, restored, "data"));
    ASSERT_OK(WriteRestoredFile(
        &disk, "data",
        {.snapshot_hlc = restored.file.header.last_hlc,
         .restored_at_ms = static_cast<uint64_t>(absl::ToUnixMillis(cluster_.now()))}));
    cluster_.Start(index);
  }

  RestoreWatch& Watch(size_t index) { return cluster_.at(index).store().restore_watch(); }

  ReplicaCluster cluster_{3};
};

TEST_F(ReplicaSnapshotTest, IsNamedByTheRootOfTheTree) {
  ASSERT_OK_AND_ASSIGN(const storage::SavedSnapshot saved, Save(1));
  EXPECT_EQ(saved.file.header.root, cluster_.Root(1));
  EXPECT_EQ(saved.file.header.key_count, 200u);
  EXPECT_EQ(saved.file.node_name, "name1");
}

TEST_F(ReplicaSnapshotTest, RestoredItHasTheSameRootAsANewNode) {
  ASSERT_OK_AND_ASSIGN(const storage::SavedSnapshot saved, Save(2));
  cluster_.Isolate(2, true);
  Restore(2, saved.path);
  EXPECT_EQ(cluster_.Root(2), saved.file.header.root);
  EXPECT_NE(cluster_.at(2).engine().node_id(), saved.file.header.node_id);
  EXPECT_NE(static_cast<uint64_t>(cluster_.at(2).engine().actor()), saved.file.header.actor);
}

TEST_F(ReplicaSnapshotTest, RestoringAnOldOneBringsNoDeletedKeyBack) {
  ASSERT_OK_AND_ASSIGN(const storage::SavedSnapshot saved, Save(2));
  for (int i = 0; i < 50; ++i) cluster_.Delete(0, absl::StrCat("key", i));
  for (int i = 50; i < 60; ++i) cluster_.Put(1, absl::StrCat("key", i), "new");
  cluster_.Run(absl::Seconds(5));
  ASSERT_TRUE(cluster_.Converged());
  const base::Digest root = cluster_.Root(0);
  cluster_.Isolate(2, true);
  Restore(2, saved.path);
  // It has what was deleted, as long as it is alone.
  ASSERT_THAT(cluster_.Get(2, "key0"), Optional(std::string("old0")));
  cluster_.Isolate(2, false);
  cluster_.Run(absl::Seconds(10));
  for (size_t index = 0; index < 3; ++index) {
    EXPECT_EQ(cluster_.Root(index), root) << index;
    for (int i = 0; i < 50; ++i) {
      EXPECT_EQ(cluster_.Get(index, absl::StrCat("key", i)), absl::nullopt) << index << " " << i;
    }
    EXPECT_THAT(cluster_.Get(index, "key55"), Optional(std::string("new")));
    EXPECT_THAT(cluster_.Get(index, "key60"), Optional(std::string("old60")));
  }
  // And what it writes from now on is new to all.
  cluster_.Put(2, "key0", "put again");
  cluster_.Run(absl::Seconds(5));
  EXPECT_TRUE(cluster_.Converged());
  EXPECT_THAT(cluster_.Get(0, "key0"), Optional(std::string("put again")));
}

TEST_F(ReplicaSnapshotTest, RestoredItAsksOnlyForWhatCameAfterItAndDoesNotVoteBefore) {
  for (int i = 0; i < 100; ++i) cluster_.Delete(0, absl::StrCat("key", i));
  cluster_.Run(absl::Seconds(5));
  ASSERT_OK_AND_ASSIGN(const storage::SavedSnapshot saved, Save(2));
  cluster_.Put(0, "key0", "after it");
  cluster_.Run(absl::Seconds(5));
  Restore(2, saved.path);
  EXPECT_THAT(cluster_.at(2).VoteProblem(), testing::HasSubstr("restored"));
  size_t listed_count = 0;
  cluster_.observer = [&](size_t, size_t, const PeerRequest&, const PeerResponse& response) {
    const auto* list = std::get_if<ListChangesResponse>(&response);
    if (list != nullptr) listed_count += list->page.entries.size();
  };
  cluster_.Run(absl::Seconds(10));
  EXPECT_TRUE(cluster_.Converged());
  EXPECT_EQ(listed_count, 1);
  EXPECT_EQ(cluster_.at(2).VoteProblem(), "");
}

TEST_F(ReplicaSnapshotTest, RestoredItCountsWhatEarlierWritesTakeAwayAndNothingElse) {
  ASSERT_OK_AND_ASSIGN(const storage::SavedSnapshot saved, Save(2));
  for (int i = 0; i < 50; ++i) cluster_.Delete(0, absl::StrCat("key", i));
  for (int i = 50; i < 60; ++i) cluster_.Put(1, absl::StrCat("key", i), "new");
  cluster_.Put(0, "key60", "old60");
  cluster_.Put(0, "not in the snapshot", "new");
  cluster_.Run(absl::Seconds(5));
  Restore(2, saved.path);
  cluster_.Run(absl::Seconds(10));
  cluster_.Delete(0, "key70");
  cluster_.Put(1, "key71", "after the restore");
  cluster_.Run(absl::Seconds(5));
  ASSERT_TRUE(cluster_.Converged());
  cluster_.Kill(2);
  cluster_.Start(2);
  EXPECT_EQ(Watch(2).report().value().deleted_key_count, 50);
  EXPECT_EQ(Watch(2).report().value().replaced_key_count, 10);
  EXPECT_EQ(Watch(0).report(), absl::nullopt);
}

TEST_F(ReplicaSnapshotTest, TheWatchEndsADayAfterTheFirstStartAndLeavesNoFile) {
  ASSERT_OK_AND_ASSIGN(const storage::SavedSnapshot saved, Save(2));
  Restore(2, saved.path);
  const absl::Time start = cluster_.now() + 7 * RestoreWatch::kWatchTime;
  Watch(2).Step(start);
  Watch(2).Step(start + RestoreWatch::kWatchTime - absl::Seconds(1));
  EXPECT_NE(Watch(2).report(), absl::nullopt);
  Watch(2).Step(start + RestoreWatch::kWatchTime);
  EXPECT_EQ(Watch(2).report(), absl::nullopt);
  EXPECT_THAT(ReadRestoredFile(&cluster_.disk(2), "data"),
              base::testing::StatusIs(absl::StatusCode::kNotFound));
}

TEST_F(ReplicaSnapshotTest, DamageToItsMarksIsFound) {
  ASSERT_OK_AND_ASSIGN(const storage::SavedSnapshot saved, Save(2));
  EXPECT_OK(VerifySnapshotMarks(&cluster_.disk(2), saved.path));
  cluster_.disk(2).FlipBit(saved.path + "/marks", 20, 0);
  EXPECT_THAT(VerifySnapshotMarks(&cluster_.disk(2), saved.path),
              base::testing::StatusIs(absl::StatusCode::kDataLoss, testing::HasSubstr("/marks: ")));
}

TEST_F(ReplicaSnapshotTest, PathsThatMayNotBeAreRefused) {
  SnapshotSaver saver(&cluster_.disk(0), &cluster_.at(0), "/srv/data/");
  for (const absl::string_view path :
       {"", "relative", "/srv/data", "/srv/data/", "/srv/data/backup", "/srv/x/../data/./b"}) {
    EXPECT_THAT(saver.Save(path, {.now = cluster_.now()}),
                base::testing::StatusIs(absl::StatusCode::kInvalidArgument))
        << path;
  }
  EXPECT_OK(saver.Save("/srv/data-backup", {.now = cluster_.now()}));
  EXPECT_OK(saver.Save("/srv", {.now = cluster_.now()}));
}

}  // namespace
}  // namespace slipstream::node
