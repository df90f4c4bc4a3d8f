#include "node/daemon/certificate_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "node/tls/testing/test_authority.h"

namespace slipstream::node {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

MATCHER_P2(IsEvent, name, message, "") { return arg.name == name && arg.message == message; }

class CertificateWatchTest : public ::testing::Test {
 protected:
  CertificateWatchTest()
      : directory_(authority_.MakeDirectory(Role::kPeer, "n1", {.valid_for = kLong})),
        security_(*TransportSecurity::Open(directory_, now_)) {}

  std::vector<StateEvent> LookAfter(absl::Duration time) {
    now_ += time;
    return watch_.Look(*security_, now_);
  }

  static constexpr absl::Duration kLong = absl::Hours(24 * 300);
  absl::Time now_ = absl::Now();
  TestAuthority authority_;
  const std::string directory_;
  const std::unique_ptr<TransportSecurity> security_;
  CertificateWatch watch_;
};

TEST_F(CertificateWatchTest, TellsOfNewFilesOnce) {
  EXPECT_THAT(LookAfter(absl::Seconds(1)), IsEmpty());
  authority_.Renew(directory_, Role::kPeer, "n1", {.valid_for = kLong});
  EXPECT_THAT(LookAfter(absl::Seconds(1)),
              ElementsAre(Field(&StateEvent::name, "certificates_taken_up")));
  EXPECT_THAT(LookAfter(absl::Seconds(1)), IsEmpty());
}

TEST_F(CertificateWatchTest, TellsOfFilesThatStayWrong) {
  const std::string right = *ReadPemFile(directory_ + "/tls.key");
  WriteTestFile(directory_ + "/tls.key", "");
  EXPECT_THAT(LookAfter(absl::Seconds(1)), IsEmpty());
  EXPECT_THAT(LookAfter(absl::Seconds(1)),
              ElementsAre(AllOf(Field(&StateEvent::name, "certificates_wrong"),
                                Field(&StateEvent::message, HasSubstr("/tls.key: it holds no")))));
  EXPECT_THAT(LookAfter(absl::Seconds(1)), IsEmpty());
  WriteTestFile(directory_ + "/tls.key", right);
  EXPECT_THAT(LookAfter(absl::Seconds(1)), IsEmpty());
}

TEST_F(CertificateWatchTest, TellsOfTheEndOnceADay) {
  EXPECT_THAT(LookAfter(kLong - CertificateWatch::kExpiryNotice - absl::Minutes(1)), IsEmpty());
  const auto is_notice = Field(&StateEvent::name, "certificate_expires");
  EXPECT_THAT(LookAfter(absl::Minutes(2)),
              ElementsAre(AllOf(is_notice, Field(&StateEvent::level, LogLevel::kWarning))));
  EXPECT_THAT(LookAfter(absl::Hours(23)), IsEmpty());
  EXPECT_THAT(LookAfter(absl::Hours(1)), ElementsAre(is_notice));
  EXPECT_THAT(LookAfter(CertificateWatch::kExpiryNotice),
              ElementsAre(AllOf(is_notice, Field(&StateEvent::level, LogLevel::kError))));
}

TEST_F(CertificateWatchTest, TellsAtOnceThatTheEndHasCome) {
  const absl::Time end = security_->credentials()->certificate().expires_at();
  EXPECT_THAT(LookAfter(end - now_ - absl::Seconds(1)),
              ElementsAre(Field(&StateEvent::level, LogLevel::kWarning)));
  EXPECT_THAT(LookAfter(absl::Seconds(1)),
              ElementsAre(Field(&StateEvent::level, LogLevel::kError)));
  EXPECT_THAT(LookAfter(absl::Seconds(1)), IsEmpty());
}

TEST_F(CertificateWatchTest, TellsOfTheSameRefusalOnceAMinute) {
  const absl::Status why = absl::UnauthenticatedError("it showed no certificate");
  watch_.NoteRefused(why);
  EXPECT_THAT(
      LookAfter(absl::Seconds(1)),
      ElementsAre(IsEvent("client_refused", "did not let a client in: it showed no certificate")));
  watch_.NoteRefused(why);
  watch_.NoteRefused(why);
  EXPECT_THAT(LookAfter(absl::Seconds(59)), IsEmpty());
  EXPECT_THAT(LookAfter(absl::Seconds(1)),
              ElementsAre(IsEvent("client_refused",
                                  "did not let a client in: it showed no certificate (2 times)")));
  EXPECT_THAT(LookAfter(absl::Minutes(2)), IsEmpty());
}

TEST_F(CertificateWatchTest, RemembersABoundedNumberOfRefusals) {
  for (size_t i = 0; i < 2 * CertificateWatch::kRefusalsMax; ++i) {
    watch_.NoteRefused(absl::UnauthenticatedError(std::to_string(i)));
  }
  EXPECT_EQ(LookAfter(absl::Seconds(1)).size(), CertificateWatch::kRefusalsMax);
}

}  // namespace
}  // namespace slipstream::node
