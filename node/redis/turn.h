// Turn: the commands of a pipeline whose replies leave together, after one wait for the disk and
// the write level.
#ifndef SLIPSTREAM_NODE_REDIS_TURN_H_
#define SLIPSTREAM_NODE_REDIS_TURN_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/calls/access_log.h"
#include "node/redis/commands/command.h"
#include "node/redis/key_queues.h"
#include "node/service/update_run.h"
#include "node/threads/call_gate.h"

namespace slipstream::node::redis {

// What the port gives its conversations. The parts must outlive them.
struct PortParts {
  // Returns what runs `then` on the port's thread, never at once.
  template <typename Function>
  auto OnPort(Function then) {
    return [this, then = std::move(then)](auto outcome) mutable -> void {
      post([then = std::move(then), outcome = std::move(outcome)]() mutable {
        then(std::move(outcome));
      });
    };
  }

  Shared shared;
  CallGate* gate = nullptr;
  AccessLog* access_log = nullptr;
  std::function<void(absl::AnyInvocable<void()>)> post;  // Thread-safe.
  std::function<void(Then)> run_on_script_thread;        // Thread-safe.
  std::function<void(Then)> run_on_write_thread;         // Thread-safe.
  KeyQueues queues = {};
  std::atomic<uint64_t> command_count = 0;
  std::atomic<uint64_t> error_count = 0;
};

// An update, in the terms of Redis.
struct Plan {
  absl::InlinedVector<std::string, 1> keys;  // With their prefixes. The client has the grants.
  Access access = Access::kRead;
  bool has_script = false;
  bool is_transaction = false;
};

// Not thread-safe; owned by a Conversation. Each `then` runs on the port's thread, never at once,
// and the turn must live until it has.
class Turn final : private Client {
 public:
  // It appends to `replies`.
  Turn(PortParts* parts, std::string* replies);

  // Why the node takes no commands now, if so. Errors as CallGate::Enter.
  const absl::Status& admission() const { return ticket_.status(); }
  // Counts a reply that is being built against the node's limit. Errors as Ticket::HoldBytes.
  absl::Status HoldReply(const Reply& reply);

  // Returns nothing if the update needs Run.
  absl::optional<absl::Status> TryAtOnce(const Plan& plan,
                                         absl::FunctionRef<void(Update&)> attempt);
  void Run(Plan plan, std::function<void(Update&)> attempt, Then then);

  // For other calls of node/service. Their results must be noted.
  Consistency& ConsistencyFor(Access access) {
    return access == Access::kRead ? reading_ : writing_;
  }
  Consistency& serial() { return serial_; }
  void Note(const UpdateResult& result);

  // What was appended since the last call is the reply to one command.
  void EndReply();
  bool is_full() const;
  // Whether a reply says that this node serves nobody.
  bool needs_other_node() const { return needs_other_node_; }

  // Whether the replies may leave without Await.
  bool is_settled() const {
    return lsn_ == 0 && !adopts_reads_ && writing_.last_written().hlc == 0;
  }
  // If the wait fails, the replies that depend on it are replaced by errors.
  void Await(absl::AnyInvocable<void()> then);

  // The same wait amid a long command. Its failure counts for the whole turn.
  void AwaitSoFar(Then then);
  // That wait if it is needed, or else at once. Each serial call comes behind it, so that a lock is
  // not released before the writes that it guards have reached their level.
  void WhenSettled(absl::AnyInvocable<void()> next);

  PortParts& parts() const { return parts_; }

 private:
  struct Ended {
    size_t end;  // Of its reply.
    UpdateResult result;
  };

  // Unlimited, as a key's grant also covers the further records of a session.
  const Grants& grants() const override { return grants_; }
  absl::Time deadline() const override { return absl::InfiniteFuture(); }
  bool is_gone() const override { return false; }
  // Each connection has its own text for replies.
  std::string connection() const override { return absl::StrCat(absl::Hex(&replies_)); }
  // The port counts the replies.
  absl::Status Hold(size_t) override { return absl::OkStatus(); }

  bool IsSerial(const Plan& plan) const;
  void Revoke(const absl::Status& why);

  PortParts& parts_;
  std::string& replies_;
  absl::StatusOr<CallGate::Ticket> ticket_;
  const absl::Time began_at_;
  const Grants grants_;
  Consistency reading_;
  Consistency writing_;
  Consistency serial_;
  storage::Lsn lsn_ = 0;
  bool needs_other_node_ = false;
  bool adopts_reads_ = false;
  absl::Status waited_;
  UpdateResult current_;  // Of the command that runs.
  absl::InlinedVector<Ended, 2> ended_;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_TURN_H_
