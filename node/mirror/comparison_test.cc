#include "node/mirror/comparison.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/random.h"
#include "gtest/gtest.h"
#include "node/mirror/testing/memory_side.h"

namespace slipstream::node {
namespace {

class QueueExecutor final : public Executor {
 public:
  void RunAfter(absl::Duration, Task task) override { tasks_.push_back(std::move(task)); }
  void RunAll() {
    for (; !tasks_.empty(); tasks_.pop_front()) tasks_.front()();
  }

 private:
  std::deque<Task> tasks_;
};

struct CountingSide : MemorySide {
  using MemorySide::MemorySide;

  void List(const storage::ListRange& range, size_t count_max, Reply<Page> reply) override {
    ++list_count;
    MemorySide::List(range, count_max, std::move(reply));
  }

  size_t list_count = 0;
};

struct TwoSides {
  std::set<std::string> Compare(const ComparisonOptions& options) {
    const auto executor = std::make_shared<QueueExecutor>();
    Callbacks callbacks(executor);
    const storage::ListRange range = storage::RangeOfPrefix("p/");
    Comparison comparison({edge_side, hub_side, callbacks}, options, range,
                          {edge.Digest(range), hub.Digest(range)});
    std::set<std::string> found;
    while (!comparison.is_done()) {
      comparison.Step(
          [&found](std::vector<std::string> keys) { found.insert(keys.begin(), keys.end()); });
      executor->RunAll();
    }
    return found;
  }

  MemoryKeys edge;
  MemoryKeys hub;
  MemorySide edge_side{&edge};
  CountingSide hub_side{&hub};
};

TEST(ComparisonTest, FindsEachDifferenceAndAtMostOneNeighbourOfIt) {
  const std::vector<MaybeContent> contents = {absl::nullopt, KeyContent{""}, KeyContent{"a"},
                                              KeyContent{"a", 7}};
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    base::Random rng(seed);
    TwoSides sides;
    sides.edge.Set("p", contents[1]);
    sides.hub.Set("p0", contents[1]);
    std::set<std::string> differing;
    const uint64_t period = 1 + rng.Below(30);
    for (size_t index = rng.Below(400); index > 0; --index) {
      const std::string key = index == 1 ? "p/" : absl::StrCat("p/", index);
      sides.hub.Set(key, contents[rng.Below(4)]);
      sides.edge.Set(key,
                     rng.OneIn(period) ? contents[rng.Below(1 + seed % 4)] : sides.hub.Get(key));
      if (sides.edge.Get(key) != sides.hub.Get(key)) differing.insert(key);
    }
    const std::set<std::string> found =
        sides.Compare({.part_count = 2 + rng.Below(15), .page_keys_max = 2 + rng.Below(20)});
    EXPECT_TRUE(std::includes(found.begin(), found.end(), differing.begin(), differing.end()))
        << seed;
    EXPECT_LE(found.size(), 2 * differing.size()) << seed;
  }
}

TEST(ComparisonTest, ListsNeighboursTogetherWhereAllKeysDiffer) {
  constexpr size_t kCount = 5000;
  TwoSides sides;
  for (size_t index = 0; index < kCount; ++index) {
    sides.edge.Set(absl::StrCat("p/", index), KeyContent{"old"});
    sides.hub.Set(absl::StrCat("p/", index), KeyContent{"new"});
  }
  EXPECT_EQ(sides.Compare({}).size(), kCount);
  EXPECT_LE(sides.hub_side.list_count, kCount / 50);
}

}  // namespace
}  // namespace slipstream::node
