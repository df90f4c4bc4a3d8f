// The calls of Client that are meant for one node, and so try no other.

#include <string>

#include "cli/client/call_error.h"
#include "cli/client/client.h"
#include "cli/client/stub_calls.h"
#include "slipstream/v1/admin.grpc.pb.h"

namespace slipstream::cli {

absl::StatusOr<v1::CompareMirrorResponse> Client::CompareMirror(absl::string_view prefix,
                                                                absl::Duration timeout) {
  v1::CompareMirrorRequest request;
  request.set_prefix(std::string(prefix));
  return Call(&v1::AdminService::Stub::CompareMirror, admin(), request, {endpoint(), timeout});
}

absl::Status Client::ResumeMirror(const v1::ResumeMirrorRequest& request) {
  const CallOptions call{endpoint(), call_timeout()};
  return Call(&v1::AdminService::Stub::ResumeMirror, admin(), request, call).status();
}

absl::StatusOr<v1::SaveSnapshotResponse> Client::SaveSnapshot(
    const v1::SaveSnapshotRequest& request, absl::Duration timeout) {
  return Call(&v1::AdminService::Stub::SaveSnapshot, admin(), request, {endpoint(), timeout});
}

absl::Status Client::FailOver(const v1::FailOverRequest& request) {
  const CallOptions call{endpoint(), call_timeout()};
  return IfEarlier(Call(&v1::AdminService::Stub::FailOver, admin(), request, call).status(),
                   endpoint(), "knows no Redis groups");
}

}  // namespace slipstream::cli
