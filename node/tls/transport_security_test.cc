#include "node/tls/transport_security.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/inotify.h>
#include <unistd.h>

#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/synchronization/notification.h"
#include "absl/time/clock.h"
#include "base/testing/status_matchers.h"
#include "grpcpp/channel.h"
#include "grpcpp/client_context.h"
#include "grpcpp/create_channel.h"
#include "grpcpp/generic/async_generic_service.h"
#include "grpcpp/generic/generic_stub.h"
#include "grpcpp/security/credentials.h"
#include "grpcpp/server.h"
#include "grpcpp/server_builder.h"
#include "node/tls/testing/test_authority.h"

namespace slipstream::node {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::MatchesRegex;

constexpr absl::Duration kTestTimeout = absl::Minutes(1);

// A server that knows no call.
class TransportSecurityTest : public ::testing::Test {
 protected:
  TransportSecurityTest()
      : node_directory_(authority_.MakeDirectory(Role::kPeer, "n1", {.hosts = {"127.0.0.1"}})),
        node_(*TransportSecurity::Open(node_directory_, absl::Now())) {
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", node_->ForServer([this](const absl::Status& status) {
      absl::MutexLock lock(&mutex_);
      refused_.push_back(std::string(status.message()));
    }),
                             &port_);
    builder.RegisterCallbackGenericService(&service_);
    server_ = builder.BuildAndStart();
  }

  ~TransportSecurityTest() override { server_->Shutdown(); }

  // Makes a call on a new connection. Returns how it ended: "" for one that arrived.
  std::string Connect(const std::shared_ptr<grpc::ChannelCredentials>& credentials) {
    grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    const auto channel =
        grpc::CreateCustomChannel(absl::StrCat("127.0.0.1:", port_), credentials, arguments);
    grpc::ClientContext context;
    context.set_deadline(absl::ToChronoTime(absl::Now() + kTestTimeout));
    grpc::GenericStub stub(channel);
    const grpc::Slice empty;
    grpc::ByteBuffer request(&empty, 1);
    grpc::ByteBuffer response;
    absl::Notification done;
    grpc::Status status;
    stub.UnaryCall(&context, "/none/None", {}, &request, &response, [&](grpc::Status result) {
      status = std::move(result);
      done.Notify();
    });
    done.WaitForNotification();
    return status.error_code() == grpc::StatusCode::UNIMPLEMENTED ? "" : status.error_message();
  }

  std::string ConnectWith(const std::string& directory) {
    return Connect((*TransportSecurity::Open(directory, absl::Now()))->ForChannel());
  }

  std::vector<std::string> refused() {
    absl::MutexLock lock(&mutex_);
    return refused_;
  }

  TestAuthority authority_;
  const std::string node_directory_;
  const std::unique_ptr<TransportSecurity> node_;
  absl::Mutex mutex_;
  std::vector<std::string> refused_ ABSL_GUARDED_BY(mutex_);
  grpc::CallbackGenericService service_;
  int port_ = 0;
  std::unique_ptr<grpc::Server> server_;
};

TEST_F(TransportSecurityTest, LetsInWhoseCertificateTheClusterMade) {
  EXPECT_EQ(ConnectWith(authority_.MakeDirectory(Role::kReader, "bob")), "");
  EXPECT_EQ(ConnectWith(node_directory_), "");
  EXPECT_THAT(refused(), IsEmpty());
}

// testing/slow_unwatch.cc lets the two meet.
TEST_F(TransportSecurityTest, KeepsItsCertificateWhileOneConnectionEndsAndTheNextBegins) {
  const std::shared_ptr<PeerSecurity> peer = node_->ForPeer();
  for (const auto& credentials : {peer->credentials(), node_->ForChannel()}) {
    const auto reconnect = [&] {
      for (int round = 0; round < 100; ++round) ASSERT_EQ(Connect(credentials), "") << round;
    };
    std::thread other(reconnect);
    reconnect();
    other.join();
  }
}

TEST_F(TransportSecurityTest, SaysWhyAClientIsNotLetIn) {
  TestAuthority other("other");
  const CredentialFiles eve = *ReadCredentialFiles(other.MakeDirectory(Role::kAdmin, "eve"));
  // This client trusts the node. One of ours would refuse a node of another cluster by itself, and
  // could return before the node has judged it.
  EXPECT_NE(Connect(grpc::SslCredentials({.pem_root_certs = authority_.certificate_pem(),
                                          .pem_private_key = eve.key_pem,
                                          .pem_cert_chain = eve.certificate_pem})),
            "");
  EXPECT_NE(Connect(grpc::SslCredentials({.pem_root_certs = authority_.certificate_pem()})), "");
  EXPECT_THAT(
      refused(),
      ElementsAre(MatchesRegex("its certificate was made by another authority, "
                               "CN=other,O=Slipstream .key [0-9a-f]{8}., than CN=test,O=Slipstream "
                               ".key [0-9a-f]{8}.; it came as admin eve of the cluster other"),
                  "it showed no certificate"));
}

TEST_F(TransportSecurityTest, LetsNobodyInWithoutTls) {
  EXPECT_NE(Connect(grpc::InsecureChannelCredentials()), "");
}

TEST_F(TransportSecurityTest, TellsTheClientWhatIsWrongWithTheNode) {
  const std::string reader = authority_.MakeDirectory(Role::kReader, "bob");
  authority_.Renew(node_directory_, Role::kPeer, "n1", {.hosts = {"10.0.0.1", "n1.example"}});
  ASSERT_THAT(node_->Refresh(absl::Now()), IsOkAndHolds(true));
  // gRPC looks for the new certificate when it sees fit.
  std::string error;
  const absl::Time end = absl::Now() + kTestTimeout;
  while (error.empty() && absl::Now() < end) error = ConnectWith(reader);
  EXPECT_THAT(error, HasSubstr("its certificate is for 10.0.0.1, n1.example, not for 127.0.0.1"));
}

TEST_F(TransportSecurityTest, TakesUpWhatWasRevoked) {
  const std::string reader = authority_.MakeDirectory(Role::kReader, "bob");
  ASSERT_EQ(ConnectWith(reader), "");
  authority_.Revoke(reader, {node_directory_});
  ASSERT_THAT(node_->Refresh(absl::Now()), IsOkAndHolds(true));
  EXPECT_NE(ConnectWith(reader), "");
  EXPECT_THAT(refused(), ElementsAre(HasSubstr("was revoked")));
  EXPECT_EQ(ConnectWith(authority_.MakeDirectory(Role::kReader, "ann")), "");
}

TEST_F(TransportSecurityTest, AKnownClientIsRefusedTheMomentItsCertificateEnds) {
  const std::string pem = *ReadPemFile(authority_.MakeDirectory(Role::kReader, "bob") + "/tls.crt");
  const absl::Time end = Certificate::ReadAll(pem)->front().expires_at();
  ASSERT_OK(node_->IdentifyClient(pem, "", end - absl::Seconds(1)));
  EXPECT_THAT(node_->IdentifyClient(pem, "", end),
              StatusIs(absl::StatusCode::kUnauthenticated, HasSubstr("expired on")));
}

TEST_F(TransportSecurityTest, AChannelToAPeerIsOutdatedOnlyByItsOwnTwoCertificates) {
  const std::string directory =
      authority_.MakeDirectory(Role::kPeer, "n2", {.valid_for = absl::Hours(48)});
  const std::unique_ptr<TransportSecurity> n2 = *TransportSecurity::Open(directory, absl::Now());
  const auto connect = [&] {
    std::shared_ptr<PeerSecurity> peer = n2->ForPeer();
    EXPECT_EQ(Connect(peer->credentials()), "");
    return peer;
  };
  const auto is_outdated_after_refresh = [&](PeerSecurity& peer) {
    EXPECT_THAT(n2->Refresh(absl::Now()), IsOkAndHolds(true));
    return peer.IsOutdated(absl::Now());
  };
  EXPECT_TRUE(connect()->IsOutdated(node_->credentials()->certificate().expires_at()));

  std::shared_ptr<PeerSecurity> peer = connect();
  authority_.Revoke(authority_.MakeDirectory(Role::kReader, "bob"), {directory});
  EXPECT_FALSE(is_outdated_after_refresh(*peer));
  authority_.Renew(directory, Role::kPeer, "n2");
  EXPECT_TRUE(is_outdated_after_refresh(*peer));

  peer = connect();
  authority_.Revoke(node_directory_, {directory});
  EXPECT_TRUE(is_outdated_after_refresh(*peer));
}

TEST_F(TransportSecurityTest, OpensADirectoryWhoseFilesAreBeingReplaced) {
  const std::string directory = authority_.MakeDirectory(Role::kReader, "bob");
  const CredentialFiles next = *ReadCredentialFiles(authority_.MakeDirectory(Role::kReader, "eve"));
  WriteTestFile(directory + "/tls.key", next.key_pem);
  const int events = inotify_init1(IN_CLOEXEC);
  ASSERT_GE(inotify_add_watch(events, (directory + "/tls.key").c_str(), IN_CLOSE_NOWRITE), 0);
  // The certificate follows only when the new key has been read with the old one.
  std::thread renewal([&] {
    inotify_event event;
    EXPECT_GT(read(events, &event, sizeof(event)), 0);
    WriteTestFile(directory + "/tls.crt", next.certificate_pem);
  });
  const auto security = TransportSecurity::Open(directory, absl::Now());
  renewal.join();
  close(events);
  ASSERT_OK(security);
  EXPECT_EQ((*security)->credentials()->files(), next);
}

TEST_F(TransportSecurityTest, KeepsWhatItHasWhenTheNewFilesAreWrong) {
  const std::string reader = authority_.MakeDirectory(Role::kReader, "bob");
  const std::string key = *ReadPemFile(reader + "/tls.key");
  EXPECT_THAT(node_->Refresh(absl::Now()), IsOkAndHolds(false));
  WriteTestFile(node_directory_ + "/tls.key", key);
  EXPECT_THAT(
      node_->Refresh(absl::Now()),
      StatusIs(absl::StatusCode::kInvalidArgument,
               node_directory_ +
                   "/tls.key: the key is not that of the certificate (CN=n1,O=Slipstream)"));
  EXPECT_EQ(ConnectWith(reader), "");
}

}  // namespace
}  // namespace slipstream::node
