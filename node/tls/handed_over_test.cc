#include "node/tls/handed_over.h"

#include <string>
#include <utility>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "node/tls/authority.h"
#include "node/tls/certificate.h"
#include "node/tls/credentials.h"

namespace slipstream::node {
namespace {

constexpr absl::Duration kYear = absl::Hours(24 * 365);

absl::Time Now() { return absl::FromUnixSeconds(1'800'000'000); }

Authority NewAuthority() {
  return std::move(Authority::ReadAll(Authority::Create("shops", Now(), 10 * kYear)).value()[0]);
}

Certificate Parse(const std::string& pem) {
  return std::move(Certificate::ReadAll(pem).value()[0]);
}

class HandedOverTest : public testing::Test {
 protected:
  static std::string Endorsed(const Authority& next, const Authority& by) {
    return next.certificate().ToPem() + by.Endorse(next.certificate());
  }

  std::string Renewed(const Authority& by, absl::Duration valid_for) const {
    return by.Renew(Parse(own_.certificate_pem), valid_for, Now()).value();
  }

  const Authority first_ = NewAuthority();
  const Authority second_ = NewAuthority();
  const CertifiedKey own_ =
      first_
          .Issue({.identity = {"shops", Role::kReader, "shop"}, .hosts = {}, .valid_for = kYear},
                 Now())
          .value();
  CredentialFiles files_{first_.certificate().ToPem(), own_.certificate_pem, own_.key_pem, ""};
};

TEST_F(HandedOverTest, TakesTheRenewalThatEndsLast) {
  const std::string longest = Renewed(first_, 3 * kYear);
  ApplyHandedOver({{longest}, {Renewed(first_, 2 * kYear)}, {"damaged"}}, files_);
  EXPECT_EQ(files_.certificate_pem, longest);
}

TEST_F(HandedOverTest, TakesAShorterOneOfANewAuthority) {
  const HandedOver offer{Renewed(second_, kYear / 2), Endorsed(second_, first_)};
  EXPECT_EQ(ApplyHandedOver({offer}, files_), offer);
  EXPECT_TRUE(Credentials::Check("hub", files_, Now()).ok());
}

TEST_F(HandedOverTest, FollowsTwoReplacements) {
  const Authority third = NewAuthority();
  const HandedOver offer{Renewed(third, kYear),
                         Endorsed(second_, first_) + Endorsed(third, second_)};
  EXPECT_EQ(ApplyHandedOver({offer}, files_), offer);
}

TEST_F(HandedOverTest, TrustsNoAuthorityThatATrustedOneHasNotEndorsed) {
  const CredentialFiles given = files_;
  const std::string next_pem = second_.certificate().ToPem();
  const std::string of_other_key = first_.Endorse(NewAuthority().certificate());
  for (const std::string& pem : {Endorsed(second_, second_), next_pem, next_pem + of_other_key,
                                 own_.certificate_pem + own_.certificate_pem}) {
    EXPECT_EQ(ApplyHandedOver({{Renewed(second_, 2 * kYear), pem}}, files_), HandedOver());
    EXPECT_EQ(files_, given);
  }
}

}  // namespace
}  // namespace slipstream::node
