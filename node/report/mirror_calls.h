// The calls of AdminService about mirrors, and about the hosts that they bring folders to.
// Each ends `call`.
#ifndef SLIPSTREAM_NODE_REPORT_MIRROR_CALLS_H_
#define SLIPSTREAM_NODE_REPORT_MIRROR_CALLS_H_

#include "node/rpc/serving.h"
#include "node/rpc/unary_call.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

void AnswerCompareMirror(const Serving& serving, const v1::CompareMirrorRequest& request,
                         UnaryCall* call, v1::CompareMirrorResponse* response);
void AnswerResumeMirror(const Serving& serving, const v1::ResumeMirrorRequest& request,
                        UnaryCall* call);
void AnswerCheckIn(const Serving& serving, v1::CheckInRequest request, UnaryCall* call,
                   v1::CheckInResponse* response);
// May wait for the disk.
void AnswerListEdges(const Serving& serving, const v1::ListEdgesRequest& request, UnaryCall* call,
                     v1::ListEdgesResponse* response);
// So may these two.
void AnswerReportFolder(const Serving& serving, const v1::FolderReport& report, UnaryCall* call);
void AnswerListRollouts(const Serving& serving, const v1::ListRolloutsRequest& request,
                        UnaryCall* call, v1::ListRolloutsResponse* response);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPORT_MIRROR_CALLS_H_
