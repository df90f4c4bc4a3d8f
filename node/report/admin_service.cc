#include "node/report/admin_service.h"

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "merkle/tree.h"
#include "node/calls/method.h"
#include "node/mirror/lost_records.h"
#include "node/replica/replica.h"
#include "node/report/change_call.h"
#include "node/report/explain_call.h"
#include "node/report/fetch_call.h"
#include "node/report/mirror_calls.h"
#include "node/report/node_report.h"
#include "node/report/redis_report.h"
#include "node/report/root_call.h"
#include "node/rpc/unary_call.h"
#include "node/service/current_keys.h"
#include "node/service/operation.h"
#include "node/store/root_keeper.h"
#include "node/wire/wire_values.h"
#include "slipstream/v1/admin.grpc.pb.h"
#include "slipstream/v1/admin.pb.h"
#include "storage/snapshot/snapshot.h"

namespace slipstream::node {
namespace {

// Takes a step of settling. Returns whether more is left, and less than the last `dirty_count`.
bool SettlesOn(Replica& replica, uint64_t& dirty_count) {
  if (replica.store().roots().Settle(RootKeeper::kSome).has_value()) return false;
  const uint64_t left = replica.tree().progress().dirty_bucket_count;
  return left < std::exchange(dirty_count, left);
}

// `behind` is what WhenKeysAreCurrent has given for `key`.
void AnswerProve(const Serving& serving, absl::string_view key, Behind behind, UnaryCall* call,
                 v1::ProveResponse* response) {
  if (const absl::Status known = serving.service->Read(behind).CheckKnown(key); !known.ok())
    return call->FinishWith(known);
  uint64_t dirty_count = UINT64_MAX;
  // A busy node may have much to hash, which is of no use once the client has left.
  while (SettlesOn(*serving.replica, dirty_count)) {
    if (call->is_cancelled()) return call->FinishWith(absl::CancelledError("the client is gone"));
  }
  storage::Lsn lsn = 0;
  const absl::StatusOr<merkle::Tree::RootedProof> proof = serving.replica->Prove(key, &lsn);
  if (!proof.ok()) return call->FinishWith(proof.status());
  *response = ToProto(*proof);
  call->FinishWhenDurable(lsn);
}

// Thread-safe.
class AdminService final : public v1::AdminService::CallbackService {
 public:
  explicit AdminService(const Serving* serving) : serving_(*serving) {}

  grpc::ServerUnaryReactor* Status(grpc::CallbackServerContext* context, const v1::StatusRequest*,
                                   v1::StatusResponse* response) override {
    return StartCall(serving_, context, Method::kStatus, 0, [this, response](UnaryCall* call) {
      *response =
          call->grants().is_limited() ? ReportShortStatus(serving_) : ReportStatus(serving_);
      call->FinishWith(absl::OkStatus());
    });
  }

  grpc::ServerUnaryReactor* Members(grpc::CallbackServerContext* context, const v1::MembersRequest*,
                                    v1::MembersResponse* response) override {
    return StartSlowCall(serving_, context, Method::kMembers, 0, [this, response](UnaryCall* call) {
      storage::Lsn lsn = 0;
      const NodeSummary self = serving_.replica->Describe(&lsn).responder;
      *response = ReportMembers(serving_, self);
      call->FinishWhenDurable(lsn);
    });
  }

  grpc::ServerUnaryReactor* ChangeMembers(grpc::CallbackServerContext* context,
                                          const v1::ChangeMembersRequest* request,
                                          v1::ChangeMembersResponse* response) override {
    return StartSlowCall(serving_, context, Method::kChangeMembers, 0, [=, this](UnaryCall* call) {
      AnswerChangeMembers(serving_, *request, call, response);
    });
  }

  grpc::ServerUnaryReactor* Root(grpc::CallbackServerContext* context,
                                 const v1::RootRequest* request,
                                 v1::RootResponse* response) override {
    return StartSlowCall(serving_, context, Method::kRoot, 0, [=, this](UnaryCall* call) {
      AnswerRoot(serving_, *request, call, response);
    });
  }

  grpc::ServerUnaryReactor* Prove(grpc::CallbackServerContext* context,
                                  const v1::ProveRequest* request,
                                  v1::ProveResponse* response) override {
    return StartCall(serving_, context, Method::kProve, 0, [=, this](UnaryCall* call) {
      const absl::string_view key = request->key();
      const absl::Status size = CheckKeySize(key, serving_.replica->options().storage.limits);
      if (!size.ok()) return call->FinishWith(size);
      const auto go_on = [=, this](const absl::StatusOr<Behind>& behind) {
        if (!behind.ok()) return call->FinishWith(behind.status());
        Continue(serving_.WorkersFor(Method::kProve), call,
                 [=, this](UnaryCall*) { AnswerProve(serving_, key, *behind, call, response); });
      };
      WhenKeysAreCurrent(call->consistency(), {key}, Consistency::Use::kRead, go_on);
    });
  }

  grpc::ServerUnaryReactor* Explain(grpc::CallbackServerContext* context,
                                    const v1::ExplainRequest* request,
                                    v1::ExplainResponse* response) override {
    return StartSlowCall(serving_, context, Method::kExplain, 0, [=, this](UnaryCall* call) {
      node::Explain(serving_, request->key(), TimeoutOfPeers(serving_, *call), call, response);
    });
  }

  grpc::ServerUnaryReactor* SaveSnapshot(grpc::CallbackServerContext* context,
                                         const v1::SaveSnapshotRequest* request,
                                         v1::SaveSnapshotResponse* response) override {
    return StartSlowCall(serving_, context, Method::kSaveSnapshot, 0, [=, this](UnaryCall* call) {
      call->LogAction();
      const absl::StatusOr<storage::SavedSnapshot> saved =
          serving_.snapshots->Save(request->directory(), OrderSnapshot(serving_, request->force()));
      if (saved.ok()) *response = ReportSnapshot(serving_, *saved);
      // What it tells of is durable already.
      call->FinishWith(saved.status());
    });
  }

  FetchReactor* FetchSnapshot(grpc::CallbackServerContext* context) override {
    return StartFetch(&serving_, context, &fetch_pin_count_);
  }

  grpc::ServerUnaryReactor* CompareMirror(grpc::CallbackServerContext* context,
                                          const v1::CompareMirrorRequest* request,
                                          v1::CompareMirrorResponse* response) override {
    return StartCall(
        *serving_.background, context, Method::kCompareMirror, request->SpaceUsedLong(),
        [&](UnaryCall* call) { AnswerCompareMirror(serving_, *request, call, response); });
  }

  grpc::ServerUnaryReactor* ResumeMirror(grpc::CallbackServerContext* context,
                                         const v1::ResumeMirrorRequest* request,
                                         v1::ResumeMirrorResponse*) override {
    return StartCall(serving_, context, Method::kResumeMirror, 0,
                     [&](UnaryCall* call) { AnswerResumeMirror(serving_, *request, call); });
  }

  grpc::ServerUnaryReactor* CheckIn(grpc::CallbackServerContext* context,
                                    const v1::CheckInRequest* request,
                                    v1::CheckInResponse* response) override {
    return StartSlowCall(
        *serving_.background, context, Method::kCheckIn, request->SpaceUsedLong(),
        [=, this](UnaryCall* call) { AnswerCheckIn(serving_, *request, call, response); });
  }

  grpc::ServerUnaryReactor* ListEdges(grpc::CallbackServerContext* context,
                                      const v1::ListEdgesRequest* request,
                                      v1::ListEdgesResponse* response) override {
    return StartSlowCall(serving_, context, Method::kListEdges, 0, [=, this](UnaryCall* call) {
      AnswerListEdges(serving_, *request, call, response);
    });
  }

  grpc::ServerUnaryReactor* FailOver(grpc::CallbackServerContext* context,
                                     const v1::FailOverRequest* request,
                                     v1::FailOverResponse*) override {
    return StartCall(serving_, context, Method::kFailOver, 0, [&](UnaryCall* call) {
      call->LogAction();
      call->FinishWith(AskForRedisHandover(serving_, request->successor()));
    });
  }

  grpc::ServerUnaryReactor* AcceptLoss(grpc::CallbackServerContext* context,
                                       const v1::AcceptLossRequest* request,
                                       v1::AcceptLossResponse*) override {
    return StartSlowCall(serving_, context, Method::kAcceptLoss, 0, [=, this](UnaryCall* call) {
      call->LogAction();
      call->FinishWith(
          GiveUpLostRecords(*serving_.replica, request->loss_id(), serving_.service->host->Now()));
    });
  }

  grpc::ServerUnaryReactor* ReportFolder(grpc::CallbackServerContext* context,
                                         const v1::ReportFolderRequest* request,
                                         v1::ReportFolderResponse*) override {
    return StartSlowCall(
        *serving_.background, context, Method::kReportFolder, request->SpaceUsedLong(),
        [=, this](UnaryCall* call) { AnswerReportFolder(serving_, request->report(), call); });
  }

  grpc::ServerUnaryReactor* ListRollouts(grpc::CallbackServerContext* context,
                                         const v1::ListRolloutsRequest* request,
                                         v1::ListRolloutsResponse* response) override {
    return StartSlowCall(serving_, context, Method::kListRollouts, 0, [=, this](UnaryCall* call) {
      AnswerListRollouts(serving_, *request, call, response);
    });
  }

 private:
  const Serving& serving_;
  std::atomic<int> fetch_pin_count_ = 0;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeAdminService(const Serving* serving) {
  return std::make_unique<AdminService>(serving);
}

}  // namespace slipstream::node
