// The calls of AdminService about mirrors. Each ends `call`.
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
void AnswerCheckIn(const Serving& serving, const grpc::CallbackServerContext& context,
                   v1::CheckInRequest request, UnaryCall* call, v1::CheckInResponse* response);
// May wait for the disk.
void AnswerListEdges(const Serving& serving, const v1::ListEdgesRequest& request, UnaryCall* call,
                     v1::ListEdgesResponse* response);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPORT_MIRROR_CALLS_H_
