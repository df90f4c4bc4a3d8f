// A node that lacks nearly everything gets its records in the order of a peer's log.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <variant>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "node/messages/peer_messages.h"
#include "node/store/bulk_source.h"
#include "tests/replica/grown_fixture.h"

namespace slipstream::node {
namespace {

class BulkCopyTest : public GrownFixture {
 protected:
  static constexpr size_t kKeyCount = 500;
  using Replaced = absl::optional<absl::StatusOr<PeerResponse>>;

  // Pages hold some 40 records.
  BulkCopyTest() {
    cluster_.Kill(0);
    StartAlone(0, [](ReplicaOptions& options) { options.message_bytes_max = 4096; });
    for (const char* value : {"old", "new"}) {
      for (size_t i = 0; i < kKeyCount; ++i) cluster_.Put(0, absl::StrCat("key", i), value);
    }
    cluster_.Put(0, "last", "v");
    cluster_.Delete(0, "first");
    cluster_.Root(0);
    cluster_.observer = [this](size_t, size_t, const PeerRequest& request, PeerResponse& response) {
      const auto* const fetch = std::get_if<FetchRecordsRequest>(&request);
      if (fetch == nullptr) return;
      (fetch->copy_id != 0 ? copied_count_ : fetched_count_) +=
          std::get<FetchRecordsResponse>(response).records.size();
    };
  }

  // `replace` gets the number of each page that is asked for, from 1.
  void InterceptPages(std::function<Replaced(int)> replace) {
    cluster_.interceptor = [replace, number = 0](size_t, size_t,
                                                 const PeerRequest& request) mutable {
      const auto* const fetch = std::get_if<FetchRecordsRequest>(&request);
      return fetch == nullptr || fetch->copy_id == 0 ? Replaced() : replace(++number);
    };
  }

  void JoinAndExpectAll(uint64_t keys_min = kKeyCount) {
    StartNew([keys_min](ReplicaOptions& options) {
      options.join = {"node0"};
      options.bulk_copy_keys_min = keys_min;
    });
    Settle();
    EXPECT_EQ(MembersOf(1), "name0 name1");
    EXPECT_EQ(cluster_.Root(1), cluster_.Root(0));
    EXPECT_EQ(cluster_.Get(1, "key7"), "new");
    EXPECT_EQ(cluster_.Get(1, "first"), absl::nullopt);
  }

  size_t copied_count_ = 0;
  size_t fetched_count_ = 0;
};

TEST_F(BulkCopyTest, BringsEachCurrentRecordOnceAndLeavesNothingToFetch) {
  JoinAndExpectAll();
  EXPECT_EQ(copied_count_, kKeyCount + 2);
  EXPECT_EQ(fetched_count_, 0u);
}

TEST_F(BulkCopyTest, BringsNoKeyWhoseDeleteWasCollected) {
  Collect(0);
  JoinAndExpectAll();
  EXPECT_EQ(copied_count_, kKeyCount + 1);
  EXPECT_EQ(fetched_count_, 0u);
}

TEST_F(BulkCopyTest, AKeyThatIsDeletedMeanwhileStaysDeleted) {
  Collect(0);
  InterceptPages([this](int number) {
    if (number == 3) cluster_.Delete(0, "last");
    return Replaced();
  });
  JoinAndExpectAll();
  EXPECT_EQ(cluster_.Get(1, "last"), absl::nullopt);
}

TEST_F(BulkCopyTest, GoesOnWhenItsRepairBeginsAgain) {
  Collect(0);
  InterceptPages(
      [](int number) { return number == 6 ? Replaced(ScopeChanged("a new epoch")) : Replaced(); });
  JoinAndExpectAll();
  EXPECT_EQ(copied_count_, kKeyCount + 1);
}

TEST_F(BulkCopyTest, TheSearchFindsWhatAFailedCopyHasLeft) {
  InterceptPages([](int number) {
    return number > 4 ? Replaced(absl::DeadlineExceededError("late")) : Replaced();
  });
  JoinAndExpectAll();
  EXPECT_GT(copied_count_, 0u);
  EXPECT_EQ(copied_count_ + fetched_count_, kKeyCount + 2);
}

TEST_F(BulkCopyTest, FewKeysAreNotWorthIt) {
  JoinAndExpectAll(2 * kKeyCount);
  EXPECT_EQ(copied_count_, 0u);
}

TEST_F(BulkCopyTest, ASourceBoundsItsCopiesCountsTheirMemoryAndForgetsIdleOnes) {
  ReplicaStore& store = cluster_.at(0).store();
  const uint64_t bytes_before = store.memory_bytes();
  const auto begins = [&store](uint64_t copy_id) {
    return store.bulk_source()
        .Next(store.engine(), copy_id, {.count_max = 1, .bytes_max = 1})
        ->has_more;
  };
  for (uint64_t id = 1; id <= BulkSource::kCopiesMax; ++id) EXPECT_TRUE(begins(id));
  EXPECT_FALSE(begins(99));
  EXPECT_GT(store.memory_bytes(), bytes_before);
  Pass(2 * BulkSource::kIdleMax);
  EXPECT_EQ(store.bulk_source().memory_bytes(), 0u);
  EXPECT_TRUE(begins(99));
}

}  // namespace
}  // namespace slipstream::node
