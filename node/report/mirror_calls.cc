#include "node/report/mirror_calls.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "node/edge/edge.h"
#include "node/edge/edge_grants.h"
#include "node/edge/edge_mail.h"
#include "node/edge/edge_records.h"
#include "node/edge/fleet.h"
#include "node/rpc/operations.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {

void AnswerCompareMirror(const Serving& serving, const v1::CompareMirrorRequest& request,
                         UnaryCall* call, v1::CompareMirrorResponse* response) {
  constexpr absl::Duration kCompareTimeMax = absl::Minutes(5);
  absl::Status status = CheckBoundSize("prefix", request.prefix(), serving.service->limits());
  status.Update(call->grants().CheckRange(storage::RangeOfPrefix(request.prefix()), Access::kRead));
  if (serving.edge == nullptr) status.Update(NoMirrorError(request.prefix()));
  if (!status.ok()) return call->FinishWith(status);
  const auto answer = [call, response](const absl::StatusOr<MirrorRoots>& roots) {
    if (roots.ok()) {
      *response->mutable_edge() = ToProto(roots->edge);
      *response->mutable_hub() = ToProto(roots->hub);
    }
    if (!absl::IsUnavailable(roots.status())) return call->FinishWith(roots.status());
    // The cause may name the edge's other keys and grants.
    const absl::string_view cause =
        call->grants().is_limited() ? "the mirror cannot compare now" : roots.status().message();
    call->FinishWith(base::WithReason(absl::UnavailableError(cause), kReasonMirrorHeldUp));
  };
  const absl::Duration left = call->consistency().client().deadline() - WallNow();
  serving.edge->Compare(request.prefix(), std::min(0.9 * left, kCompareTimeMax), answer);
}

void AnswerResumeMirror(const Serving& serving, const v1::ResumeMirrorRequest& request,
                        UnaryCall* call) {
  if (serving.edge == nullptr) return call->FinishWith(NoMirrorError(request.prefix()));
  const ResumeSide side = request.keep_edge()     ? ResumeSide::kEdgeOnly
                          : request.prefer_edge() ? ResumeSide::kEdge
                                                  : ResumeSide::kHub;
  const absl::Status status =
      serving.edge->Resume(request.prefix(), {.side = side, .asks_first = request.asks_first()});
  if (status.ok()) call->LogAction();
  call->FinishWith(status);
}

void AnswerCheckIn(const Serving& serving, v1::CheckInRequest request, UnaryCall* call,
                   v1::CheckInResponse* response) {
  if (!call->caller_name().empty()) {
    request.set_name(call->caller_name());
    const absl::Status limited = LimitToGrants(call->role(), call->grants(), request);
    if (!limited.ok()) return call->FinishWith(limited);
  }
  const absl::Status noted = serving.fleet->CheckIn(request);
  if (!noted.ok()) return call->FinishWith(noted);
  absl::StatusOr<v1::CheckInResponse> mail = ReadEdgeMail(*serving.service, request);
  if (!mail.ok()) return call->FinishWith(mail.status());
  *response = *std::move(mail);
  call->FinishWhenDurable(serving.replica->store().ExposedLsn());
}

void AnswerListEdges(const Serving& serving, const v1::ListEdgesRequest& request, UnaryCall* call,
                     v1::ListEdgesResponse* response) {
  const absl::Status called = request.roll_call() ? CallRoll(*serving.service) : absl::OkStatus();
  if (!called.ok()) return call->FinishWith(called);
  absl::StatusOr<v1::ListEdgesResponse> edges = serving.fleet->List();
  if (!edges.ok()) return call->FinishWith(edges.status());
  *response = *std::move(edges);
  call->FinishWhenDurable(serving.replica->store().ExposedLsn());
}

void AnswerReportFolder(const Serving& serving, const v1::FolderReport& report, UnaryCall* call) {
  absl::Status status =
      call->grants().CheckRange(storage::RangeOfPrefix(report.prefix()), Access::kRead);
  status.Update(CheckBoundSize("prefix", report.prefix(), serving.service->limits()));
  if (status.ok()) status = serving.fleet->hosts().Take(std::string(call->caller_name()), report);
  call->FinishWith(status);
}

void AnswerListRollouts(const Serving& serving, const v1::ListRolloutsRequest& request,
                        UnaryCall* call, v1::ListRolloutsResponse* response) {
  absl::Status status =
      call->grants().CheckRange(storage::RangeOfPrefix(request.prefix()), Access::kRead);
  status.Update(CheckBoundSize("prefix", request.prefix(), serving.service->limits()));
  if (!status.ok()) return call->FinishWith(status);
  absl::StatusOr<v1::ListRolloutsResponse> listed = serving.fleet->ListRollouts(request.prefix());
  if (!listed.ok()) return call->FinishWith(listed.status());
  if (!call->caller_name().empty()) ConcealOutput(call->role(), call->grants(), *listed);
  *response = *std::move(listed);
  call->FinishWhenDurable(serving.replica->store().ExposedLsn());
}

}  // namespace slipstream::node
