#include "node/rpc/caller_metadata.h"

#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

TEST(CallerMetadataTest, ACallerIsWhereItSays) {
  EXPECT_EQ(EndpointOf({.said = "n4:7400", .source = "ipv4:10.0.0.4:5"}), "n4:7400");
}

TEST(CallerMetadataTest, WhoListensEverywhereIsWhereItCallsFrom) {
  EXPECT_EQ(EndpointOf({.said = "0.0.0.0:7400", .source = "ipv4:10.0.0.4:5"}), "10.0.0.4:7400");
  EXPECT_EQ(EndpointOf({.said = "[::]:7400", .source = "ipv6:%5Bfd00::4%5D:5"}), "[fd00::4]:7400");
}

TEST(CallerMetadataTest, WhoSaysNoEndpointHasAHostAlone) {
  EXPECT_EQ(EndpointOf({.said = "", .source = "ipv4:10.0.0.4:5"}), "10.0.0.4");
  EXPECT_EQ(EndpointOf({.said = "two\nlines:1", .source = "ipv4:10.0.0.4:5"}), "10.0.0.4");
}

}  // namespace
}  // namespace slipstream::node
