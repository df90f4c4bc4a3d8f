// One call through a back channel: what its caller sends, how it is served, and what its answer
// means. The two ends of the stream are back_channels.h and back_channel_keeper.h.
#ifndef SLIPSTREAM_NODE_PEER_BACK_CHANNEL_CALL_H_
#define SLIPSTREAM_NODE_PEER_BACK_CHANNEL_CALL_H_

#include <cstddef>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "node/messages/peer_messages.h"
#include "node/replica/replica.h"
#include "node/rpc/serving.h"
#include "node/threads/call_gate.h"
#include "slipstream/v1/peer.pb.h"

namespace slipstream::node {

// gRPC names the messages after who has opened the stream, which is the node that is called.
using BackCall = v1::BackChannelResponse;
using BackAnswer = v1::BackChannelRequest;

// Returns `call` as `self` makes it, still without an id.
BackCall ToBackCall(const PeerCall& call, const PeerCaller& self);

// Returns the response to a request of the alternative `kind`, the peer's error, or one as
// DecodeResponse.
absl::StatusOr<PeerResponse> FromBackAnswer(size_t kind, const BackAnswer& answer);

struct ServedBackCall {
  BackAnswer answer;
  CallGate::Ticket ticket;  // To be kept until the answer has left.
};

// Serves `call` as PeerService serves a caller whose role allows it, and runs `done` once, at once
// or on any thread, when the answer may leave. `source` is as in CallerPlace. UNIMPLEMENTED is the
// answer to a method that this version does not know.
void ServeBackCall(const Serving* serving, BackCall call, std::string source,
                   absl::AnyInvocable<void(ServedBackCall)> done);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PEER_BACK_CHANNEL_CALL_H_
