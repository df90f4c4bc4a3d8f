#include "node/http/same_site.h"

#include <string>

#include "absl/status/status.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/http/http_message.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using ::testing::HasSubstr;

absl::Status Check(const std::string& host, const std::string& origin = "") {
  HttpRequest request;
  if (!host.empty()) request.headers["host"] = host;
  if (!origin.empty()) request.headers["origin"] = origin;
  return CheckSameSite(request, [](const std::string& name) { return name == "node1.example"; });
}

TEST(SameSiteTest, ProgramsMayUseAddressesAndTheNamesOfTheNode) {
  for (const char* host : {"127.0.0.1:9100", "127.0.0.1", "[::1]:9100", "10.0.0.7:9100",
                           "localhost:9100", "LocalHost", "node1.example:9100"}) {
    EXPECT_OK(Check(host)) << host;
  }
  EXPECT_OK(Check("")) << "no browser leaves it out";
}

TEST(SameSiteTest, ANameThatWasMadeToLeadHereIsRefused) {
  for (const char* host : {"evil.example:9100", "evil.example", "127.0.0.1.evil.example",
                           "localhost.evil.example", "evil.example, 127.0.0.1"}) {
    EXPECT_THAT(Check(host), StatusIs(absl::StatusCode::kPermissionDenied)) << host;
  }
  EXPECT_THAT(Check("evil.example:80"),
              StatusIs(absl::StatusCode::kPermissionDenied, HasSubstr("evil.example")));
}

TEST(SameSiteTest, OnlyPagesOfThePortItselfMayUseIt) {
  EXPECT_OK(Check("127.0.0.1:9100", "http://127.0.0.1:9100"));
  EXPECT_OK(Check("node1.example:9100", "https://node1.example:9100"));
  for (const char* origin :
       {"http://evil.example", "http://127.0.0.1:8080", "http://localhost:9100", "null",
        "127.0.0.1:9100", "ftp://127.0.0.1:9100"}) {
    EXPECT_THAT(Check("127.0.0.1:9100", origin),
                StatusIs(absl::StatusCode::kPermissionDenied, HasSubstr(origin)));
  }
}

}  // namespace
}  // namespace slipstream::node
