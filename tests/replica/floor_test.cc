// The floor between replicas: what is forgotten, who holds that up, and that nothing forgotten ever
// comes back.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "base/random.h"
#include "base/status_macros.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gossip/marks/level.h"
#include "gossip/marks/token.h"
#include "gtest/gtest.h"
#include "merkle/reconcile_message.h"
#include "node/backup/if_behind.h"
#include "node/backup/merkle_entry_hasher.h"
#include "node/backup/snapshot_marks.h"
#include "node/files/restored_file.h"
#include "node/messages/peer_messages.h"
#include "node/replica/epoch_view.h"
#include "node/replica/replica.h"
#include "node/store/watcher.h"
#include "node/testing/replica_cluster.h"
#include "node/threads/snapshot_saver.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/io/memory_file_system.h"
#include "storage/snapshot/snapshot.h"
#include "storage/snapshot/snapshot_restore.h"
#include "tests/replica/epoch_fixture.h"

namespace slipstream::node {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using gossip::Level;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr absl::Duration kGrace = absl::Seconds(8);
constexpr size_t kDoomedCount = 1000;

class FloorTest : public EpochFixture {
 protected:
  explicit FloorTest(size_t node_count = 3)
      : EpochFixture(node_count, Options()), node_count_(node_count) {}

  static ReplicaOptions Options() {
    ReplicaOptions options = ReplicaCluster::DefaultOptions();
    options.expired_grace = kGrace;
    return options;
  }

  // Lets `duration` pass, with the engines' background work.
  void Pass(absl::Duration duration) {
    for (const absl::Time end = cluster_.now() + duration; cluster_.now() < end;) {
      cluster_.Run(absl::Milliseconds(500));
      for (size_t index = 0; index < node_count_; ++index) {
        while (cluster_.is_up(index) && cluster_.at(index).engine().Maintain().value()) continue;
      }
    }
  }
  void Collect() { Pass(4 * kGrace); }

  // Tombstones and expired entries too.
  size_t EntryCount(size_t index) {
    const storage::EngineStats stats = cluster_.at(index).engine().stats();
    return stats.live_key_count + stats.tombstone_count;
  }
  base::Hlc FloorOf(size_t index) { return cluster_.at(index).engine().floor().hlc; }

  static std::string Doomed(size_t number) { return absl::StrCat("doomed", number); }
  void PutDoomed() {
    for (size_t number = 0; number < kDoomedCount; ++number) cluster_.Put(0, Doomed(number), "v");
    Rest();
  }
  // Also puts the key "meanwhile".
  void DeleteDoomedAndCollect() {
    for (size_t number = 0; number < kDoomedCount; ++number) cluster_.Delete(0, Doomed(number));
    cluster_.Put(0, "meanwhile", "v");
    Collect();
    ASSERT_EQ(EntryCount(0), 2);
  }
  size_t DoomedCount(size_t index) {
    size_t count = 0;
    for (size_t number = 0; number < kDoomedCount; ++number) {
      if (cluster_.Get(index, Doomed(number)).has_value()) ++count;
    }
    return count;
  }
  void ExpectNothingResurrected() {
    for (size_t index = 0; index < node_count_; ++index) {
      SCOPED_TRACE(index);
      EXPECT_EQ(DoomedCount(index), 0);
      EXPECT_EQ(cluster_.Get(index, "first"), "v");
      EXPECT_EQ(cluster_.Get(index, "meanwhile"), "v");
      EXPECT_EQ(ViewOf(index).phase, MemberPhase::kReady);
      EXPECT_EQ(cluster_.at(index).store().faults().report().count, 0);
    }
    EXPECT_TRUE(cluster_.Converged());
  }

  // Returns the keys that a watch from `token` is told until it is current.
  absl::StatusOr<std::vector<std::string>> Watch(size_t index, const gossip::Token& token) {
    Watcher watcher(&cluster_.at(index).store(), {.token = token}, [] {});
    std::vector<std::string> keys;
    for (WatchPage page; !page.is_current;) {
      SLIP_ASSIGN_OR_RETURN(page, watcher.Next(cluster_.now()));
      for (const auto& record : page.records) keys.push_back(record->key);
    }
    return keys;
  }
  gossip::Token WatchToken(size_t index) {
    Watcher watcher(&cluster_.at(index).store(), {}, [] {});
    return watcher.Next(cluster_.now()).value().token.value();
  }

  size_t node_count_;
};

TEST_F(FloorTest, TombstonesStayForAGraceAndThenLeaveEveryNode) {
  cluster_.Put(0, "k", "v");
  cluster_.Step();
  cluster_.Delete(1, "k");
  cluster_.Delete(2, "never there");
  Pass(kGrace - absl::Seconds(1));
  for (size_t index = 0; index < 3; ++index) EXPECT_EQ(EntryCount(index), 3);
  Collect();
  for (size_t index = 0; index < 3; ++index) {
    EXPECT_EQ(EntryCount(index), 1);
    EXPECT_EQ(cluster_.Get(index, "first"), "v");
  }
  EXPECT_TRUE(cluster_.Converged());
}

TEST_F(FloorTest, AKeyLeavesEveryNodeOnceItHasExpired) {
  const absl::Time expiry = cluster_.now() + 5 * kGrace;
  cluster_.Write(0, {{.key = "session",
                      .value = "v",
                      .expires_at_ms = static_cast<uint64_t>(absl::ToUnixMillis(expiry))}});
  const base::Version later = cluster_.Delete(0, "so that the floor rises").versions[0];
  Collect();
  ASSERT_GE(FloorOf(1), later.hlc);
  EXPECT_EQ(cluster_.Get(1, "session"), "v");
  Collect();
  for (size_t index = 0; index < 3; ++index) EXPECT_EQ(EntryCount(index), 1);
  EXPECT_TRUE(cluster_.Converged());
}

TEST_F(FloorTest, KeysThatTheSweepHasYetToTakeOutOfTheTreeAreNoDamage) {
  const auto expires_at_ms = static_cast<uint64_t>(absl::ToUnixMillis(cluster_.now() + kGrace));
  for (size_t index = 0; index < kDoomedCount; ++index) {
    cluster_.Write(0, {{.key = Doomed(index), .value = "v", .expires_at_ms = expires_at_ms}});
  }
  cluster_.Root(0);
  cluster_.Run(4 * kGrace);
  ASSERT_GE(cluster_.at(0).engine().floor().expiry_horizon_ms, expires_at_ms);
  for (int step = 0; step < 100; ++step) ASSERT_OK(cluster_.at(0).Scrub());
  EXPECT_EQ(cluster_.at(0).tree_difference_count(), 0);
}

TEST_F(FloorTest, ASilentMemberHoldsTheFloorAndIsNamedUntilItReturns) {
  cluster_.Put(0, "k", "v");
  Rest();
  cluster_.Kill(2);
  cluster_.Delete(0, "k");
  Pass(10 * kGrace);
  EXPECT_EQ(EntryCount(0), 2);
  const std::vector<FloorHolder> holders = ViewOf(0).holders;
  ASSERT_EQ(holders.size(), 1);
  EXPECT_EQ(holders[0].name, "name2");
  EXPECT_GE(holders[0].away, 9 * kGrace);

  cluster_.Start(2);
  Collect();
  for (size_t index = 0; index < 3; ++index) EXPECT_EQ(EntryCount(index), 1);
  EXPECT_THAT(ViewOf(0).holders, IsEmpty());
}

TEST_F(FloorTest, ANonVoterThatIsCutOffHoldsTheFloorAndLosesNoWrite) {
  const size_t edge = StartNew([](ReplicaOptions& options) {
    options.join = {"node0"};
    options.is_non_voter = true;
  });
  ++node_count_;
  Collect();
  cluster_.Isolate(edge, true);
  cluster_.Put(edge, "from the edge", "v");
  Rest();
  cluster_.Delete(0, "first");
  Collect();
  EXPECT_EQ(EntryCount(0), 1);
  cluster_.Isolate(edge, false);
  Pass(8 * kGrace);
  for (size_t index = 0; index < node_count_; ++index) {
    EXPECT_EQ(cluster_.Get(index, "from the edge"), "v");
    EXPECT_EQ(EntryCount(index), 1);
  }
}

TEST_F(FloorTest, MarksShrinkAndAnOldSessionTokenStillWorks) {
  std::vector<base::Version> versions;
  for (int life = 0; life < 4; ++life) {
    Wipe(2);
    Rest();
    versions.push_back(cluster_.Put(2, "k", "v").versions[0]);
    Rest();
  }
  ASSERT_GT(cluster_.at(1).store().ledger().mark_count(), versions.size());
  cluster_.Delete(0, "k");
  Collect();
  EXPECT_LE(cluster_.at(1).store().ledger().mark_count(), 1) << "the floor stands for all";
  Wipe(0);
  Collect();
  for (const base::Version& version : versions) {
    EXPECT_OK(WaitFor(0, version, Level::kOne));
    EXPECT_OK(WaitFor(1, version, Level::kOne));
  }
}

TEST_F(FloorTest, AWaitForAWriteBelowTheFloorIsUntraceable) {
  const base::Version old = cluster_.Put(0, "k", "v").versions[0];
  EXPECT_OK(WaitFor(1, old, Level::kQuorum));
  cluster_.Delete(0, "other");
  Collect();
  EXPECT_THAT(WaitFor(1, old, Level::kQuorum), HasReason(gossip::kReasonWriteUntraceable));
  EXPECT_OK(WaitFor(1, cluster_.Put(0, "k", "v").versions[0], Level::kQuorum));
}

TEST_F(FloorTest, AWatchTokenIsTooOldOnlyIfADeleteAfterItWasCollected) {
  const gossip::Token before = WatchToken(1);
  cluster_.Delete(0, "first");
  Pass(kGrace / 2);
  const gossip::Token after = WatchToken(1);
  EXPECT_THAT(Watch(2, before), IsOkAndHolds(ElementsAre("first")));
  cluster_.Put(2, "later", "v");
  Collect();
  ASSERT_EQ(EntryCount(2), 1);
  for (size_t index = 0; index < 3; ++index) {
    EXPECT_THAT(Watch(index, before), HasReason(gossip::kReasonTokenTooOld));
    EXPECT_THAT(Watch(index, after), IsOkAndHolds(ElementsAre("later")));
  }
  Wipe(2);
  Collect();
  EXPECT_THAT(Watch(2, before), HasReason(gossip::kReasonTokenTooOld));
}

TEST_F(FloorTest, AnOldDiskResurrectsNothing) {
  PutDoomed();
  std::unique_ptr<storage::MemoryFileSystem> old = cluster_.disk(2).Clone();
  DeleteDoomedAndCollect();
  Restart(2, std::move(old));
  ASSERT_EQ(DoomedCount(2), kDoomedCount);
  Collect();
  ExpectNothingResurrected();
  EXPECT_EQ(cluster_.at(2).store().discarder().unconfirmed_file(), "");
}

TEST_F(FloorTest, ARepairThatBringsAnExpiredPutLeavesNoOlderValue) {
  Rest();
  cluster_.Delete(0, "so that the floor rises");
  Collect();
  ReplicaStore& store = cluster_.at(2).store();
  ASSERT_OK_AND_ASSIGN(storage::Record expired,
                       store.engine().GetRecord(base::KeyIdOf("first"), nullptr));
  ++expired.version.hlc;
  expired.expires_at_ms = store.engine().floor().expiry_horizon_ms;
  Scope scope = store.scope();
  scope.floor = FloorOf(2);
  ASSERT_OK(store.Apply({expired}, storage::Atomicity::kEach, cluster_.now(), scope));
  EXPECT_EQ(cluster_.Get(2, "first"), absl::nullopt);
}

TEST_F(FloorTest, APutThatOnlyThisNodeHasForgottenIsNoFault) {
  Rest();
  cluster_.Delete(0, "so that the floor rises");
  Collect();
  ReplicaStore& store = cluster_.at(2).store();
  ASSERT_OK_AND_ASSIGN(storage::Record lasting,
                       store.engine().GetRecord(base::KeyIdOf("first"), nullptr));
  lasting.key = "lasting";
  storage::Record forgotten = lasting;
  forgotten.key = "forgotten";
  forgotten.expires_at_ms = store.engine().floor().expiry_horizon_ms;
  Scope scope = store.scope();
  scope.floor = FloorOf(2);
  ASSERT_OK(store.Apply({forgotten, lasting}, storage::Atomicity::kEach, cluster_.now(), scope));
  ASSERT_EQ(store.faults().report().count, 1);
  EXPECT_EQ(store.faults().report().latest[0].key, "lasting");
}

TEST_F(FloorTest, AnOldDiskWithoutItsEpochResurrectsNothing) {
  PutDoomed();
  std::unique_ptr<storage::MemoryFileSystem> old = cluster_.disk(2).Clone();
  ASSERT_OK(old->Remove("data/members"));
  DeleteDoomedAndCollect();
  Restart(2, std::move(old));
  Collect();
  ExpectNothingResurrected();
}

TEST_F(FloorTest, AnOldDiskThatHasCollectedAloneResurrectsNothing) {
  PutDoomed();
  std::unique_ptr<storage::MemoryFileSystem> old = cluster_.disk(2).Clone();
  ASSERT_OK(old->Remove("data/members"));
  cluster_.Kill(2);
  ASSERT_OK(Remove(0, {"name2"}));
  cluster_.PutBack(2, std::move(old));
  cluster_.Isolate(2, true);
  StartAlone(2, [](ReplicaOptions&) {});
  cluster_.Delete(2, "so that its floor rises");
  Collect();
  ASSERT_GT(FloorOf(2), 0);
  DeleteDoomedAndCollect();
  cluster_.Isolate(2, false);
  EXPECT_THAT(Add(0, 2), StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("start-over")));
  Collect();
  EXPECT_EQ(DoomedCount(0), 0);
}

TEST_F(FloorTest, ARestoredSnapshotResurrectsNothing) {
  PutDoomed();
  storage::MemoryFileSystem& disk = cluster_.disk(2);
  ASSERT_OK_AND_ASSIGN(
      const storage::SavedSnapshot saved,
      SnapshotSaver(&disk, &cluster_.at(2), "data").Save("/old", {.now = cluster_.now()}));
  DeleteDoomedAndCollect();
  cluster_.Kill(2);
  ASSERT_OK_AND_ASSIGN(const std::vector<std::string> names, disk.ListDirectory("data"));
  for (const std::string& name : names) ASSERT_OK(disk.Remove("data/" + name));
  base::Random rng(77);
  MerkleEntryHasher hasher;
  ASSERT_OK_AND_ASSIGN(
      const storage::RestoredSnapshot restored,
      storage::RestoreSnapshot(&disk, saved.path, "data", &rng, cluster_.now(), hasher));
  ASSERT_OK(RestoreSnapshotMarks(&disk, saved.path, restored, "data"));
  ASSERT_OK(WriteRestoredFile(
      &disk, "data",
      {.snapshot_hlc = restored.file.header.last_hlc,
       .restored_at_ms = static_cast<uint64_t>(absl::ToUnixMillis(cluster_.now()))}));
  cluster_.Start(2);
  ASSERT_EQ(DoomedCount(2), kDoomedCount);
  Collect();
  ExpectNothingResurrected();
  EXPECT_EQ(cluster_.at(2).store().restore_watch().report().value().deleted_key_count,
            kDoomedCount);
}

TEST_F(FloorTest, AStaleNodeGivesASnapshotOnlyIfForcedAndThatVouchesForNothing) {
  PutDoomed();
  DeleteDoomedAndCollect();
  Replica& replica = cluster_.at(2);
  SnapshotSaver saver(&cluster_.disk(2), &replica, "data");
  ASSERT_OK_AND_ASSIGN(const PinnedSnapshot sound, saver.Pin({.now = cluster_.now()}));
  ASSERT_NE(sound.source.floor.hlc, 0);
  EXPECT_THAT(sound.attachments, ElementsAre(testing::Key("marks"), testing::Key("origin")));

  // As after a start that has found records lost.
  replica.store().ledger().set_stable(0);
  EXPECT_EQ(base::ReasonOf(saver.Pin({.now = cluster_.now()}).status()), gossip::kReasonNodeStale);
  ASSERT_OK_AND_ASSIGN(const PinnedSnapshot forced,
                       saver.Pin({.now = cluster_.now(), .if_behind = IfBehind::kAllow}));
  EXPECT_EQ(forced.source.floor, storage::Floor());
  EXPECT_THAT(forced.attachments, ElementsAre(testing::Pair("origin", HasSubstr("is stale"))));
}

TEST_F(FloorTest, ARemovedMemberResurrectsNothingAndSetsItsUnconfirmedWritesAside) {
  PutDoomed();
  ASSERT_OK(PutAt(2, Doomed(0), Level::kAll));
  Rest();
  cluster_.Isolate(2, true);
  cluster_.Put(2, "unconfirmed", "v");
  Rest();
  ASSERT_OK(Remove(0, {"name2"}));
  DeleteDoomedAndCollect();
  cluster_.Isolate(2, false);
  Collect();
  EXPECT_EQ(EntryCount(0), 2);

  ASSERT_OK(Add(0, 2));
  Collect();
  ExpectNothingResurrected();
  EXPECT_EQ(cluster_.Get(2, "unconfirmed"), absl::nullopt);
  ASSERT_EQ(cluster_.at(2).store().discarder().unconfirmed_file(), "data/unconfirmed.jsonl");
  EXPECT_EQ(cluster_.disk(2).Contents("data/unconfirmed.jsonl"),
            "{\"key\":\"unconfirmed\",\"value\":\"v\"}\n");
}

TEST_F(FloorTest, AWriteThatOnlyANonVoterHadConfirmedIsSetAside) {
  for (int count = 0; count < 2; ++count) {
    StartNew([](ReplicaOptions& options) {
      options.join = {"node0"};
      options.is_non_voter = true;
    });
    Rest();
  }
  PutDoomed();
  for (const size_t edge : {3, 4}) cluster_.Isolate(edge, true);
  cluster_.SetLink(3, 4, true);
  cluster_.SetLink(4, 3, true);
  cluster_.Put(3, "of the site", "v");
  Rest();
  ASSERT_EQ(cluster_.Get(4, "of the site"), "v");
  ASSERT_OK(Remove(0, {"name3", "name4"}));
  DeleteDoomedAndCollect();
  cluster_.Kill(4);
  cluster_.Isolate(3, false);
  Rest();
  ASSERT_OK(cluster_.Change(0, {.endpoint = "node3", .wants_no_vote = true}));
  Collect();
  ASSERT_EQ(cluster_.Get(3, "of the site"), absl::nullopt);
  EXPECT_THAT(cluster_.disk(3).Contents("data/unconfirmed.jsonl"), HasSubstr("of the site"));
}

TEST_F(FloorTest, ThePlanOfAnAdditionTellsOfKeysThatMayBeDiscarded) {
  PutDoomed();
  DeleteDoomedAndCollect();
  // A restored snapshot that still waits for its peer, and so has no epoch.
  cluster_.Kill(StartNew());
  const size_t added = StartNew([](ReplicaOptions& options) { options.peers = {"node3"}; });
  cluster_.Put(added, "its own", "v");
  ASSERT_OK(cluster_.at(added).store().members().EndPristine());
  Rest();
  EXPECT_EQ(Add(0, added).value().endangered_key_count, 1);

  const size_t lone = StartNew();
  cluster_.Put(lone, "to be merged", "v");
  EXPECT_EQ(Add(0, lone).value().endangered_key_count, 0);
}

TEST_F(FloorTest, AStaleNodeServesNoLevelAndNoWatch) {
  PutDoomed();
  std::unique_ptr<storage::MemoryFileSystem> old = cluster_.disk(2).Clone();
  DeleteDoomedAndCollect();
  cluster_.interceptor =
      [](size_t from, size_t,
         const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    const bool repairs = std::holds_alternative<merkle::ReconcileRequest>(request) ||
                         std::holds_alternative<ListChangesRequest>(request);
    if (from != 2 || !repairs) return absl::nullopt;
    return absl::StatusOr<PeerResponse>(absl::ResourceExhaustedError("too busy"));
  };
  Restart(2, std::move(old));
  Collect();
  EXPECT_THAT(PutAt(2, "k", Level::kQuorum), HasReason(gossip::kReasonNodeStale));
  EXPECT_THAT(Watch(2, {}), HasReason(gossip::kReasonNodeStale));
  ASSERT_OK_AND_ASSIGN(const storage::ReadResult read, cluster_.Read(0, Doomed(0), Level::kQuorum));
  EXPECT_FALSE(read.found);
  EXPECT_EQ(EntryCount(0), 2);
}

TEST_F(FloorTest, VotersThatAreAllStalePoolTheirKeysAndSaySo) {
  const std::string old_files[] = {cluster_.disk(0).Contents("data/members"),
                                   cluster_.disk(1).Contents("data/members")};
  cluster_.Put(0, "k", "v");
  cluster_.Delete(0, "so that the floor rises");
  Collect();
  // Two get a stable mark below their floor, and the third loses all.
  for (size_t index = 0; index < 3; ++index) cluster_.Kill(index);
  for (size_t index = 0; index < 2; ++index)
    cluster_.disk(index).Install("data/members", old_files[index]);
  cluster_.PutBack(2, std::make_unique<storage::MemoryFileSystem>());
  for (size_t index = 0; index < 3; ++index) cluster_.Start(index);
  Collect();
  std::vector<std::string> problems;
  for (size_t index = 0; index < 3; ++index) {
    EXPECT_EQ(cluster_.Get(index, "k"), "v");
    EXPECT_OK(PutAt(index, "later", Level::kAll));
    for (const std::string& problem : ViewOf(index).problems) problems.push_back(problem);
  }
  EXPECT_THAT(problems, Contains(HasSubstr("pooled their keys")));
}

class LoneFloorTest : public FloorTest {
 protected:
  LoneFloorTest() : FloorTest(0) {}
};

TEST_F(LoneFloorTest, ANodeAloneFoundsAnEpochWhenItFirstCollects) {
  node_count_ = StartNew() + 1;
  cluster_.Put(0, "k", "v");
  Collect();
  EXPECT_EQ(EpochOf(0).number, 0);
  cluster_.Delete(0, "k");
  Collect();
  EXPECT_EQ(MembersOf(0), "name0");
  EXPECT_EQ(EntryCount(0), 0);
}

TEST_F(LoneFloorTest, TwoNodesThatHaveBothCollectedMerge) {
  for (size_t index = 0; index < 2; ++index) {
    node_count_ = StartNew() + 1;
    cluster_.Put(index, absl::StrCat("of", index), "v");
    cluster_.Put(index, "of both", absl::StrCat("by", index));
    cluster_.Delete(index, "gone");
    Collect();
    ASSERT_EQ(EntryCount(index), 2);
  }
  for (size_t index = 0; index < 2; ++index)
    cluster_.at(index).SetPeers({"node0", "node1"}, cluster_.now());
  Collect();
  for (size_t index = 0; index < 2; ++index) {
    EXPECT_EQ(MembersOf(index), "name0 name1");
    EXPECT_EQ(cluster_.Get(index, "of0"), "v");
    EXPECT_EQ(cluster_.Get(index, "of1"), "v");
    EXPECT_EQ(cluster_.Get(index, "of both"), "by1") << "the later write";
  }
  EXPECT_TRUE(cluster_.Converged());
}

}  // namespace
}  // namespace slipstream::node
