// Each way of reading says when the node cannot vouch for a key, and quarantine ends when the
// record can be read again.

#include "node/read/read_view.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/digest.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/service/consistency.h"
#include "node/service/range_cursors.h"
#include "node/service/ranges/range_delete.h"
#include "node/service/ranges/watch_run.h"
#include "tests/replica/grown_fixture.h"
#include "tests/replica/has_reason.h"

namespace slipstream::node {
namespace {

using testing::ElementsAre;

class ReadViewTest : public GrownFixture, public Client {
 protected:
  static constexpr char kValue[] = "about to rot";

  const Grants& grants() const override { return grants_; }
  absl::Time deadline() const override { return absl::InfiniteFuture(); }
  bool is_gone() const override { return false; }
  absl::Status Hold(size_t /*bytes*/) override { return absl::OkStatus(); }

  uint64_t InAnHour() const {
    return static_cast<uint64_t>(absl::ToUnixMillis(cluster_.now() + absl::Hours(1)));
  }
  // Writes "p/a", "p/k" with kValue, and "p/z".
  void PutThree(uint64_t expires_at_ms = 0) {
    cluster_.Put(0, "p/a", "1");
    cluster_.Write(0, {{.key = "p/k", .value = kValue, .expires_at_ms = expires_at_ms}});
    cluster_.Put(0, "p/z", "2");
    ASSERT_OK(cluster_.at(0).engine().Flush(storage::Engine::FlushMode::kSync));
    Settle();
  }
  // Flips a bit `distance` bytes before each kValue. A second call takes that back.
  void Flip(size_t index, size_t distance = 0) {
    storage::MemoryFileSystem& disk = cluster_.disk(index);
    const std::vector<std::string> names = disk.ListDirectory("data").value();
    for (const std::string& name : names) {
      const std::string contents = disk.Contents("data/" + name);
      for (size_t at = 0; (at = contents.find(&kValue[1], at + 1)) != std::string::npos;)
        disk.FlipBit("data/" + name, at - 1 - distance, 0);
    }
  }
  void Damage(size_t index, size_t distance = 0) {
    Flip(index, distance);
    ASSERT_THAT(cluster_.at(index).engine().GetRecord(base::KeyIdOf("p/k"), nullptr).status(),
                HasReason(base::kReasonRecordDamaged));
  }
  // Leaves node 2 with an older value of "p/k", and the quarantine of node 0. Node 1 is down.
  void Inherit() {
    Grow();
    ASSERT_OK(PutAt(0, "p/k", gossip::Level::kAll));
    cluster_.Kill(2);
    PutThree();
    cluster_.Kill(1);
    Damage(0);
    Boot(2, {});
    Settle();
    ASSERT_EQ(cluster_.at(2).store().quarantine().inherited_count(), 1);
  }

  // Returns the keys of a list, page by page; "!" follows each page that tells of damage.
  std::string Listed(size_t index, const ListOptions& options) {
    ListCursor cursor(&cluster_.service(index), options, Behind::kAllowed);
    std::string text;
    for (ListPage page; !page.is_last;) {
      page = cursor.Next({.items_max = 1}).value();
      for (const ListItem& item : page.items) absl::StrAppend(&text, item.key, " ");
      if (cursor.shortfall() == Shortfall::kDamage) return text + "!";
    }
    return text;
  }
  Shortfall OfCount(size_t index, const storage::ListRange& range) {
    CountCursor cursor(&cluster_.service(index), range, Behind::kAllowed);
    while (!cursor.Step(1000).value()) continue;
    return cursor.shortfall();
  }

  const storage::ListRange prefix_ = storage::RangeOfPrefix("p/");
  Grants grants_;
};

TEST_F(ReadViewTest, AListTellsOfADamagedKeyWhereItPassesItBy) {
  PutThree();
  Damage(0);
  EXPECT_EQ(Listed(0, {.range = prefix_}), "p/a !");
  EXPECT_EQ(Listed(0, {.range = prefix_, .order = storage::KeyOrder::kFalling}), "p/z !");
  EXPECT_EQ(Listed(0, {.range = prefix_, .after = "p/k"}), "p/z ");
  EXPECT_EQ(Listed(0, {.range = storage::RangeOfPrefix("f")}), "first ");
  EXPECT_EQ(OfCount(0, prefix_), Shortfall::kDamage);
  EXPECT_EQ(OfCount(0, storage::RangeOfPrefix("f")), Shortfall::kNone);
  ScanCursor scan(&cluster_.service(0), prefix_);
  EXPECT_THAT(scan.Next({}).status(), HasReason(base::kReasonRecordDamaged));

  cluster_.Put(0, "p/k", "anew");
  EXPECT_EQ(Listed(0, {.range = prefix_}), "p/a p/k p/z ");
}

TEST_F(ReadViewTest, AListFailsBeforeItPassesADamagedKeyUnlessTheClientAcceptsThat) {
  PutThree();
  Flip(0);
  EXPECT_EQ(Listed(0, {.range = prefix_}), "p/a !") << "the list that finds the damage";
  ListCursor list(&cluster_.service(0), {.range = prefix_});
  ASSERT_EQ(list.Next({.items_max = 1}).value().items.size(), 1);
  EXPECT_THAT(list.Next({.items_max = 2}).status(), HasReason(base::kReasonRecordDamaged));
}

TEST_F(ReadViewTest, AListOfNamesLacksNoKeyThatTheIndexStillNames) {
  PutThree();
  Damage(0);
  EXPECT_EQ(Listed(0, {.range = prefix_, .detail = ListDetail::kKeys}), "p/a p/k p/z ");
}

TEST_F(ReadViewTest, ADamagedKeyIsMissingOnlyUntilItExpires) {
  PutThree(static_cast<uint64_t>(absl::ToUnixMillis(cluster_.now() + absl::Seconds(17))));
  Damage(0);
  EXPECT_EQ(OfCount(0, prefix_), Shortfall::kDamage);
  Pass(absl::Seconds(2));
  ASSERT_FALSE(cluster_.at(0).store().CheckUndamaged().ok());
  EXPECT_EQ(OfCount(0, prefix_), Shortfall::kNone);
}

TEST_F(ReadViewTest, ADamagedKeyWithoutANameCountsForEveryRange) {
  PutThree();
  Damage(0, /*distance=*/1);
  EXPECT_EQ(OfCount(0, storage::RangeOfPrefix("f")), Shortfall::kDamage);
}

TEST_F(ReadViewTest, AnInheritedKeyIsMissingFromListsAndRefusedInATransaction) {
  Inherit();
  EXPECT_EQ(Listed(2, {.range = prefix_, .detail = ListDetail::kKeys}), "p/a !");
  const ReadView view = cluster_.service(2).Read();
  storage::Transaction transaction = view.BeginTransaction();
  EXPECT_THAT(view.Get(transaction, "p/k").status(), HasReason(base::kReasonRecordDamaged));
  ASSERT_OK(transaction.Put("p/k", "own"));
  EXPECT_EQ(view.Get(transaction, "p/k").value().value, "own");
}

TEST_F(ReadViewTest, ATransactionUnderADisputedClockJudgesNoExpiry) {
  Grow();
  PutThree(InAnHour());
  cluster_.Kill(2);
  cluster_.SetClock(2, absl::Hours(2));
  Boot(2, {});
  Settle();
  const ReadView view = cluster_.service(2).Read();
  storage::Transaction transaction = view.BeginTransaction();
  EXPECT_THAT(view.Get(transaction, "p/k").status(), HasReason(base::kReasonClockWrong));
  EXPECT_EQ(view.Get(transaction, "p/a").value().value, "1");
}

TEST_F(ReadViewTest, ALostValueIsNeverTakenForAbsentBeforeTheFirstSearch) {
  Grow();
  const storage::Record dropped{
      .key = "p/k",
      .version = {cluster_.at(0).engine().last_hlc() + 1, base::ActorId{7}},
      .sequence = 1,
      .expires_at_ms = InAnHour(),
      .dropped_digest = base::DigestOfValue(kValue)};
  ASSERT_OK(cluster_.at(0).engine().Apply({dropped}, storage::Atomicity::kEach, cluster_.now()));
  ASSERT_OK(cluster_.at(0).engine().Flush(storage::Engine::FlushMode::kSync));
  Boot(0, {});
  ASSERT_OK(cluster_.at(0).store().CheckUndamaged());
  const ReadView view = cluster_.service(0).Read();
  EXPECT_THAT(view.Get("p/k").status(), HasReason(base::kReasonRecordDamaged));
  EXPECT_FALSE(view.GetInMemory("p/k").has_value());
  EXPECT_THAT(view.CheckConditions({{.kind = storage::Precondition::Kind::kAbsent, .key = "p/k"}}),
              HasReason(base::kReasonRecordDamaged));
  EXPECT_EQ(Listed(0, {.range = prefix_}), "!");
}

TEST_F(ReadViewTest, ANodeSaysThatItHoldsBackWhatAMajorityHas) {
  Grow();
  cluster_.Kill(2);
  cluster_.Put(0, "p/k", "new");
  Settle();
  cluster_.SetClock(2, -absl::Hours(1));
  Boot(2, {});
  Settle();
  EXPECT_EQ(OfCount(2, prefix_), Shortfall::kHeldBack);
}

TEST_F(ReadViewTest, ARangeDeleteTakesADamagedKeyAlong) {
  PutThree(InAnHour());
  Damage(0);
  Consistency consistency(&cluster_.service(0), this);
  ASSERT_OK_AND_ASSIGN(RangeDelete deletion, RangeDelete::Open(&consistency, {.prefix = "p/"}));
  while (!deletion.Next(1000).value().is_last) continue;
  EXPECT_EQ(deletion.deleted_count(), 3);
  Flip(0);
  Settle();
  EXPECT_EQ(Everywhere("p/k"), "-");
}

TEST_F(ReadViewTest, AWatchSaysThatItLacksAKeyUntilItHasGivenIt) {
  PutThree();
  Damage(0);
  WatchRun watch(&cluster_.at(0), {.options = {.range = prefix_, .gives_present = true}}, [] {});
  std::vector<std::string> keys;
  const auto catch_up = [&] {
    WatchPage page{.next_turn = cluster_.now()};
    while (page.next_turn <= cluster_.now()) {
      page = watch.Next(cluster_.service(0).Read()).value();
      for (const auto& record : page.records) keys.push_back(record->key);
    }
    EXPECT_EQ(page.is_current, page.shortfall == Shortfall::kNone);
    return page.shortfall;
  };
  EXPECT_EQ(catch_up(), Shortfall::kDamage);
  Flip(0);
  Settle();
  EXPECT_EQ(catch_up(), Shortfall::kNone);
  EXPECT_THAT(keys, ElementsAre("p/a", "p/z", "p/k"));
}

TEST_F(ReadViewTest, AKeyLeavesQuarantineWhenItsRecordCanBeReadAgain) {
  PutThree();
  const base::Version version = cluster_.at(0).store().VersionOf(base::KeyIdOf("p/k"));
  const base::Digest root = cluster_.Root(0);
  Damage(0);
  Settle();
  ASSERT_EQ(Everywhere("p/k"), "RECORD_DAMAGED");
  Flip(0);
  cluster_.disk(0).set_capacity_bytes(cluster_.disk(0).used_bytes());
  cluster_.Run(absl::Seconds(32));
  EXPECT_EQ(Everywhere("p/k"), kValue);
  EXPECT_EQ(cluster_.at(0).store().VersionOf(base::KeyIdOf("p/k")), version);
  EXPECT_EQ(cluster_.Root(0), root);
  EXPECT_FALSE(cluster_.at(0).store().is_damaged());
}

TEST_F(ReadViewTest, MoreKeysThanCanBeNamedAreMissingUntilAllAreReadAgain) {
  const size_t key_count = kQuarantinedMax + 100;
  for (size_t number = 0; number < key_count; ++number)
    cluster_.Put(0, absl::StrCat("p/", number), kValue);
  ASSERT_OK(cluster_.at(0).engine().Flush(storage::Engine::FlushMode::kSync));
  Flip(0);
  for (size_t number = 0; number < key_count; ++number)
    ASSERT_FALSE(cluster_.at(0).Get(absl::StrCat("p/", number), cluster_.now()).ok());
  EXPECT_EQ(OfCount(0, prefix_), Shortfall::kDamage);
  Flip(0);
  while (cluster_.at(0).KeepMarks(cluster_.now() - absl::UnixEpoch(), cluster_.now()).value())
    continue;
  EXPECT_EQ(OfCount(0, prefix_), Shortfall::kNone);
}

TEST_F(ReadViewTest, ARecordThatCanBeReadAgainUndoesNoLaterWrite) {
  PutThree();
  Damage(0);
  cluster_.Delete(0, "p/k");
  Flip(0);
  Settle();
  EXPECT_EQ(Everywhere("p/k"), "-");
}

TEST_F(ReadViewTest, AnInheritedQuarantineEndsWhenItsOriginReadsTheRecordAgain) {
  Inherit();
  Flip(0);
  Pass(absl::Minutes(1));
  EXPECT_EQ(Everywhere("p/k"), absl::StrCat(kValue, " ", kValue));
  EXPECT_EQ(cluster_.at(2).store().quarantine().inherited_count(), 0);
  EXPECT_EQ(cluster_.at(2).store().faults().report().count, 0);
}

}  // namespace
}  // namespace slipstream::node
