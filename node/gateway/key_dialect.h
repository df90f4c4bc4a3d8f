// KeyDialect: the paths below /v1/, which end with a key or a prefix. A body is a value as it is,
// and an ETag a version.
#ifndef SLIPSTREAM_NODE_GATEWAY_KEY_DIALECT_H_
#define SLIPSTREAM_NODE_GATEWAY_KEY_DIALECT_H_

#include "node/gateway/dialect.h"

namespace slipstream::node {

// Thread-safe.
class KeyDialect final : public Dialect {
 public:
  bool Covers(const HttpRequest& request) const override;
  absl::optional<HttpResponse> Reject(const HttpRequest& request) const override;
  absl::StatusOr<GrpcCall> ToCall(const HttpRequest& request) const override;
  HttpResponse ToAnswer(const HttpRequest& request,
                        const google::protobuf::Message& response) const override;
  HttpResponse ToError(const absl::Status& error) const override;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_GATEWAY_KEY_DIALECT_H_
