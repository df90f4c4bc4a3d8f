#include "node/backup/succession.h"

#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "node/backup/merkle_entry_hasher.h"
#include "storage/engine/snapshot_source.h"
#include "storage/snapshot/snapshot.h"
#include "storage/testing/engine_fixture.h"
#include "storage/testing/small_store.h"

namespace slipstream::node {
namespace {

class SuccessionTest : public storage::testing::EngineFixture {
 protected:
  void SetUp() override {
    Open();
    ASSERT_OK(Put("first", "Rotten"));
  }

  SnapshotInfo Save() {
    MerkleEntryHasher hasher;
    const storage::SavedSnapshot saved =
        SaveSnapshot(&fs_, engine_->PinSnapshot().value(), absl::StrCat("/backup", ++save_count_),
                     {.new_damage = storage::NewDamage::kAccept}, hasher)
            .value();
    return ReadSnapshotInfo(&fs_, saved.path).value();
  }

  // Has the engine go on from `image`, which is its log of an earlier time.
  void SetBackTo(const SnapshotInfo& image) {
    engine_ = storage::Engine::Open(&fs_, image.path, options_, &rng_, nullptr).value();
  }

  void RaiseFloorOver(const SnapshotInfo& info) {
    ASSERT_OK(engine_->RaiseFloor({.hlc = info.file.header.last_hlc}));
  }

  uint64_t Lacked(const Succession& snapshots) {
    EXPECT_OK(NoteIfSetBack(&fs_, snapshots));
    return CountLackedWrites(&fs_, snapshots).value();
  }

  int save_count_ = 0;
};

TEST_F(SuccessionTest, NewerWritesAndForgottenDeletesLackNothing) {
  ASSERT_OK(Put("deleted", "1"));
  const SnapshotInfo earlier = Save();
  SetBackTo(Save());  // The engine loses nothing by this, but becomes another actor.
  ASSERT_OK(Put("first", "2"));
  ASSERT_OK(Delete("deleted"));
  EXPECT_EQ(Lacked({earlier, Save()}), 0u);
  RaiseFloorOver(Save());
  EXPECT_EQ(Lacked({earlier, Save()}), 0u);
}

TEST_F(SuccessionTest, CountsAMissingKeyAnOlderValueAndAMissingDelete) {
  ASSERT_OK(Put("deleted", "1"));
  const SnapshotInfo image = Save();
  ASSERT_OK(Put("new", "1"));
  ASSERT_OK(Put("first", "2"));
  ASSERT_OK(Delete("deleted"));
  const SnapshotInfo earlier = Save();
  SetBackTo(image);
  for (int i = 0; i < 10; ++i) ASSERT_OK(Put("other", "1"));
  EXPECT_EQ(Lacked({earlier, Save()}), 3u);
}

TEST_F(SuccessionTest, TheFloorOfANodeThatWasSetBackProvesNoDelete) {
  const SnapshotInfo image = Save();
  ASSERT_OK(Put("new", "1"));
  const SnapshotInfo earlier = Save();
  SetBackTo(image);
  RaiseFloorOver(earlier);
  EXPECT_EQ(Lacked({earlier, Save()}), 1u);
  for (int i = 0; i < 10; ++i) ASSERT_OK(Put("other", "1"));
  EXPECT_EQ(Lacked({earlier, Save()}), 1u);
  EXPECT_OK(storage::CheckSnapshotFiles(&fs_, earlier.path));
}

TEST_F(SuccessionTest, AKeyThatDamageHasCostIsLackedUntilItIsWrittenAgain) {
  const SnapshotInfo earlier = Save();
  RaiseFloorOver(earlier);
  const std::string segment = storage::testing::SegmentPath(1);
  fs_.FlipBit(segment, fs_.Contents(segment).find("Rotten"), 0);
  EXPECT_EQ(Lacked({earlier, Save()}), 1u);
  ASSERT_OK(Put("first", "2"));
  EXPECT_EQ(Lacked({earlier, Save()}), 0u);
}

}  // namespace
}  // namespace slipstream::node
