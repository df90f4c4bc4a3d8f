// Who may do what on a node with certificates.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "google/protobuf/descriptor.h"
#include "grpcpp/completion_queue.h"
#include "grpcpp/create_channel.h"
#include "grpcpp/generic/generic_stub.h"
#include "grpcpp/security/credentials.h"
#include "node/rpc/grpc_status.h"
#include "node/testing/test_server.h"
#include "node/tls/testing/test_authority.h"
#include "node/tls/transport_security.h"
#include "slipstream/v1/kv.grpc.pb.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using ::testing::HasSubstr;

// What each call needs to begin.
const std::map<std::string, Access>& AccessOfMethods() {
  static const auto* const kMethods = new std::map<std::string, Access>{
      {"slipstream.v1.KvService.Get", Access::kRead},
      {"slipstream.v1.KvService.Put", Access::kWrite},
      {"slipstream.v1.KvService.Delete", Access::kWrite},
      {"slipstream.v1.KvService.BatchWrite", Access::kWrite},
      {"slipstream.v1.KvService.Transact", Access::kWrite},
      {"slipstream.v1.KvService.Increment", Access::kWrite},
      {"slipstream.v1.KvService.Touch", Access::kWrite},
      {"slipstream.v1.KvService.MultiGet", Access::kRead},
      {"slipstream.v1.KvService.Scan", Access::kRead},
      {"slipstream.v1.KvService.List", Access::kRead},
      {"slipstream.v1.KvService.Count", Access::kRead},
      {"slipstream.v1.KvService.Digests", Access::kRead},
      {"slipstream.v1.KvService.DeleteRange", Access::kWrite},
      {"slipstream.v1.KvService.Transaction", Access::kRead},
      {"slipstream.v1.KvService.Pipeline", Access::kRead},
      {"slipstream.v1.AdminService.Status", Access::kRead},
      {"slipstream.v1.AdminService.Members", Access::kRead},
      {"slipstream.v1.AdminService.Root", Access::kRead},
      {"slipstream.v1.AdminService.Prove", Access::kRead},
      {"slipstream.v1.AdminService.SaveSnapshot", Access::kAdminister},
      {"slipstream.v1.AdminService.FetchSnapshot", Access::kRead},
      {"slipstream.v1.AdminService.CompareMirror", Access::kRead},
      {"slipstream.v1.AdminService.ResumeMirror", Access::kAdminister},
      {"slipstream.v1.AdminService.CheckIn", Access::kRead},
      {"slipstream.v1.AdminService.ListEdges", Access::kRead},
      {"slipstream.v1.AdminService.ReportFolder", Access::kRead},
      {"slipstream.v1.AdminService.ListRollouts", Access::kRead},
      {"slipstream.v1.AdminService.FailOver", Access::kAdminister},
      {"slipstream.v1.AdminService.AcceptLoss", Access::kAdminister},
      {"slipstream.v1.AdminService.ChangeMembers", Access::kAdminister},
      {"slipstream.v1.PeerService.ExchangeRoots", Access::kReplicate},
      {"slipstream.v1.PeerService.Reconcile", Access::kReplicate},
      {"slipstream.v1.PeerService.FetchRecords", Access::kReplicate},
      {"slipstream.v1.PeerService.PushRecords", Access::kReplicate},
      {"slipstream.v1.PeerService.AskStanding", Access::kReplicate},
      {"slipstream.v1.PeerService.ListChanges", Access::kReplicate},
      {"slipstream.v1.PeerService.ReadVersions", Access::kReplicate},
      {"slipstream.v1.PeerService.ChooseEpoch", Access::kReplicate},
      {"slipstream.v1.PeerService.Forward", Access::kReplicate},
      {"slipstream.v1.PeerService.Confirm", Access::kReplicate},
      {"slipstream.v1.PeerService.BackChannel", Access::kReplicate},
      {"slipstream.v1.PeerService.PushStream", Access::kReplicate},
      {"slipstream.v1.KvService.Wait", Access::kRead},
      {"slipstream.v1.KvService.Watch", Access::kRead},
      {"slipstream.v1.AdminService.Explain", Access::kRead},
  };
  return *kMethods;
}

class ServerTlsTest : public ::testing::Test {
 protected:
  ServerTlsTest()
      : node_directory_(authority_.MakeDirectory(Role::kPeer, "n1", {.hosts = {"127.0.0.1"}})),
        security_(*TransportSecurity::OpenForNode(node_directory_, absl::Now())),
        server_(Options()) {}

  ServerOptions Options() const {
    ServerOptions options = TestServer::DefaultOptions();
    options.security = security_.get();
    return options;
  }

  std::shared_ptr<grpc::Channel> ChannelOf(const std::string& directory) const {
    const auto security = TransportSecurity::Open(directory, absl::Now());
    grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    return grpc::CreateCustomChannel(server_.address(), (*security)->ForChannel(), arguments);
  }

  // Makes a call with an empty request, whatever its kind.
  static absl::Status CallEmpty(const std::shared_ptr<grpc::Channel>& channel,
                                const google::protobuf::MethodDescriptor& method) {
    grpc::GenericStub stub(channel);
    grpc::ClientContext context;
    SetTestDeadline(context);
    grpc::CompletionQueue queue;
    void* tag = nullptr;
    bool ok = false;
    const auto call = stub.PrepareCall(
        &context, absl::StrCat("/", method.service()->full_name(), "/", method.name()), &queue);
    call->StartCall(nullptr);
    queue.Next(&tag, &ok);
    const grpc::Slice empty;
    call->WriteLast(grpc::ByteBuffer(&empty, 1), grpc::WriteOptions(), nullptr);
    queue.Next(&tag, &ok);
    for (ok = true; ok;) {
      grpc::ByteBuffer response;
      call->Read(&response, nullptr);
      queue.Next(&tag, &ok);
      if (ok && method.name() == "Watch") context.TryCancel();  // It never ends by itself.
    }
    grpc::Status status;
    call->Finish(&status, nullptr);
    queue.Next(&tag, &ok);
    return FromGrpcStatus(status, context);
  }

  TestAuthority authority_;
  const std::string node_directory_;
  const std::unique_ptr<TransportSecurity> security_;
  TestServer server_;
};

TEST_F(ServerTlsTest, ARoleMayMakeItsCallsAlone) {
  for (const Role role : {Role::kReader, Role::kWriter, Role::kAdmin, Role::kPeer}) {
    const auto channel = ChannelOf(
        authority_.MakeDirectory(role, std::string(RoleName(role)), {.hosts = {"127.0.0.1"}}));
    for (const std::string service : {"KvService", "AdminService", "PeerService"}) {
      const auto* const descriptor =
          google::protobuf::DescriptorPool::generated_pool()->FindServiceByName("slipstream.v1." +
                                                                                service);
      ASSERT_NE(descriptor, nullptr);
      for (int i = 0; i < descriptor->method_count(); ++i) {
        const google::protobuf::MethodDescriptor& method = *descriptor->method(i);
        const auto access = AccessOfMethods().find(method.full_name());
        ASSERT_NE(access, AccessOfMethods().end()) << method.full_name();
        const absl::Status status = CallEmpty(channel, method);
        EXPECT_EQ(base::ReasonOf(status) == base::kReasonAccessDenied, !MayDo(role, access->second))
            << RoleName(role) << " " << method.full_name() << ": " << status;
        EXPECT_FALSE(absl::IsUnavailable(status)) << method.full_name() << ": " << status;
      }
    }
  }
}

TEST_F(ServerTlsTest, AReaderWritesNothingInAStream) {
  const auto stub =
      v1::KvService::NewStub(ChannelOf(authority_.MakeDirectory(Role::kReader, "bob")));
  {
    grpc::ClientContext context;
    SetTestDeadline(context);
    const auto stream = stub->Pipeline(&context);
    v1::PipelineRequest reads;
    *reads.add_operations() = GetOperation("key");
    v1::PipelineResponse response;
    ASSERT_TRUE(stream->Write(reads) && stream->Read(&response));
    v1::PipelineRequest writes = reads;
    *writes.add_operations() = PutOperation("key", "value");
    stream->Write(writes);
    EXPECT_FALSE(stream->Read(&response));
    EXPECT_THAT(FromGrpcStatus(stream->Finish(), context),
                StatusIs(absl::StatusCode::kPermissionDenied, HasSubstr("reader bob")));
  }
  grpc::ClientContext context;
  SetTestDeadline(context);
  const auto stream = stub->Transaction(&context);
  v1::TransactionRequest step;
  v1::TransactionResponse response;
  step.mutable_begin();
  ASSERT_TRUE(stream->Write(step) && stream->Read(&response));
  *step.mutable_operation() = GetOperation("key");
  ASSERT_TRUE(stream->Write(step) && stream->Read(&response));
  *step.mutable_operation() = DeleteOperation("key");
  stream->Write(step);
  EXPECT_FALSE(stream->Read(&response));
  EXPECT_THAT(FromGrpcStatus(stream->Finish(), context),
              StatusIs(absl::StatusCode::kPermissionDenied, HasSubstr("reader bob")));
}

TEST_F(ServerTlsTest, ARevokedClientMakesNoMoreCallsOnItsConnection) {
  const std::string bob = authority_.MakeDirectory(Role::kWriter, "bob");
  const auto stub = v1::KvService::NewStub(ChannelOf(bob));
  const auto put = [&] {
    grpc::ClientContext context;
    SetTestDeadline(context);
    v1::PutRequest request;
    request.set_key("key");
    v1::PutResponse response;
    return FromGrpcStatus(stub->Put(&context, request, &response), context);
  };
  ASSERT_OK(put());
  authority_.Revoke(bob, {node_directory_});
  ASSERT_OK(security_->Refresh(absl::Now()));
  EXPECT_THAT(put(), StatusIs(absl::StatusCode::kUnauthenticated, HasSubstr("was revoked")));
}

TEST_F(ServerTlsTest, OnlyTheProcessItselfCallsOnBehalfOfOthers) {
  const auto put = [](const std::shared_ptr<grpc::Channel>& channel, const std::string& behalf) {
    grpc::ClientContext context;
    SetTestDeadline(context);
    if (!behalf.empty()) context.AddMetadata(kOnBehalfMetadata, behalf);
    v1::PutRequest request;
    request.set_key("key");
    v1::PutResponse response;
    return v1::KvService::NewStub(channel)->Put(&context, request, &response).error_code();
  };
  const std::shared_ptr<grpc::Channel> local = server_.server().OpenLocalChannel();
  EXPECT_EQ(put(local, "slipstream://test/writer/app"), grpc::StatusCode::OK);
  EXPECT_EQ(put(local, "slipstream://test/reader/bob"), grpc::StatusCode::PERMISSION_DENIED);
  EXPECT_EQ(put(local, ""), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_EQ(put(ChannelOf(authority_.MakeDirectory(Role::kReader, "bob")),
                "slipstream://test/writer/app"),
            grpc::StatusCode::PERMISSION_DENIED);
}

TEST_F(ServerTlsTest, ANodeNeedsTheCertificateOfANode) {
  EXPECT_THAT(
      TransportSecurity::OpenForNode(authority_.MakeDirectory(Role::kAdmin, "ann"), absl::Now()),
      StatusIs(absl::StatusCode::kFailedPrecondition,
               HasSubstr("holds the certificate of admin ann of the cluster test")));
}

}  // namespace
}  // namespace slipstream::node
