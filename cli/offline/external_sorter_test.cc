#include "cli/offline/external_sorter.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using Rows = std::vector<std::pair<std::string, std::string>>;

class ExternalSorterTest : public testing::Test {
 protected:
  ExternalSorterTest() {
    std::filesystem::create_directory(directory_);
    setenv("TMPDIR", directory_.c_str(), /*replace=*/1);
  }

  // Short keys come again and again, long ones share their first eight bytes, and some payloads are
  // longer than any buffer.
  static Rows SomeRows() {
    base::Random rng(1);
    const char letters[] = {'\0', 'a', '\xff'};
    Rows rows;
    for (int number = 0; number < 3000; ++number) {
      std::string key = number % 2 == 0 ? "" : "12345678";
      for (uint64_t left = rng.Below(5); left > 0; --left) key += letters[rng.Below(3)];
      rows.emplace_back(key, absl::StrCat(number, std::string(number % 500 ? 0 : 300'000, 'x')));
    }
    return rows;
  }

  void ExpectSorted(Rows rows, const SortOptions& options) const {
    ExternalSorter sorter(options);
    for (const auto& [key, payload] : rows) ASSERT_OK(sorter.Add({key, payload}));
    EXPECT_TRUE(std::filesystem::is_empty(directory_));
    std::stable_sort(rows.begin(), rows.end(), [&](const auto& a, const auto& b) {
      return options.is_descending ? b.first < a.first : a.first < b.first;
    });
    for (const auto& [key, payload] : rows) {
      ASSERT_OK_AND_ASSIGN(const auto row, sorter.Next());
      ASSERT_TRUE(row.has_value());
      ASSERT_EQ(row->key, key);
      ASSERT_TRUE(row->payload == payload);
    }
    ASSERT_OK_AND_ASSIGN(const auto end, sorter.Next());
    EXPECT_FALSE(end.has_value());
  }

  const std::string directory_ = absl::StrCat(std::getenv("TEST_TMPDIR"), "/scratch");
};

TEST_F(ExternalSorterTest, SortsStablyInMemoryAndThroughAnyNumberOfMerges) {
  for (const bool is_descending : {false, true}) {
    ExpectSorted({}, {.is_descending = is_descending});
    ExpectSorted(SomeRows(), {.is_descending = is_descending});
    ExpectSorted(SomeRows(), {.is_descending = is_descending, .run_bytes_max = 1000});
    ExpectSorted(SomeRows(),
                 {.is_descending = is_descending, .run_bytes_max = 1000, .fan_in_max = 3});
  }
}

TEST_F(ExternalSorterTest, NeedsItsDirectoryOnlyWhenMemoryIsFull) {
  std::filesystem::remove(directory_);
  ExternalSorter sorter({.run_bytes_max = 100});
  ASSERT_OK(sorter.Add({"a", std::string(60, 'x')}));
  EXPECT_THAT(std::string(sorter.Add({"b", std::string(60, 'x')}).message()),
              testing::AllOf(testing::HasSubstr(directory_), testing::HasSubstr("TMPDIR")));
}

}  // namespace
}  // namespace slipstream::cli
