#include "node/service/range_mark.h"

#include <string>

#include "gtest/gtest.h"
#include "storage/ceilings.h"
#include "storage/key_list.h"

namespace slipstream::node {
namespace {

using storage::RangeOfPrefix;

TEST(RangeMarkTest, CoversItsOwnRangeAndNoWiderOne) {
  const storage::ListRange range{.first = "b", .end = "d"};
  EXPECT_TRUE(RangeMarkCovers(RangeMarkOf(range), range));
  EXPECT_FALSE(RangeMarkCovers(RangeMarkOf(range), {.first = "a", .end = "d"}));
  EXPECT_FALSE(RangeMarkCovers(RangeMarkOf(range), {.first = "b", .end = "e"}));
  EXPECT_FALSE(RangeMarkCovers(RangeMarkOf(range), {.first = "b"}));
}

TEST(RangeMarkTest, ThatOfAPrefixCoversEveryRangeWithinIt) {
  const auto mark = RangeMarkOf(RangeOfPrefix("app/"));
  EXPECT_TRUE(RangeMarkCovers(mark, RangeOfPrefix("app/web/")));
  EXPECT_TRUE(RangeMarkCovers(mark, {.first = "app/a", .end = "app/m"}));
  EXPECT_FALSE(RangeMarkCovers(mark, {.first = "app/a", .end = "b"}));
  EXPECT_FALSE(RangeMarkCovers(mark, RangeOfPrefix("app")));
  EXPECT_FALSE(RangeMarkCovers(mark, RangeOfPrefix("api/")));
  EXPECT_FALSE(RangeMarkCovers(mark, RangeOfPrefix("")));
  EXPECT_TRUE(RangeMarkCovers(RangeMarkOf(RangeOfPrefix("")), RangeOfPrefix("app/")));
}

TEST(RangeMarkTest, TellsTheLongestPrefixesApart) {
  const std::string prefix(storage::kKeyBytesCeiling - 1, 'k');
  EXPECT_TRUE(RangeMarkCovers(RangeMarkOf(RangeOfPrefix(prefix)), RangeOfPrefix(prefix + "a")));
  EXPECT_FALSE(RangeMarkCovers(RangeMarkOf(RangeOfPrefix(prefix + "a")), RangeOfPrefix(prefix)));
}

TEST(RangeMarkTest, ATokenWithoutAMarkIsGoodForAnyRange) {
  EXPECT_TRUE(RangeMarkCovers(0, RangeOfPrefix("app/")));
}

}  // namespace
}  // namespace slipstream::node
