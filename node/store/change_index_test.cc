#include "node/store/change_index.h"

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "merkle/reconcile_message.h"
#include "node/store/replica_store.h"
#include "node/testing/replica_cluster.h"
#include "storage/entry.h"

namespace slipstream::node {
namespace {

TEST(ChangeIndexTest, LooksOnlyAtBucketsThatChanged) {
  ReplicaCluster cluster(1);
  ReplicaStore& store = cluster.at(0).store();
  // Behind the ledger's back, so that only a look at its bucket finds it.
  const storage::Record hidden{.key = "hidden", .version = {1, base::ActorId{1}}, .sequence = 1};
  ASSERT_OK(store.engine().Apply({hidden}, storage::Atomicity::kEach, cluster.now()));
  const base::Version known = cluster.Put(0, "old", "v").versions[0];
  for (size_t step = 0; step < 3 * ChangeIndex::kCensusesMax; ++step) {
    ASSERT_OK(store.KeepMarks(absl::ZeroDuration(), absl::UnixEpoch()));
    cluster.Put(0, "new", "v");
    if (step == 0)
      EXPECT_EQ(store.changes().List(store.engine(), {.known = {known}})->entries.size(), 1);
  }
  const base::Version halfway{known.hlc + ChangeIndex::kCensusesMax, known.actor};
  EXPECT_EQ(store.changes().List(store.engine(), {.known = {halfway}})->entries.size(), 1);
  EXPECT_EQ(store.changes().List(store.engine(), {.known = {}})->entries.size(), 3);
}

// Returns a key whose id begins like that of `other`, so that they share a bucket.
std::string KeyBeside(absl::string_view other) {
  const base::KeyPrefix bucket = base::MakePrefix(base::KeyIdOf(other), 16);
  for (int number = 0;; ++number) {
    std::string key = absl::StrCat(number);
    if (base::MakePrefix(base::KeyIdOf(key), 16) == bucket) return key;
  }
}

TEST(ChangeIndexTest, AfterADescentItListsNoOldNeighbourOfANewWrite) {
  ReplicaCluster cluster(1);
  ReplicaStore& store = cluster.at(0).store();
  const auto arrive = [&](const std::string& key, uint64_t actor) {
    const storage::Record record{.key = key, .version = {1, base::ActorId{actor}}, .sequence = 1};
    ASSERT_OK(store.Apply({record}, storage::Atomicity::kEach, cluster.now()));
  };
  // No mark covers these, as after an upgrade.
  arrive("old", 1);
  arrive("older", 1);
  const ChangeQuery query{.descent = Descent{.stamp = store.BeginRepair()}};
  cluster.Put(0, KeyBeside("old"), "v");
  arrive(KeyBeside("older"), 2);

  ASSERT_OK_AND_ASSIGN(const ChangePage page, store.changes().List(store.engine(), query));
  const auto is_of = [](absl::string_view key) {
    return testing::Field(&merkle::EntrySummary::key_id, base::KeyIdOf(key));
  };
  EXPECT_THAT(page.entries,
              testing::UnorderedElementsAre(is_of(KeyBeside("old")), is_of(KeyBeside("older"))));
}

}  // namespace
}  // namespace slipstream::node
