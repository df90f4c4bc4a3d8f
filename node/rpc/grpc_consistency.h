// GrpcConsistency: the Consistency of a call that came by gRPC. It reads the level and the token
// from a request, and writes them into a response or into the trailers.
#ifndef SLIPSTREAM_NODE_RPC_GRPC_CONSISTENCY_H_
#define SLIPSTREAM_NODE_RPC_GRPC_CONSISTENCY_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/level.h"
#include "grpcpp/server_context.h"
#include "node/calls/method.h"
#include "node/rpc/grpc_served_call.h"
#include "node/service/consistency.h"
#include "node/service/service.h"
#include "node/threads/call_gate.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::node {

// Entries of the trailing metadata.
inline constexpr char kTokenMetadata[] = "slipstream-token";
inline constexpr char kVersionMetadata[] = "slipstream-version";

v1::Level ToProto(gossip::Level level);

constexpr Consistency::Use UseOf(Method method) {
  return TraitsOf(method).access == Access::kWrite ? Consistency::Use::kWrite
                                                   : Consistency::Use::kRead;
}

// Of how many keys a call is, or may be.
enum class Keys { kOne, kMany };

constexpr Keys KeysOf(Method method) {
  const bool has_one = method == Method::kGet || method == Method::kPut ||
                       method == Method::kDelete || method == Method::kTransact ||
                       method == Method::kIncrement || method == Method::kTouch;
  return has_one ? Keys::kOne : Keys::kMany;
}

// Thread-compatible.
class GrpcConsistency final : private Client, public Consistency {
 public:
  // All must outlive this object. `ticket` counts what the service holds for the call; a stream
  // that counts its memory by itself gives none.
  GrpcConsistency(const Service* service, const GrpcServedCall* call,
                  CallGate::Ticket* ticket = nullptr)
      : Consistency(service, this), call_(*call), ticket_(ticket) {}

  // INVALID_ARGUMENT: MESSAGE_INVALID for what is no level, or no token; SERIAL_ONE_KEY for the
  // level SERIAL in a call of many keys.
  absl::Status ReadLevel(v1::Level level, Use use, Keys keys = Keys::kMany);
  template <typename Request>
  absl::Status ReadRequest(const Request& request, Use use, Keys keys = Keys::kMany) {
    if (use == Use::kWrite) SLIP_RETURN_IF_ERROR(CheckArrival());
    if constexpr (requires { request.level(); }) {
      SLIP_RETURN_IF_ERROR(ReadLevel(request.level(), use, keys));
    }
    if constexpr (requires { request.allow_behind(); }) set_allows_behind(request.allow_behind());
    return SetToken(request.token());
  }

  // Sets those of token, level and superseded that `response` has.
  template <typename Response>
  void Tell(Response& response) const {
    response.set_token(TokenText());
    if constexpr (requires { response.level(); }) response.set_level(ToProto(level()));
    if constexpr (requires { response.superseded(); }) {
      for (const gossip::Superseded& each : superseded())
        Describe(each, *response.add_superseded());
    }
  }
  // For a call that is about to end with `status`: adds what the client needs in spite of it.
  void AddTrailers(const absl::Status& status) const;

 private:
  const Grants& grants() const override { return call_.grants(); }
  absl::Time deadline() const override;
  bool is_gone() const override { return call_.is_gone(); }
  std::string connection() const override { return call_.context().peer(); }
  absl::Status Hold(size_t bytes) override {
    return ticket_ == nullptr ? absl::OkStatus() : ticket_->AddBytes(bytes);
  }
  // A client's kernel delivers what a cut link has held up, and the cancellation only behind it. So
  // a client that may go on without this call says when. UNAVAILABLE (CALL_LATE) after that.
  absl::Status CheckArrival() const;
  void Describe(const gossip::Superseded& superseded, v1::Superseded& message) const;

  const GrpcServedCall& call_;
  CallGate::Ticket* const ticket_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RPC_GRPC_CONSISTENCY_H_
