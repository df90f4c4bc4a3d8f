// A node that has missed records at its start: who may end that, and what waits for it.

#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gossip/condition.h"
#include "gtest/gtest.h"
#include "node/read/read_view.h"
#include "tests/replica/grown_fixture.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using gossip::Level;

// The parameter says whether the floor is above the keys.
class LostRecordsTest : public GrownFixture, public testing::WithParamInterface<bool> {
 protected:
  LostRecordsTest() {
    Grow();
    for (const char* key : {"a", "b", "c", "doomed", "z"}) {
      cluster_.Put(0, key, absl::StrCat("value-", key));
      Pass(absl::Seconds(1));
    }
    if (GetParam()) Collect(0);
  }

  // Restarts the node with every copy of `text` in its log unreadable, or else damaged.
  enum class Harm { kUnread, kDamaged };
  void Lose(size_t index, const std::string& text, Harm harm = Harm::kUnread) {
    if (cluster_.is_up(index)) cluster_.Kill(index);
    storage::MemoryFileSystem& disk = cluster_.disk(index);
    const std::vector<std::string> names = disk.ListDirectory("data").value();
    for (const std::string& name : names) {
      const std::string path = "data/" + name;
      if (name == "index") ASSERT_OK(disk.Remove(path));
      if (!name.ends_with(".log")) continue;
      const std::string bytes = disk.Contents(path);
      for (size_t at = bytes.find(text); at != std::string::npos; at = bytes.find(text, at + 1))
        harm == Harm::kUnread ? disk.LoseSector(path, at) : disk.FlipBit(path, at, 0);
    }
    Start(index);
    ASSERT_TRUE(store(index).lacks_records());
  }

  void Start(size_t index) {
    StartAlone(index, [index](ReplicaOptions& options) {
      options.storage.on_damage = storage::OnDamage::kKeepRest;
      options.machine.node = options.name = absl::StrCat("name", index);
    });
  }

  void KillAll() {
    for (size_t index = 0; index < 3; ++index) cluster_.Kill(index);
  }

  ReplicaStore& store(size_t index) { return cluster_.at(index).store(); }

  // Returns a letter for each voter: L if it lacks records.
  std::string Lacking() {
    std::string letters;
    for (size_t index = 0; index < 3; ++index) letters += store(index).lacks_records() ? 'L' : '-';
    return letters;
  }

  void ExpectFullService() {
    Settle();
    Settle();
    EXPECT_EQ(Lacking(), "---");
    EXPECT_OK(PutAt(1, "new", Level::kAll));
    Collect(0);
    EXPECT_TRUE(cluster_.Converged());
  }
};

TEST_P(LostRecordsTest, AWholeVoterHealsAPageThatNeverReturns) {
  Lose(1, "value-a");
  EXPECT_TRUE(cluster_.at(1).FitnessAt(cluster_.now()).Has(gossip::Condition::Kind::kLostRecords));
  ExpectFullService();
  EXPECT_EQ(Everywhere("a"), "value-a value-a value-a");
}

TEST_P(LostRecordsTest, AWholeVoterHealsTwo) {
  cluster_.Kill(2);
  Lose(1, "value-a");
  Lose(2, "value-a");
  ExpectFullService();
  EXPECT_EQ(Everywhere("a"), "value-a value-a value-a");
}

TEST_P(LostRecordsTest, NoNodeServesAValueThatALostRecordHasReplaced) {
  cluster_.Put(0, "a", "newer");
  Pass(absl::Seconds(1));
  cluster_.Put(0, "z", "last");
  Pass(absl::Seconds(1));
  KillAll();
  for (size_t index = 0; index < 3; ++index) Lose(index, "newer");
  Settle();
  ASSERT_EQ(cluster_.service(0).Read(Behind::kAllowed).Get("a").value().value, "value-a");
  EXPECT_EQ(base::ReasonOf(cluster_.service(0).Read().Get("a").status()),
            base::kReasonRecordDamaged);
}

TEST_P(LostRecordsTest, PagesThatNoNodeReadsReturnWithoutARestart) {
  KillAll();
  for (size_t index = 0; index < 3; ++index) Lose(index, "value-a");
  const base::Hlc floor = store(0).floor().hlc;
  cluster_.Delete(0, "z");
  Settle();
  Settle();
  EXPECT_EQ(Lacking(), "LLL");
  EXPECT_EQ(store(0).floor().hlc, floor);
  for (size_t index = 0; index < 3; ++index) cluster_.disk(index).MendSectors();
  Pass(absl::Minutes(1));
  ExpectFullService();
  EXPECT_EQ(Everywhere("a"), "value-a value-a value-a");
}

TEST_P(LostRecordsTest, ANodeWhosePagesReturnHealsTheOthers) {
  KillAll();
  for (size_t index = 0; index < 3; ++index) Lose(index, "value-a");
  Settle();
  cluster_.disk(2).MendSectors();
  Pass(absl::Minutes(1));
  ExpectFullService();
  EXPECT_EQ(Everywhere("a"), "value-a value-a value-a");
}

TEST_P(LostRecordsTest, DamagedNodesHealEachOtherButOnlyAnOperatorEndsTheLoss) {
  KillAll();
  Lose(0, "value-a", Harm::kDamaged);
  Lose(1, "value-b", Harm::kDamaged);
  Lose(2, "value-c", Harm::kDamaged);
  Settle();
  Settle();
  EXPECT_EQ(Everywhere("a"), "value-a value-a value-a");
  EXPECT_EQ(Lacking(), "LLL");
  EXPECT_THAT(store(0).loss().CheckAcceptable(store(1).loss().id()),
              StatusIs(absl::StatusCode::kFailedPrecondition));
  for (size_t index = 0; index < 3; ++index) ASSERT_OK(store(index).loss().End());
  ExpectFullService();
  EXPECT_EQ(Everywhere("c"), "value-c value-c value-c");
}

TEST_P(LostRecordsTest, AnOperatorGivesUpWhatNoNodeReads) {
  KillAll();
  for (size_t index = 0; index < 3; ++index) Lose(index, "value-a");
  Settle();
  for (size_t index = 0; index < 3; ++index) ASSERT_OK(store(index).loss().End());
  ExpectFullService();
  EXPECT_EQ(Everywhere("a"), "- - -");
  EXPECT_EQ(Everywhere("b"), "value-b value-b value-b");
}

TEST_P(LostRecordsTest, ANewDiskThatWasFilledFromThemVouchesForNothing) {
  KillAll();
  Lose(0, "value-a", Harm::kDamaged);
  Lose(1, "value-a", Harm::kDamaged);
  cluster_.PutBack(2, std::make_unique<storage::MemoryFileSystem>());
  Boot(2, {.join = {"node0"}});
  Pass(absl::Minutes(1));
  ASSERT_EQ(cluster_.Get(2, "b"), "value-b");
  EXPECT_EQ(Lacking(), "LL-");
}

TEST_P(LostRecordsTest, ANonVoterVouchesForNothing) {
  AddEdge();
  KillAll();
  for (size_t index = 0; index < 3; ++index) Lose(index, "value-a");
  Pass(absl::Minutes(1));
  EXPECT_EQ(Everywhere("a"), "value-a value-a value-a value-a");
  EXPECT_EQ(Lacking(), "LLL");
}

TEST_P(LostRecordsTest, AValueWhoseDeleteIsUnreadDoesNotSpread) {
  // The put shares the page of the delete.
  cluster_.Write(0, {{.kind = storage::Mutation::Kind::kDelete, .key = "doomed"},
                     {.key = "beside", .value = "value-beside"}});
  cluster_.Run(4 * kGrace);
  KillAll();
  Lose(0, "value-beside");
  Lose(1, "value-a", Harm::kDamaged);
  Lose(2, "value-b", Harm::kDamaged);
  ASSERT_EQ(store(0).engine().Get("doomed", cluster_.now())->value, "value-doomed");
  Settle();
  cluster_.disk(0).MendSectors();
  Pass(absl::Minutes(1));
  ExpectFullService();
  EXPECT_EQ(Everywhere("doomed"), "- - -");
}

INSTANTIATE_TEST_SUITE_P(Floor, LostRecordsTest, testing::Bool());

}  // namespace
}  // namespace slipstream::node
