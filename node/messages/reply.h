// Reply: the end of a call to a peer, as the caller sees it.
#ifndef SLIPSTREAM_NODE_MESSAGES_REPLY_H_
#define SLIPSTREAM_NODE_MESSAGES_REPLY_H_

#include <cstdint>
#include <utility>
#include <variant>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "node/messages/peer_messages.h"

namespace slipstream::node {

using CallId = uint64_t;

// One moment on both clocks of a node.
struct Moment {
  absl::Time now;   // Never goes back.
  absl::Time wall;  // Versions and times of expiry are judged by this.
};

// How a call has ended. INVALID_ARGUMENT (MESSAGE_INVALID) if the answer was of another kind.
template <typename Response>
struct Reply {
  CallId call_id = 0;  // Later calls have greater ones.
  absl::StatusOr<Response> response;
  WireBytes bytes;
  Moment at;
};

using ReplyHandler = absl::AnyInvocable<void(Reply<PeerResponse>)>;

// Returns a handler that runs `on_reply` with a Reply<ResponseTo<Request>>.
template <typename Request, typename OnReply>
ReplyHandler HandlerFor(OnReply on_reply) {
  using Response = ResponseTo<Request>;
  return [on_reply = std::move(on_reply)](Reply<PeerResponse> any) mutable {
    using Result = absl::StatusOr<Response>;
    on_reply(Reply<Response>{.call_id = any.call_id,
                             .response = any.response.ok()
                                             ? Result(std::get<Response>(*std::move(any.response)))
                                             : Result(any.response.status()),
                             .bytes = any.bytes,
                             .at = any.at});
  };
}

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MESSAGES_REPLY_H_
