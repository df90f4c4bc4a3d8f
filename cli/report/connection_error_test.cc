#include "cli/report/connection_error.h"

#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/old_programs.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using base::testing::StatusIs;
using ::testing::HasSubstr;

TEST(ConnectionErrorTest, FindsTheCauseInWhatGrpcSays) {
  EXPECT_EQ(ExplainConnectionFailure("failed to connect to all addresses; last error: UNKNOWN: "
                                     "ipv4:127.0.0.1:1: Failed to connect to remote host: "
                                     "Connection refused"),
            "connection refused");
  EXPECT_EQ(ExplainConnectionFailure("DNS resolution failed for nowhere:1: Domain name not found"),
            "the name is not known");
  EXPECT_EQ(ExplainConnectionFailure("Deadline Exceeded"), "no answer in time");
  for (const char* silence :
       {"keepalive watchdog timeout", "Failed to connect to remote host: FD Shutdown",
        "Timeout occurred", "tcp handshaker shutdown",
        "connection attempt timed out before receiving SETTINGS frame"}) {
    EXPECT_EQ(ExplainConnectionFailure(silence), "no answer in time");
  }
  EXPECT_EQ(ExplainConnectionFailure("last error: UNAVAILABLE: Failed parsing HTTP/2"),
            "something answers there, but no Slipstream node");
}

TEST(ConnectionErrorTest, TellsALostConnectionFromOneThatNeverStood) {
  const std::string attempt = "failed to connect to all addresses; last error: UNAVAILABLE: ";
  for (const char* end :
       {"Socket closed", "recvmsg:Connection reset by peer", "sendmsg: Broken pipe"}) {
    EXPECT_EQ(ExplainConnectionFailure(end), "connection lost");
    EXPECT_EQ(ExplainConnectionFailure(attempt + end), "connection closed at once");
  }
}

TEST(ConnectionErrorTest, KeepsTheLastClauseOfWhatItDoesNotKnow) {
  EXPECT_EQ(ExplainConnectionFailure("failed: last error: Permission denied."),
            "Permission denied");
  EXPECT_EQ(ExplainConnectionFailure("something\x1b else"), "something\\x1b else");
  EXPECT_EQ(ExplainConnectionFailure(""), "the connection failed");
}

TEST(ConnectionErrorTest, TellsKnownCausesFromOthers) {
  EXPECT_TRUE(HasKnownCause("Failed to connect to remote host: Connection refused"));
  EXPECT_TRUE(HasKnownCause("Custom verification check failed with error: UNAUTHENTICATED: why"));
  EXPECT_FALSE(HasKnownCause("ipv4:127.0.0.1:1: No such file or directory"));
}

TEST(ConnectionErrorTest, SaysWhatToLookAt) {
  EXPECT_THAT(UnreachableError({{"127.0.0.1:7400", "connection refused"}}),
              StatusIs(absl::StatusCode::kUnavailable,
                       "cannot reach 127.0.0.1:7400: connection refused\n"
                       "hint: is slipstreamd running there? See systemctl status slipstream, or "
                       "run slipstreamd"));
  EXPECT_THAT(UnreachableError({{"unix:/s", "Permission denied"}}).message(), HasSubstr("group"));
}

TEST(ConnectionErrorTest, DoesNotTakeForDownAMemberThatMayRun) {
  EXPECT_THAT(AdviceForMember("its certificate has expired", true, ""), HasSubstr("cert show"));
  EXPECT_THAT(AdviceForMember("no answer in time", true, ""), HasSubstr("check the network"));
  EXPECT_THAT(AdviceForMember("no answer in time", false, ""), HasSubstr("--peers"));
  EXPECT_THAT(AdviceForMember("no answer in time", false, "n3"),
              HasSubstr("slipctl member replace n3 ADDRESS"));
  EXPECT_THAT(AdviceForMember(absl::StrCat("too old; ", base::kHowToUpgrade), true, ""),
              testing::Not(HasSubstr("Start it")));
}

TEST(ConnectionErrorTest, NamesTheCauseOfEachEndpoint) {
  EXPECT_THAT(UnreachableError({{"a:1", "the name is not known"}, {"b:2", "connection refused"}}),
              StatusIs(absl::StatusCode::kUnavailable,
                       "cannot reach any of 2 endpoints: a:1: the name is not known; "
                       "b:2: connection refused\n"
                       "hint: check the spelling in --endpoint or SLIPCTL_ENDPOINT"));
}

}  // namespace
}  // namespace slipstream::cli
