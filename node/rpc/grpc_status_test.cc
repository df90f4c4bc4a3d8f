#include "node/rpc/grpc_status.h"

#include <string>

#include "absl/status/status.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;

const std::string kAttempt = "failed to connect to all addresses; last error: UNKNOWN: ipv4:a:1: ";

absl::Status Ended(grpc::StatusCode code, const std::string& message) {
  const grpc::ClientContext context;
  return FromGrpcStatus(grpc::Status(code, message), context);
}

TEST(GrpcStatusTest, PutsAFailedConnectionIntoPlainWordsAndKeepsItsCode) {
  EXPECT_THAT(Ended(grpc::UNAVAILABLE, kAttempt + "Failed to connect: Connection refused"),
              StatusIs(absl::StatusCode::kUnavailable, "connection refused"));
  EXPECT_THAT(Ended(grpc::DEADLINE_EXCEEDED, "Deadline Exceeded"),
              StatusIs(absl::StatusCode::kDeadlineExceeded, "no answer in time"));
  EXPECT_EQ(Ended(grpc::UNAVAILABLE, kAttempt + "Too many open files").message(),
            "Too many open files");
}

TEST(GrpcStatusTest, ACauseIsOneClause) {
  const std::string untrusted = "Custom verification check failed with error: UNAUTHENTICATED: ";
  EXPECT_EQ(
      Ended(grpc::UNAVAILABLE, kAttempt + untrusted + "it is early: is a clock wrong?").message(),
      "it is early; is a clock wrong?");
}

TEST(GrpcStatusTest, KeepsWhatTheOtherNodeHasSaid) {
  EXPECT_EQ(Ended(grpc::UNAVAILABLE, "it is starting: wait").message(), "it is starting: wait");
  EXPECT_EQ(Ended(grpc::DATA_LOSS, "read: timed out").message(), "read: timed out");
}

}  // namespace
}  // namespace slipstream::node
