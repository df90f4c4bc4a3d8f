#include "node/peer/own_address.h"

#include <sys/utsname.h>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

TEST(OwnAddressTest, IsTheOneAmongTheMembersThatLedBackToTheNode) {
  EXPECT_EQ(
      OwnAddress("0.0.0.0:7400", {{.endpoint = "n1:7400"}, {.endpoint = "n2:7400", .self = true}}),
      "n2:7400");
}

TEST(OwnAddressTest, ANodeThatListensEverywhereFallsBackOnTheNameOfItsHost) {
  utsname system = {};
  ASSERT_EQ(uname(&system), 0);
  for (const char* everywhere : {"0.0.0.0:7401", "[::]:7401"}) {
    EXPECT_EQ(OwnAddress(everywhere, {{.endpoint = "n1:7400"}}),
              absl::StrCat(system.nodename, ":7401"));
  }
}

TEST(OwnAddressTest, ANodeThatListensOnOneAddressFallsBackOnThat) {
  for (const char* address : {"10.0.0.1:7400", "[::1]:7400", "n1.example:7400"}) {
    EXPECT_EQ(OwnAddress(address, {}), address);
  }
}

}  // namespace
}  // namespace slipstream::node
