#include "base/testing/status_matchers.h"
#include "cli/inspect/inspect_file.h"
#include "cli/inspect/inspect_report.h"
#include "cli/inspect/inspect_source.h"
#include "gtest/gtest.h"
#include "storage/format/floor_file.h"

namespace slipstream::cli {
namespace {

TEST(InspectTablesTest, ShowsAFloor) {
  const MemorySource file(storage::EncodeFloor({.hlc = 0x21, .expiry_horizon_ms = 7}));
  ASSERT_OK_AND_ASSIGN(const InspectReport report, InspectFile(file, {}));
  const auto json = InspectJson("file", report);
  EXPECT_EQ(json["kind"], "floor");
  EXPECT_EQ(json["header"]["hlc"], "0000000000000021");
  EXPECT_EQ(json["header"]["expiry_horizon_ms"], 7);
}

}  // namespace
}  // namespace slipstream::cli
