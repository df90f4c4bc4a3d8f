// The file `floor` of format 2. The one in floor_v2 was put together by the table in
// docs/internals/storage_format.md, and never changes.

#include <fstream>
#include <iterator>
#include <string>

#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/floor.h"
#include "storage/format/floor_file.h"

namespace slipstream::storage {
namespace {

TEST(FloorV2Test, IsReadAndWrittenByteForByte) {
  std::ifstream file("tests/golden/floor_v2/floor", std::ios::binary);
  const std::string bytes(std::istreambuf_iterator<char>(file), {});
  const Floor floor{.hlc = 9000,
                    .expiry_horizon_ms = 1'700'000'000'000,
                    .earlier_hlc = 5000,
                    .earlier_horizon_ms = 1'731'536'000'000};
  EXPECT_THAT(DecodeFloor(bytes), base::testing::IsOkAndHolds(floor));
  EXPECT_EQ(EncodeFloor(floor), bytes);
}

}  // namespace
}  // namespace slipstream::storage
