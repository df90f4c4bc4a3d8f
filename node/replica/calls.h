// Calls: the calls to peers that are under way. It gives each its id, checks that the answer is of
// the right kind, and hands it to the conversation that made the call.
//
// It has no transport: its owner takes the calls out and brings the replies. A task for a worker
// counts as a call whose reply is empty.
#ifndef SLIPSTREAM_NODE_REPLICA_CALLS_H_
#define SLIPSTREAM_NODE_REPLICA_CALLS_H_

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/peer_table.h"
#include "node/messages/peer_messages.h"
#include "node/messages/reply.h"
#include "node/replica/replica_types.h"
#include "node/store/scope.h"
#include "storage/entry.h"

namespace slipstream::node {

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

class Conversation;

// Not thread-safe. It must outlive its conversations.
class Calls {
 public:
  // Appends the calls and tasks that were made since the last time to `outbox`.
  void MoveTo(Outbox& outbox);
  // Ignores the reply to a call whose conversation has ended. No id is given twice.
  void OnReply(Reply<PeerResponse> reply);
  // Later calls have greater ids.
  CallId last_call_id() const { return last_call_id_; }

 private:
  friend class Conversation;
  struct OpenCall {
    Conversation* owner = nullptr;
    size_t kind = 0;
    ReplyHandler handler;
  };

  CallId last_call_id_ = 0;
  std::map<CallId, OpenCall> open_;
  std::vector<PeerCall> made_;
  std::vector<Task> tasks_;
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
    CallAny(std::move(route), std::move(request), HandlerFor<Request>(std::move(on_reply)));
  }
  void CallAny(Route route, PeerRequest request, ReplyHandler handler);

  // Has a worker run `work`, and then runs `on_end(result, moment)` as it would the handler of a
  // reply. The conversation may end while `work` runs, so `work` must not refer to its owner. Work
  // that has not begun by then is dropped.
  template <typename Work, typename OnEnd>
  void Offload(Task::Lane lane, Work work, OnEnd on_end) {
    struct Shared {
      absl::optional<Work> work;
      absl::optional<std::invoke_result_t<Work&>> result = {};
    };
    const auto shared = std::make_shared<Shared>(Shared{std::move(work)});
    auto run = [weak = std::weak_ptr(shared)] {
      if (const std::shared_ptr<Shared> task = weak.lock()) {
        task->result.emplace((*task->work)());
        task->work.reset();
      }
    };
    AddTask(lane, std::move(run), [shared, on_end](const Reply<PeerResponse>& end) {
      on_end(*std::move(shared->result), end.at);
    });
  }

  // The number of calls and tasks under way.
  size_t call_count() const { return call_count_; }

 private:
  friend class Calls;

  CallId Open(size_t kind, ReplyHandler handler);
  void AddTask(Task::Lane lane, std::function<void()> run, ReplyHandler handler);

  Calls& calls_;
  size_t call_count_ = 0;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_CALLS_H_
