#include "node/tls/credentials.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "base/testing/status_matchers.h"
#include "node/tls/authority.h"
#include "node/tls/revocation_list.h"
#include "node/tls/testing/test_authority.h"

namespace slipstream::node {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

class CredentialsTest : public ::testing::Test {
 protected:
  CredentialsTest()
      : directory_(authority_.MakeDirectory(Role::kPeer, "n1",
                                            {.hosts = {"n1.example", "127.0.0.1", "::1"}})) {}

  absl::Status Load() const { return Credentials::Load(directory_, now_).status(); }

  // Of a node or client whose directory is `other`, as this one's node sees it.
  absl::StatusOr<Identity> CheckClient(const std::string& other) const {
    SLIP_ASSIGN_OR_RETURN(const Verified client,
                          (*Credentials::Load(directory_, now_))
                              ->CheckClient(*ReadPemFile(other + "/tls.crt"), "", now_));
    return client.identity;
  }
  absl::StatusOr<Verified> CheckNode(const std::string& other, const std::string& host) const {
    return (*Credentials::Load(directory_, now_))
        ->CheckNode(*ReadPemFile(other + "/tls.crt"), "", host, now_);
  }

  // What a process with `earlier` makes of the directory at `now`.
  absl::StatusOr<std::shared_ptr<const Credentials>> Next(const Credentials& earlier,
                                                          absl::Time now) const {
    return earlier.CheckNext(directory_, *ReadCredentialFiles(directory_), now);
  }

  const absl::Time now_ = absl::Now();
  TestAuthority authority_;
  const std::string directory_;
};

TEST_F(CredentialsTest, AreWhatTheAuthorityGave) {
  const auto credentials = Credentials::Load(directory_, now_);
  ASSERT_OK(credentials);
  EXPECT_EQ((*credentials)->identity(),
            (Identity{.cluster = "test", .role = Role::kPeer, .name = "n1"}));
  EXPECT_THAT((*credentials)->certificate().hosts(), ElementsAre("n1.example", "127.0.0.1", "::1"));
  EXPECT_GT((*credentials)->certificate().expires_at(), now_ + absl::Hours(23));
  EXPECT_LT((*credentials)->certificate().expires_at(), now_ + absl::Hours(25));
}

TEST_F(CredentialsTest, AnErrorNamesTheFile) {
  const std::string certificate = *ReadPemFile(directory_ + "/tls.crt");
  const std::string key = *ReadPemFile(directory_ + "/tls.key");
  WriteTestFile(directory_ + "/tls.crt", key);
  EXPECT_THAT(Load(), StatusIs(absl::StatusCode::kInvalidArgument,
                               directory_ + "/tls.crt: it holds no certificate in PEM"));
  WriteTestFile(directory_ + "/tls.crt", certificate.substr(0, certificate.size() / 2));
  EXPECT_THAT(Load(),
              StatusIs(absl::StatusCode::kInvalidArgument,
                       StartsWith(directory_ + "/tls.crt: its certificate cannot be read")));
  WriteTestFile(directory_ + "/tls.crt", certificate);
  WriteTestFile(directory_ + "/tls.key", certificate);
  EXPECT_THAT(Load(), StatusIs(absl::StatusCode::kInvalidArgument,
                               StartsWith(directory_ + "/tls.key: it holds no private key")));
  WriteTestFile(directory_ + "/tls.key", key);
  WriteTestFile(directory_ + "/revoked.crl", "");
  EXPECT_OK(Load());
  WriteTestFile(directory_ + "/revoked.crl", "nothing");
  EXPECT_THAT(Load(), StatusIs(absl::StatusCode::kInvalidArgument,
                               directory_ + "/revoked.crl: its revocation list cannot be read: "
                                            "there is none in PEM"));
  EXPECT_THAT(Credentials::Load(directory_ + "/none", now_),
              StatusIs(absl::StatusCode::kNotFound,
                       directory_ + "/none/ca.crt: No such file or directory"));
}

TEST_F(CredentialsTest, AnExpiredCertificateSaysWhen) {
  authority_.Renew(directory_, Role::kPeer, "n1",
                   {.made_at = absl::FromUnixSeconds(1'700'000'000), .valid_for = absl::Hours(1)});
  EXPECT_THAT(Load(),
              StatusIs(absl::StatusCode::kUnauthenticated,
                       directory_ + "/tls.crt: its certificate expired on 2023-11-14 23:13 UTC"));
  authority_.Renew(directory_, Role::kPeer, "n1", {.made_at = now_ + absl::Hours(2)});
  EXPECT_THAT(Load(), StatusIs(absl::StatusCode::kUnauthenticated, EndsWith("is a clock wrong?")));
  // Clocks may differ by less than this.
  authority_.Renew(directory_, Role::kPeer, "n1", {.made_at = now_ + absl::Minutes(59)});
  EXPECT_OK(Load());
}

TEST_F(CredentialsTest, AClientIsWhoTheClusterSaysItIs) {
  const std::string writer = authority_.MakeDirectory(Role::kWriter, "bob");
  EXPECT_THAT(CheckClient(writer),
              IsOkAndHolds(Identity{.cluster = "test", .role = Role::kWriter, .name = "bob"}));
  TestAuthority other("test");
  EXPECT_THAT(
      CheckClient(other.MakeDirectory(Role::kWriter, "bob")),
      StatusIs(absl::StatusCode::kUnauthenticated, HasSubstr("was made by another authority")));
}

TEST_F(CredentialsTest, AnotherClusterOfTheSameAuthoritiesIsAnother) {
  TestAuthority other("other");
  WriteTestFile(directory_ + "/ca.crt", authority_.certificate_pem() + other.certificate_pem());
  EXPECT_THAT(CheckClient(other.MakeDirectory(Role::kAdmin, "eve")),
              StatusIs(absl::StatusCode::kUnauthenticated,
                       "its certificate is for the cluster other, not for test; it came as admin "
                       "eve of the cluster other"));
}

TEST_F(CredentialsTest, ANodeIsAtItsHostsAlone) {
  const std::string node =
      authority_.MakeDirectory(Role::kPeer, "n2", {.hosts = {"n2", "10.0.0.2"}});
  EXPECT_OK(CheckNode(node, "n2"));
  EXPECT_OK(CheckNode(node, "N2"));
  EXPECT_OK(CheckNode(node, "10.0.0.2"));
  EXPECT_THAT(CheckNode(node, "n1"), StatusIs(absl::StatusCode::kUnauthenticated,
                                              "its certificate is for n2, 10.0.0.2, not for n1"));
}

TEST_F(CredentialsTest, AClientIsNoNode) {
  const std::string admin = authority_.MakeDirectory(Role::kAdmin, "ann", {.hosts = {"n1"}});
  EXPECT_THAT(CheckNode(admin, "n1"),
              StatusIs(absl::StatusCode::kUnauthenticated, HasSubstr("lacks the use serverAuth")));
}

TEST_F(CredentialsTest, WhatWasRevokedStaysRevoked) {
  const std::string bob = authority_.MakeDirectory(Role::kReader, "bob");
  const std::string eve = authority_.MakeDirectory(Role::kReader, "eve");
  authority_.Revoke(bob, {directory_});
  authority_.Revoke(eve, {directory_});
  EXPECT_THAT(CheckClient(bob),
              StatusIs(absl::StatusCode::kUnauthenticated,
                       AllOf(StartsWith("its certificate "),
                             EndsWith(" was revoked; it came as reader bob of the cluster test"))));
  EXPECT_THAT(CheckClient(eve), StatusIs(absl::StatusCode::kUnauthenticated));
  EXPECT_OK(CheckClient(authority_.MakeDirectory(Role::kReader, "bob")));
}

TEST_F(CredentialsTest, AnotherAuthorityOfTheSameNameRevokesNothing) {
  const std::string bob = authority_.MakeDirectory(Role::kReader, "bob");
  TestAuthority other("test");
  other.Revoke(bob, {directory_});
  EXPECT_OK(CheckClient(bob));
  const std::string words = Certificate::ReadAll(other.certificate_pem())->front().SubjectInWords();
  EXPECT_THAT((*Credentials::Load(directory_, now_))->stray_list(), EndsWith(words));
  WriteTestFile(directory_ + "/ca.crt", authority_.certificate_pem() + other.certificate_pem());
  EXPECT_OK(CheckClient(bob));
  EXPECT_EQ((*Credentials::Load(directory_, now_))->stray_list(), "");
}

TEST_F(CredentialsTest, NewFilesUndoNoRevocation) {
  const std::string path = directory_ + "/revoked.crl";
  const auto list_of = [this](absl::Time time) { return authority_.EmptyListAt(time); };
  WriteTestFile(path, list_of(now_));
  const std::shared_ptr<const Credentials> earlier = *Credentials::Load(directory_, now_);
  for (const std::string& pem :
       {std::string(), list_of(now_ - absl::Seconds(1)), TestAuthority("test").EmptyListAt(now_)}) {
    WriteTestFile(path, pem);
    EXPECT_THAT(Next(*earlier, now_),
                StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("undo revocations")));
  }
  WriteTestFile(path, list_of(now_ + absl::Seconds(1)));
  EXPECT_OK(Next(*earlier, now_));
}

TEST_F(CredentialsTest, NewFilesMayRevokeTheOwnCertificate) {
  const std::shared_ptr<const Credentials> earlier = *Credentials::Load(directory_, now_);
  authority_.Revoke(directory_, {directory_});
  EXPECT_THAT(Load(), StatusIs(absl::StatusCode::kUnauthenticated, HasSubstr("was revoked")));
  const auto next = Next(*earlier, now_);
  ASSERT_OK(next);
  EXPECT_THAT((*next)->CheckOwn(now_),
              StatusIs(absl::StatusCode::kUnauthenticated, HasSubstr("was revoked")));
}

TEST_F(CredentialsTest, NewListsCountAfterTheOwnCertificateHasEnded) {
  const std::shared_ptr<const Credentials> earlier = *Credentials::Load(directory_, now_);
  authority_.Revoke(authority_.MakeDirectory(Role::kReader, "bob"), {directory_});
  const absl::Time end = earlier->certificate().expires_at();
  const auto next = Next(*earlier, end);
  ASSERT_OK(next);
  EXPECT_EQ((*next)->trust().lists().size(), 1);
  EXPECT_THAT((*next)->CheckOwn(end),
              StatusIs(absl::StatusCode::kUnauthenticated, HasSubstr("expired on")));
}

TEST_F(CredentialsTest, AShorterListOfTheSameSecondIsAStaleOne) {
  const CertifiedKey own = Authority::Create("shop", now_, absl::Hours(1));
  const Authority authority = std::move(Authority::ReadAll(own)->front());
  const auto revoke = [&](const std::string& name, const std::string& earlier) {
    const auto issued =
        authority.Issue({.identity = {.cluster = "shop", .role = Role::kReader, .name = name},
                         .valid_for = absl::Minutes(1)},
                        now_);
    return authority.Revoke(earlier, Certificate::ReadAll(issued->certificate_pem).value(), now_)
        .value();
  };
  const std::string first_pem = revoke("ann", "");
  const auto first = RevocationList::ReadAll(first_pem);
  const auto second = RevocationList::ReadAll(revoke("bob", first_pem));
  EXPECT_TRUE(second->front().Follows(first->front()));
  EXPECT_TRUE(first->front().Follows(first->front()));
  EXPECT_FALSE(first->front().Follows(second->front()));
}

TEST_F(CredentialsTest, ANodeTakesUpNoCertificateOfAClient) {
  const std::shared_ptr<const Credentials> earlier = *Credentials::Load(directory_, now_);
  authority_.Renew(directory_, Role::kAdmin, "ann");
  EXPECT_THAT(Next(*earlier, now_),
              StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("that of a client")));
}

}  // namespace
}  // namespace slipstream::node
