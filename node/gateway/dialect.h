// Dialect: one way to say a gRPC call in HTTP. A dialect only translates; the gateway makes
// the call, and the services decide on it. Both dialects for users: docs/http.md.
#ifndef SLIPSTREAM_NODE_GATEWAY_DIALECT_H_
#define SLIPSTREAM_NODE_GATEWAY_DIALECT_H_

#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "google/protobuf/descriptor.h"
#include "google/protobuf/message.h"
#include "node/http/http_message.h"

namespace slipstream::node {

// Of a unary method, or of KvService.List: its first responses are joined into one.
struct GrpcCall {
  const google::protobuf::MethodDescriptor* method = nullptr;
  std::unique_ptr<google::protobuf::Message> request;
  absl::optional<absl::Duration> timeout;
};

// Thread-safe, as none has a state.
class Dialect {
 public:
  virtual ~Dialect() = default;

  // Returns whether the path of `request` is of this dialect. The others take only such requests.
  virtual bool Covers(const HttpRequest& request) const = 0;
  // Returns the answer to what only HTTP has a status for, such as a wrong method; else nothing.
  virtual absl::optional<HttpResponse> Reject(const HttpRequest& request) const = 0;
  // Of a request that was not rejected. Errors say what is wrong with it.
  virtual absl::StatusOr<GrpcCall> ToCall(const HttpRequest& request) const = 0;
  virtual HttpResponse ToAnswer(const HttpRequest& request,
                                const google::protobuf::Message& response) const = 0;
  virtual HttpResponse ToError(const absl::Status& error) const = 0;
};

// Returns the status of HTTP that stands for a canonical code.
int HttpStatusOf(absl::StatusCode code);

// Returns an empty message of a type that is compiled in.
std::unique_ptr<google::protobuf::Message> NewMessage(const google::protobuf::Descriptor* type);

// INVALID_ARGUMENT (MESSAGE_INVALID).
absl::Status InvalidRequest(absl::string_view why);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_GATEWAY_DIALECT_H_
