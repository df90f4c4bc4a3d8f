#include "node/backup/origin_file.h"

#include <cstddef>
#include <string>

#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/files/sealed_file.h"

namespace slipstream::node {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using namespace std::string_literals;

constexpr SealedFormat kFormat{.name = "origin", .magic = "SLIPORIG", .version = 1};

// As docs/internals/storage_format.md has it.
std::string Body() {
  return "\x08\x07\x06\x05\x04\x03\x02\x01"s + "\3\0\0\0db1"s + "\5\0\0\0x:740"s + "\2\0\0\0no"s;
}

TEST(OriginFileTest, HasTheDocumentedLayout) {
  const OriginFile file{
      .cluster_id = 0x0102030405060708, .host_name = "db1", .endpoint = "x:740", .problem = "no"};
  EXPECT_EQ(EncodeOriginFile(file), Seal(kFormat, Body()));
  EXPECT_THAT(DecodeOriginFile(Seal(kFormat, Body())), IsOkAndHolds(file));
}

TEST(OriginFileTest, RefusesAnyOtherLengthDespiteAGoodChecksum) {
  for (size_t length = 0; length < Body().size(); ++length) {
    EXPECT_THAT(DecodeOriginFile(Seal(kFormat, Body().substr(0, length))),
                StatusIs(absl::StatusCode::kDataLoss));
  }
  EXPECT_THAT(DecodeOriginFile(Seal(kFormat, Body() + "x")), StatusIs(absl::StatusCode::kDataLoss));
}

}  // namespace
}  // namespace slipstream::node
