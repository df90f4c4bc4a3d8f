// Lists and counts against a sorted map, with the engine's index of keys and without it.
#include "node/store/replica_list.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/replica/replica.h"
#include "node/store/key_count.h"
#include "node/testing/replica_cluster.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/io/memory_file_system.h"
#include "storage/key_list.h"

namespace slipstream::node {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using storage::KeyOrder;
using storage::ListRange;
using ::testing::AnyOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

ReplicaOptions Options(bool key_index) {
  ReplicaOptions options = ReplicaCluster::DefaultOptions();
  options.storage.key_index = key_index;
  options.storage.value_cache_bytes = 0;
  return options;
}

std::vector<std::string> Keys(const std::vector<ListItem>& items) {
  std::vector<std::string> keys;
  for (const ListItem& item : items) keys.push_back(item.key);
  return keys;
}

// The parameter: whether the replica has an index of keys.
class ReplicaListTest : public ::testing::TestWithParam<bool> {
 protected:
  struct Put {
    std::string value;
    base::Version version;
    uint64_t expires_at_ms = 0;
  };

  absl::Time now() const { return cluster_.now(); }

  // All pages of a list, one after the other.
  absl::StatusOr<std::vector<ListItem>> ListAll(const ListOptions& options,
                                                const ListBounds& bounds = {}) {
    ReplicaList list = cluster_.at(0).List(options);
    std::vector<ListItem> items;
    for (bool is_last = false; !is_last;) {
      absl::StatusOr<ListPage> page = list.Next(bounds, now());
      if (!page.ok()) return page.status();
      EXPECT_LE(page->items.size(), bounds.items_max);
      for (ListItem& item : page->items) items.push_back(std::move(item));
      is_last = page->is_last;
    }
    return items;
  }

  absl::StatusOr<uint64_t> Count(const ListRange& range, size_t visited_max = 1000) {
    KeyCount count = cluster_.at(0).Count(range);
    for (bool is_last = false; !is_last;) {
      const absl::StatusOr<bool> step = count.Step(visited_max, now());
      if (!step.ok()) return step.status();
      is_last = *step;
    }
    return count.count();
  }

  void Write(const storage::Mutation& mutation) {
    ASSERT_OK_AND_ASSIGN(const storage::WriteResult written,
                         cluster_.at(0).Write({mutation}, storage::Atomicity::kEach, now()));
    const std::string key(mutation.key);
    live_.erase(key);
    if (mutation.kind == storage::Mutation::Kind::kDelete) return;
    if (storage::IsExpired(mutation.expires_at_ms, now())) return;
    live_[key] = {.value = std::string(mutation.value),
                  .version = written.versions[0],
                  .expires_at_ms = mutation.expires_at_ms};
  }

  // Few different bytes, so that keys are prefixes of each other; the least and the greatest too.
  std::string RandomKey() {
    std::string key;
    for (uint64_t length = 1 + rng_.Below(4); length > 0; --length) {
      key.push_back("\0a\xfe\xff"[rng_.Below(4)]);
    }
    return key;
  }

  // Puts or deletes some key, or gives it an expiry, which may have passed; returns it.
  std::string WriteSomething() {
    std::string key = RandomKey();
    const std::string value = rng_.Bytes(rng_.Below(50));
    const auto now_ms = static_cast<uint64_t>(absl::ToUnixMillis(now()));
    storage::Mutation mutation{.key = key, .value = value};
    switch (rng_.Below(5)) {
      case 0:
        mutation = {.kind = storage::Mutation::Kind::kDelete, .key = key};
        break;
      case 1:
        mutation.expires_at_ms = now_ms - 1;
        break;
      case 2:
        mutation.expires_at_ms = now_ms + 3'600'000;
        break;
      default:
        break;
    }
    Write(mutation);
    return key;
  }

  ListRange RandomRange() {
    ListRange range;
    if (rng_.Below(3) != 0) range.first = RandomKey();
    if (rng_.Below(3) != 0) range.end = RandomKey();
    return rng_.Below(3) == 0 ? storage::RangeOfPrefix(RandomKey()) : range;
  }

  // The keys of `range` that are live, as they should be listed.
  std::vector<std::string> Expected(const ListRange& range, KeyOrder order) {
    std::vector<std::string> keys;
    for (const auto& [key, put] : live_) {
      if (range.Contains(key)) keys.push_back(key);
    }
    if (order == KeyOrder::kFalling) std::reverse(keys.begin(), keys.end());
    return keys;
  }

  base::Random rng_{1};
  ReplicaCluster cluster_{1, Options(GetParam())};
  std::map<std::string, Put> live_;
};

INSTANTIATE_TEST_SUITE_P(KeyIndex, ReplicaListTest, ::testing::Bool());

TEST_P(ReplicaListTest, ListsAndCountsWhatASortedMapHas) {
  for (int round = 0; round < 300; ++round) {
    for (int i = 0; i < 5; ++i) WriteSomething();
    if (round % 10 == 0) {
      ASSERT_OK(cluster_.at(0).engine().Flush(storage::Engine::FlushMode::kSync));
      ASSERT_OK(cluster_.at(0).engine().Maintain());
    }
    const ListOptions options{.range = RandomRange(),
                              .order = rng_.Below(2) == 0 ? KeyOrder::kRising : KeyOrder::kFalling,
                              .detail = static_cast<ListDetail>(rng_.Below(3))};
    const ListBounds bounds{.items_max = 1 + rng_.Below(30),
                            .bytes_max = 1 + rng_.Below(300),
                            .visited_max = 1 + rng_.Below(100)};
    ASSERT_OK_AND_ASSIGN(const std::vector<ListItem> items, ListAll(options, bounds));
    ASSERT_EQ(Keys(items), Expected(options.range, options.order)) << "round " << round;
    EXPECT_THAT(Count(options.range, bounds.visited_max), IsOkAndHolds(items.size()));
    for (const ListItem& item : items) {
      const Put& put = live_[item.key];
      const bool has_version = options.detail != ListDetail::kKeys;
      EXPECT_EQ(item.version, has_version ? put.version : base::Version{});
      EXPECT_EQ(item.expires_at_ms, has_version ? put.expires_at_ms : 0);
      EXPECT_EQ(item.value, options.detail == ListDetail::kValues ? put.value : "");
    }
  }
}

TEST_P(ReplicaListTest, KeysThatComeAndGoMeanwhileAreListedOnceIfAtAll) {
  for (int round = 0; round < 100; ++round) {
    for (int i = 0; i < 20; ++i) WriteSomething();
    const ListOptions options{.order = round % 2 == 0 ? KeyOrder::kRising : KeyOrder::kFalling,
                              .detail = static_cast<ListDetail>(rng_.Below(3))};
    std::set<std::string> always;
    for (const auto& [key, put] : live_) always.insert(key);
    std::set<std::string> ever = always;
    ReplicaList list = cluster_.at(0).List(options);
    std::vector<std::string> listed;
    for (bool is_last = false; !is_last;) {
      ASSERT_OK_AND_ASSIGN(const ListPage page,
                           list.Next({.items_max = 10, .visited_max = 50}, now()));
      for (const ListItem& item : page.items) listed.push_back(item.key);
      is_last = page.is_last;
      for (int i = 0; i < 5; ++i) {
        const std::string key = WriteSomething();
        if (live_.contains(key)) {
          ever.insert(key);
        } else {
          always.erase(key);
        }
      }
    }
    std::vector<std::string> sorted(listed);
    std::sort(sorted.begin(), sorted.end());
    EXPECT_EQ(std::adjacent_find(sorted.begin(), sorted.end()), sorted.end());
    EXPECT_TRUE(std::includes(sorted.begin(), sorted.end(), always.begin(), always.end()));
    EXPECT_TRUE(std::includes(ever.begin(), ever.end(), sorted.begin(), sorted.end()));
    if (options.order == KeyOrder::kFalling) std::reverse(sorted.begin(), sorted.end());
    EXPECT_EQ(listed, sorted);
  }
}

TEST_P(ReplicaListTest, GoesOnAfterTheLastKeyOfAPageWhetherOrNotThatIsStillThere) {
  for (const char* key : {"a", "b", "c", "d"}) Write({.key = key, .value = "value"});
  ListOptions options{.detail = ListDetail::kKeys};
  for (const KeyOrder order : {KeyOrder::kRising, KeyOrder::kFalling}) {
    options.order = order;
    options.after = order == KeyOrder::kRising ? "b" : "c";
    EXPECT_THAT(Keys(*ListAll(options)),
                order == KeyOrder::kRising ? ElementsAre("c", "d") : ElementsAre("b", "a"));
  }
  options = {.after = "b"};
  Write({.kind = storage::Mutation::Kind::kDelete, .key = "b"});
  EXPECT_THAT(Keys(*ListAll(options)), ElementsAre("c", "d"));
}

TEST_P(ReplicaListTest, APageIsFullOfKeysAndValuesButHasOneItem) {
  for (const char* key : {"a", "b", "c", "d"}) Write({.key = key, .value = rng_.Bytes(1000)});
  ReplicaList list = cluster_.at(0).List({});
  std::vector<size_t> sizes;
  // A record is somewhat longer than its key and value.
  for (const size_t bytes_max : {2500, 1500, 1}) {
    absl::StatusOr<ListPage> page = list.Next({.bytes_max = bytes_max}, now());
    ASSERT_OK(page);
    sizes.push_back(page->items.size());
  }
  EXPECT_THAT(sizes, ElementsAre(2, 1, 1));
}

TEST_P(ReplicaListTest, OfNothingIsOnePage) {
  Write({.key = "a", .value = "value"});
  for (const ListRange& range : {ListRange{.first = "b", .end = "b"}, ListRange{.first = "b"}}) {
    ReplicaList list = cluster_.at(0).List({.range = range});
    ASSERT_OK_AND_ASSIGN(const ListPage page, list.Next({}, now()));
    EXPECT_THAT(page.items, IsEmpty());
    EXPECT_TRUE(page.is_last);
    EXPECT_THAT(Count(range), IsOkAndHolds(0u));
  }
}

TEST_P(ReplicaListTest, HidesWhatHasExpiredByNow) {
  const auto now_ms = static_cast<uint64_t>(absl::ToUnixMillis(now()));
  Write({.key = "a", .value = "1", .expires_at_ms = now_ms + 1});
  Write({.key = "b", .value = "2"});
  for (const ListDetail detail : {ListDetail::kKeys, ListDetail::kVersions, ListDetail::kValues}) {
    EXPECT_THAT(Keys(*ListAll({.detail = detail})), ElementsAre("a", "b"));
    ReplicaList later = cluster_.at(0).List({.detail = detail});
    ASSERT_OK_AND_ASSIGN(const ListPage page, later.Next({}, now() + absl::Milliseconds(1)));
    EXPECT_THAT(Keys(page.items), ElementsAre("b"));
  }
}

TEST_P(ReplicaListTest, ADamagedValueEndsTheListWithItsNameAndTheNextListPassesItBy) {
  for (const char* key : {"good", "that is bad", "too"}) Write({.key = key, .value = "value"});
  ASSERT_OK(cluster_.at(0).engine().Flush(storage::Engine::FlushMode::kSync));
  const std::string path = "data/0000000000000001.log";
  storage::MemoryFileSystem& disk = cluster_.disk(0);
  disk.FlipBit(path, disk.Contents(path).find("that is bad"), 0);
  const absl::Status status = ListAll({}).status();
  const std::string key_id = absl::BytesToHexString(base::KeyIdOf("that is bad").view());
  EXPECT_THAT(status, StatusIs(absl::StatusCode::kDataLoss,
                               AnyOf(HasSubstr("key \"that is bad\": "), HasSubstr(key_id))));
  EXPECT_EQ(base::ReasonOf(status), base::kReasonRecordDamaged);
  EXPECT_THAT(Keys(*ListAll({})), ElementsAre("good", "too"));
}

TEST_P(ReplicaListTest, NothingLeavesBeforeWhatItShowsIsDurable) {
  const storage::WriteResult written = cluster_.Put(0, "a", "1");
  ASSERT_GT(written.lsn, cluster_.at(0).engine().durable_lsn());
  EXPECT_GE(cluster_.at(0).List({}).Next({}, now())->lsn, written.lsn);
  EXPECT_GE(cluster_.at(0).Count({}).lsn(), written.lsn);
}

// Without the index.

class ReplicaListSearchTest : public ReplicaListTest {};
INSTANTIATE_TEST_SUITE_P(NoKeyIndex, ReplicaListSearchTest, ::testing::Values(false));

TEST_P(ReplicaListSearchTest, FindsMoreKeysThanASearchKeeps) {
  // A short key finds room where a long one, which comes before it, did not.
  for (size_t i = 0; i < KeySearch::kKeyBytesMax / 4000 * 25; ++i) {
    const std::string key = absl::StrCat(i, std::string(i % 10 == 0 ? 4000 : 1, 'k'));
    Write({.key = key, .value = ""});
  }
  for (const KeyOrder order : {KeyOrder::kRising, KeyOrder::kFalling}) {
    ASSERT_OK_AND_ASSIGN(const std::vector<ListItem> items,
                         ListAll({.order = order, .detail = ListDetail::kKeys}));
    EXPECT_EQ(Keys(items), Expected({}, order));
  }
}

TEST_P(ReplicaListSearchTest, SearchesInStepsThatAreBounded) {
  for (int i = 0; i < 100; ++i) {
    const std::string key = absl::StrCat("key", i);
    Write({.key = key, .value = ""});
  }
  ReplicaList list = cluster_.at(0).List({.detail = ListDetail::kKeys});
  for (int step = 0; step < 9; ++step) {
    ASSERT_OK_AND_ASSIGN(const ListPage page, list.Next({.visited_max = 10}, now()));
    EXPECT_THAT(page.items, IsEmpty());
    EXPECT_EQ(page.last_key, "");
    EXPECT_FALSE(page.is_last);
  }
  EXPECT_GT(list.memory_bytes(), 90 * 4u);
  ASSERT_OK_AND_ASSIGN(const ListPage page, list.Next({.visited_max = 10}, now()));
  EXPECT_EQ(Keys(page.items), Expected({}, KeyOrder::kRising));
}

TEST_P(ReplicaListSearchTest, ADamagedRecordEndsOnlyListsOfValues) {
  for (const char* key : {"good", "that is bad", "worse", "too"}) {
    Write({.key = key, .value = "value"});
  }
  ASSERT_OK(cluster_.at(0).engine().Flush(storage::Engine::FlushMode::kSync));
  const std::string path = "data/0000000000000001.log";
  storage::MemoryFileSystem& disk = cluster_.disk(0);
  disk.FlipBit(path, disk.Contents(path).find("that is bad"), 0);
  EXPECT_THAT(Keys(*ListAll({.detail = ListDetail::kVersions})),
              ElementsAre("good", "too", "worse"));
  disk.FlipBit(path, disk.Contents(path).find("worse"), 0);
  EXPECT_THAT(Count({}), IsOkAndHolds(2u));
}

}  // namespace
}  // namespace slipstream::node
