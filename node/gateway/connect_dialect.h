// ConnectDialect: the unary methods of KvService and AdminService as the Connect protocol has them:
// POST /slipstream.v1.SERVICE/METHOD, with the messages in JSON or in Protobuf.
#ifndef SLIPSTREAM_NODE_GATEWAY_CONNECT_DIALECT_H_
#define SLIPSTREAM_NODE_GATEWAY_CONNECT_DIALECT_H_

#include "node/gateway/dialect.h"

namespace slipstream::node {

// Thread-safe.
class ConnectDialect final : public Dialect {
 public:
  bool Covers(const HttpRequest& request) const override;
  absl::optional<HttpResponse> Reject(const HttpRequest& request) const override;
  absl::StatusOr<GrpcCall> ToCall(const HttpRequest& request) const override;
  HttpResponse ToAnswer(const HttpRequest& request,
                        const google::protobuf::Message& response) const override;
  HttpResponse ToError(const absl::Status& error) const override;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_GATEWAY_CONNECT_DIALECT_H_
