// The methods of gRPC's stubs, as the client calls them.
#ifndef SLIPSTREAM_CLI_CLIENT_STUB_CALLS_H_
#define SLIPSTREAM_CLI_CLIENT_STUB_CALLS_H_

#include <grpcpp/grpcpp.h>

#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/client/call_error.h"
#include "node/rpc/grpc_deadline.h"
#include "slipstream/v1/kv.grpc.pb.h"

namespace slipstream::cli {

// Makes one unary call: `method` of `stub`.
template <typename Stub, typename Request, typename Response>
absl::StatusOr<Response> Call(grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&,
                                                           Response*),
                              Stub& stub, const Request& request, const CallOptions& options) {
  grpc::ClientContext context;
  context.set_deadline(node::DeadlineAfter(options.timeout));
  Response response;
  const grpc::Status status = (stub.*method)(&context, request, &response);
  if (status.ok()) return response;
  return ErrorOf(status, context, options);
}

// How many items a listing may still have; 0: no limit.
inline uint32_t ItemsMaxOf(const v1::ScanRequest& request) { return request.page_size(); }
inline uint32_t ItemsMaxOf(const v1::ListRequest& request) { return request.limit(); }
inline void SetItemsMax(uint32_t count, v1::ScanRequest& request) { request.set_page_size(count); }
inline void SetItemsMax(uint32_t count, v1::ListRequest& request) { request.set_limit(count); }

template <typename Request, typename Response>
using KvMethod = grpc::Status (v1::KvService::Stub::*)(grpc::ClientContext*, const Request&,
                                                       Response*);

// The method of the stub that starts a call which a stream answers.
template <typename Request, typename Response>
using StartStream = std::unique_ptr<grpc::ClientAsyncReader<Response>> (v1::KvService::Stub::*)(
    grpc::ClientContext*, const Request&, grpc::CompletionQueue*, void*);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLIENT_STUB_CALLS_H_
