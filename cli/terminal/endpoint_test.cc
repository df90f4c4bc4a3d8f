#include "cli/terminal/endpoint.h"

#include <string>

#include "absl/status/status.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(EndpointTest, ParsesOneAndSeveral) {
  EXPECT_THAT(ParseEndpoints("127.0.0.1:7400"), IsOkAndHolds(ElementsAre("127.0.0.1:7400")));
  EXPECT_THAT(ParseEndpoints("a:1, b:65535,[::1]:7400"),
              IsOkAndHolds(ElementsAre("a:1", "b:65535", "[::1]:7400")));
}

TEST(EndpointTest, CountsARepeatedOneOnce) {
  EXPECT_THAT(ParseEndpoints("a:1,b:1,a:1"), IsOkAndHolds(ElementsAre("a:1", "b:1")));
}

TEST(EndpointTest, NamesThePartThatIsWrong) {
  const struct {
    const char* text;
    const char* message;
  } cases[] = {
      {"", "\"\" is not an address (is a variable unset"},
      {"a:1,", "\"\" is not an address"},
      {"a:1,b", "\"b\" has no port; write HOST:PORT, for example b:7400"},
      {"7401", "\"7401\" has no host; write HOST:PORT, for example 127.0.0.1:7401"},
      {":7400", "\":7400\" has no host"},
      {"a:", "has no valid port"},
      {"a:0", "has no valid port"},
      {"a:65536", "has no valid port"},
      {"a:+1", "has no valid port"},
      {"::1:7400", "is not an address; write HOST:PORT, for example [::1]:7400"},
      {"http://a:7401/x", "is a URL; write HOST:PORT, for example a:7401"},
      {"grpc://a", "is a URL; write HOST:PORT, for example 127.0.0.1:7400"},
      {"http://http://a", "is a URL; write HOST:PORT, for example 127.0.0.1:7400"},
      {"a 7400", "has a space in it"},
      {"a:1 b:2", "has a space in it"},
      {"/run/socket", "as unix:/run/socket"},
      {"a:7400/", "has a slash in it"},
  };
  for (const auto& c : cases) {
    EXPECT_THAT(ParseEndpoints(c.text),
                StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr(c.message)))
        << c.text;
  }
}

}  // namespace
}  // namespace slipstream::cli
