// A record that no member can read costs its key, and nothing else.

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/replica/grown_fixture.h"

namespace slipstream::node {
namespace {

using gossip::Level;

class QuarantineTest : public GrownFixture {
 protected:
  static constexpr char kValue[] = "about to rot";

  // Damages the value of the key "k".
  void Damage(size_t index) {
    storage::MemoryFileSystem& disk = cluster_.disk(index);
    const std::vector<std::string> names = disk.ListDirectory("data").value();
    for (const std::string& name : names) {
      const size_t offset = disk.Contents("data/" + name).find(kValue);
      if (offset != std::string::npos) disk.FlipBit("data/" + name, offset, 0);
    }
    ASSERT_THAT(cluster_.at(index).engine().GetRecord(base::KeyIdOf("k"), nullptr),
                HasReason(base::kReasonRecordDamaged));
  }
};

TEST_F(QuarantineTest, AKeyThatIsDamagedEverywhereStopsNoFloorNoJoinAndNoQuorum) {
  Grow();
  cluster_.Put(0, "k", kValue);
  Settle();
  for (size_t index = 0; index < 3; ++index) Damage(index);
  Collect(0);
  const size_t added = BootNew({.join = {"node0"}});
  Settle();
  EXPECT_EQ(MembersOf(0), "name0 name1 name2 name3");
  EXPECT_OK(PutAt(added, "other", Level::kAll));
  EXPECT_THAT(cluster_.at(added).Get("k", cluster_.now()), HasReason(base::kReasonRecordDamaged));
  EXPECT_EQ(cluster_.at(added).store().quarantine().last()->keys.at(0).key, "k");

  cluster_.Delete(added, "k");
  Collect(0);
  EXPECT_EQ(Everywhere("k"), "- - - -");
  EXPECT_OK(cluster_.at(added).store().CheckUndamaged());
}

TEST_F(QuarantineTest, AKeyThatIsDamagedEverywhereIsAbsentOnceItHasExpired) {
  Grow();
  const absl::Time end = cluster_.now() + absl::Seconds(40);
  const auto end_ms = static_cast<uint64_t>(absl::ToUnixMillis(end));
  cluster_.Write(0, {{.key = "k", .value = kValue, .expires_at_ms = end_ms}});
  Settle();
  for (size_t index = 0; index < 3; ++index) Damage(index);
  const size_t heir = BootNew({.join = {"node0"}});
  Pass(end - cluster_.now() + absl::Seconds(1));
  ASSERT_EQ(cluster_.at(heir).store().quarantine().inherited_count(), 1);
  EXPECT_EQ(Everywhere("k"), "- - - -");
  for (const size_t index : {size_t{0}, heir}) {
    ASSERT_OK_AND_ASSIGN(const storage::ReadResult read, cluster_.Read(index, "k", Level::kAll));
    EXPECT_FALSE(read.found);
  }
  // It asks for no floor, but takes the stable mark of the heir past the key that it never had.
  cluster_.Put(0, "other", "v");
  Pass(absl::Minutes(2));
  EXPECT_OK(cluster_.at(0).store().CheckUndamaged());
  EXPECT_OK(cluster_.at(heir).store().CheckUndamaged());
}

TEST_F(QuarantineTest, NobodyTellsOfADamagedKeyOnceItIsCollectedThoughNothingIsWritten) {
  Grow();
  // Beside so many keys it is worth no checkpoint, and so stays in memory after the sweep.
  for (int number = 0; number < 100; ++number) cluster_.Put(0, absl::StrCat("other", number), "");
  const int64_t end_ms = absl::ToUnixMillis(cluster_.now() + absl::Seconds(40));
  cluster_.Write(0,
                 {{.key = "k", .value = kValue, .expires_at_ms = static_cast<uint64_t>(end_ms)}});
  Settle();
  for (size_t index = 0; index < 3; ++index) Damage(index);
  Pass(absl::Seconds(20));
  ASSERT_THAT(ProblemsOf(0), testing::HasSubstr("damaged keys"));
  Pass(absl::Seconds(20));
  Collect(0);
  Pass(absl::Minutes(2));
  for (size_t index = 0; index < 3; ++index) {
    ASSERT_OK(cluster_.at(index).store().CheckUndamaged());
    EXPECT_EQ(ProblemsOf(index), "");
  }
}

TEST_F(QuarantineTest, ADamagedRecordThatComesBackIsNoFaultOfReplication) {
  Grow();
  cluster_.Put(0, "k", kValue);
  Settle();
  ASSERT_OK_AND_ASSIGN(const storage::Record record,
                       cluster_.at(0).engine().GetRecord(base::KeyIdOf("k"), nullptr));
  Damage(1);
  ReplicaStore& store = cluster_.at(1).store();
  ASSERT_OK(store.Apply({record}, storage::Atomicity::kEach, cluster_.now()));
  EXPECT_EQ(cluster_.Get(1, "k"), kValue);
  EXPECT_EQ(store.faults().report().count, 0);
}

TEST_F(QuarantineTest, ANodeThatHasMissedTheWriteNeverShowsTheOlderValueAndIsHealedLater) {
  Grow();
  ASSERT_OK(PutAt(0, "k", Level::kAll));
  cluster_.Kill(2);
  cluster_.Put(0, "k", kValue);
  Settle();
  cluster_.Kill(1);
  Damage(0);
  Boot(2, {});
  Settle();
  EXPECT_OK(PutAt(0, "other", Level::kQuorum));
  Boot(2, {});
  EXPECT_EQ(Everywhere("k"), "RECORD_DAMAGED RECORD_DAMAGED");
  EXPECT_EQ(cluster_.Root(2), cluster_.Root(0));
  const ScanPage page = cluster_.at(2).Scan({}, cluster_.now()).value();
  for (const ScanItem& item : page.items) EXPECT_NE(item.record.key, "k");
  storage::Lsn lsn = 0;
  EXPECT_THAT(cluster_.at(2).Transact({{.kind = storage::Precondition::Kind::kAbsent, .key = "k"}},
                                      {}, cluster_.now(), &lsn),
              HasReason(base::kReasonRecordDamaged));
  Boot(1, {});
  Pass(absl::Seconds(40));
  EXPECT_EQ(Everywhere("k"), absl::StrCat(kValue, " ", kValue, " ", kValue));
  EXPECT_EQ(cluster_.at(2).store().faults().report().count, 0);
}

TEST_F(QuarantineTest, AnInheritedKeyThatExpiresIsCollectedWithTheValueThatItHides) {
  const size_t edge = AddEdge();
  cluster_.Put(0, "k", "older");
  Rest();
  cluster_.Kill(edge);
  const int64_t end_ms = absl::ToUnixMillis(cluster_.now() + absl::Seconds(35));
  cluster_.Write(0,
                 {{.key = "k", .value = kValue, .expires_at_ms = static_cast<uint64_t>(end_ms)}});
  Settle();
  Damage(0);
  Boot(edge, {.is_non_voter = true});
  Settle();
  ASSERT_EQ(Everywhere("k"), "RECORD_DAMAGED RECORD_DAMAGED");
  Collect(0);
  EXPECT_EQ(Everywhere("k"), "- -");
}

TEST_F(QuarantineTest, AnInheritedKeyCountsForNoLevel) {
  Grow();
  cluster_.Isolate(0, true);
  const base::Version version = cluster_.Put(0, "k", kValue).versions[0];
  Settle();
  Damage(0);
  cluster_.Isolate(0, false);
  Pass(absl::Seconds(2));
  ASSERT_TRUE(cluster_.at(1).store().ledger().Covers({version}));
  EXPECT_THAT(WaitFor(0, version, Level::kQuorum), HasReason(gossip::kReasonOutcomeUnknown));
}

TEST_F(QuarantineTest, AStaleNodeKeepsTheLastSoundCopy) {
  Grow();
  cluster_.Put(0, "k", kValue);
  Settle();
  Disk old = cluster_.disk(2).Clone();
  Collect(0);
  for (const size_t index : {0, 1}) Damage(index);
  BootFrom(2, std::move(old));
  Pass(absl::Seconds(40));
  EXPECT_EQ(Everywhere("k"), absl::StrCat(kValue, " ", kValue, " ", kValue));
}

TEST_F(QuarantineTest, AFullRepairDiscardsADamagedKeyThatWasDeleted) {
  Grow();
  cluster_.Put(0, "k", kValue);
  Settle();
  Disk old = cluster_.disk(2).Clone();
  cluster_.Delete(0, "k");
  Collect(0);
  BootFrom(2, std::move(old));
  Damage(2);
  Settle();
  EXPECT_EQ(Everywhere("k"), "- - -");
}

}  // namespace
}  // namespace slipstream::node
