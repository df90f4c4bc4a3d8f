// Calls: the calls to peers that are under way. It gives each its id, checks that the answer is of
// the right kind, and hands it to the conversation that made the call.
//
// It has no transport: its owner takes the calls out and brings the replies.
#ifndef SLIPSTREAM_NODE_REPLICA_CALLS_H_
#define SLIPSTREAM_NODE_REPLICA_CALLS_H_

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/peer_table.h"
#include "node/replica/peer_messages.h"
#include "node/replica/replica_types.h"
#include "node/store/scope.h"
#include "storage/entry.h"

namespace slipstream::node {

// One moment on both clocks of a node.
struct Moment {
  absl::Time now;   // Never goes back.
  absl::Time wall;  // Versions and times of expiry are judged by this.
};

// Where a call goes, and when. The fields are those of PeerCall.
struct Route {
  std::string endpoint;
  storage::Lsn release_lsn = 0;
  absl::Duration timeout;
  absl::optional<Scope> scope = {};
  bool is_bulk = false;
};

// Returns the route to `member`. Its timeout is `work` plus an allowance for the network.
Route RouteTo(const gossip::Member& member, absl::Duration work, storage::Lsn release_lsn);

// How a call has ended. INVALID_ARGUMENT (MESSAGE_INVALID) if the answer was of another kind.
template <typename Response>
struct Reply {
  CallId call_id = 0;  // Later calls have greater ones.
  absl::StatusOr<Response> response;
  WireBytes bytes;
  Moment at;
};

class Conversation;

// Not thread-safe. It must outlive its conversations.
class Calls {
 public:
  // Appends the calls that were made since the last time to `outbox`.
  void MoveTo(Outbox& outbox);
  // Ignores the reply to a call whose conversation has ended. No id is given twice.
  void OnReply(Reply<PeerResponse> reply);

 private:
  friend class Conversation;
  using Handler = absl::AnyInvocable<void(Reply<PeerResponse>)>;
  struct OpenCall {
    Conversation* owner = nullptr;
    size_t kind = 0;
    Handler handler;
  };

  CallId last_call_id_ = 0;
  std::map<CallId, OpenCall> open_;
  std::vector<PeerCall> made_;
};

// Some calls that belong together. They end with this object, so a part that forgets a member never
// hears of that member's calls again. Not thread-safe.
class Conversation {
 public:
  explicit Conversation(Calls* calls) : calls_(*calls) {}
  ~Conversation();
  Conversation(const Conversation&) = delete;
  Conversation& operator=(const Conversation&) = delete;

  // Makes a call. `on_reply` is run with its Reply<ResponseTo<Request>>, never from within this
  // method; it may destroy the conversation.
  template <typename Request, typename OnReply>
  void Call(Route route, Request request, OnReply on_reply) {
    using Response = ResponseTo<Request>;
    Open(std::move(route), std::move(request),
         [on_reply = std::move(on_reply)](Reply<PeerResponse> any) mutable {
           using Result = absl::StatusOr<Response>;
           on_reply(Reply<Response>{
               .call_id = any.call_id,
               .response = any.response.ok() ? Result(std::get<Response>(*std::move(any.response)))
                                             : Result(any.response.status()),
               .bytes = any.bytes,
               .at = any.at});
         });
  }

  // The number of calls in flight.
  size_t call_count() const { return call_count_; }

 private:
  friend class Calls;

  void Open(Route route, PeerRequest request, Calls::Handler handler);

  Calls& calls_;
  size_t call_count_ = 0;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_CALLS_H_
