// Turn: the commands of a pipeline whose replies leave together, after one wait for the disk and
// the write level.
#ifndef SLIPSTREAM_NODE_REDIS_TURN_H_
#define SLIPSTREAM_NODE_REDIS_TURN_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/redis/commands/command.h"
#include "node/redis/port_parts.h"
#include "node/redis/turn_memory.h"
#include "node/service/update_run.h"

namespace slipstream::node::redis {

// An update, in the terms of Redis.
struct Plan {
  absl::InlinedVector<std::string, 1> keys;  // With their prefixes. The client has the grants.
  Access access = Access::kRead;
  bool has_script = false;
  bool is_transaction = false;
  bool needs_disk = false;  // Whatever its keys are.
};

// Not thread-safe; owned by a Conversation. Each `then` runs on its loop, never at once,
// and the turn must live until it has.
class Turn final : private Client {
 public:
  // It appends to `replies`. All must outlive it.
  Turn(PortParts* parts, const PostToLoop* post, UpdateContext* context, std::string* replies,
       const std::function<bool()>* has_hung_up);
  ~Turn() override;

  absl::Duration age() const;
  // Its commands may have waited for `time` behind an earlier turn.
  void set_held_up(absl::Duration time) { held_up_ = time; }

  // Why the node takes no commands now, if so. Errors as Standing::Check and CallGate::Enter.
  const absl::Status& admission() const { return admission_; }
  // What becomes of commands that need the active node of a group.
  gossip::Door door() const { return pass_.door; }
  TurnMemory& memory() { return memory_; }

  // Returns nothing if the update needs Run.
  absl::optional<absl::Status> TryAtOnce(const Plan& plan,
                                         absl::FunctionRef<void(Update&)> attempt);
  void Run(Plan plan, std::function<void(Update&)> attempt, Then then);
  // The script of `update`, which Run is attempting, is about to use `key`.
  void AnnounceKey(const std::string& key, Update& update);
  // Likewise, it is about to list keys. No condition covers a list, so such scripts take turns.
  void AnnounceListing(Update& update);

  // For other calls of node/service. Their results must be noted.
  Consistency& ConsistencyFor(Access access) {
    return access == Access::kRead ? reading_ : writing_;
  }
  Consistency& serial() { return serial_; }
  void Note(const UpdateResult& result);
  // What was noted since the last reply.
  const UpdateResult& current_result() const { return current_; }

  // Ends the reply to one command, which is what was appended since the last call. If `status` is
  // an error, that takes its place, or the end of the connection if the node has just become a
  // standby. `queued_count` as in Conclude.
  void EndReply(absl::string_view command, const absl::Status& status, size_t queued_count = 0);
  // To be called last. If the node may no longer acknowledge its writes, errors take their place.
  void Acknowledge();
  bool is_full() const;
  // Whether a reply says that this node serves nobody, or no longer this client.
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

  void Post(absl::AnyInvocable<void()> task) const { post_(std::move(task)); }
  // Returns what runs `then` on the turn's loop, never at once.
  template <typename Function>
  auto OnLoop(Function then) const {
    return [&post = post_, then = std::move(then)](auto outcome) mutable -> void {
      post([then = std::move(then), outcome = std::move(outcome)]() mutable {
        then(std::move(outcome));
      });
    };
  }

  PortParts& parts() const { return parts_; }

 private:
  struct Ended {
    size_t end;  // Of its reply.
    size_t queued_count;
    UpdateResult result;
  };

  // The update that Run has begun.
  struct Running {
    Plan plan;
    std::function<void(Update&)> attempt;
    Then then;
    absl::Time deadline;
    bool is_serial = false;
    bool lists = false;
    std::vector<std::string> queued_keys = {};
    int attempt_count = 0;
    std::set<std::string> unplanned_keys = {};  // Those that its script has used beyond the plan.
  };

  // Unlimited, as a key's grant also covers the further records of a session.
  const Grants& grants() const override { return grants_; }
  absl::Time deadline() const override { return absl::InfiniteFuture(); }
  bool is_gone() const override;
  // Each connection has its own text for replies.
  std::string connection() const override { return absl::StrCat(absl::Hex(&replies_)); }
  // TurnMemory counts what is large.
  absl::Status Hold(size_t) override { return absl::OkStatus(); }

  void BeginUpdate();
  void AttemptUpdate(Update& update);
  void EndUpdate(const absl::StatusOr<UpdateResult>& result);
  bool IsSerial(const Plan& plan) const;
  bool HasJustLostItsReign(const absl::Status& error) const;
  void Revoke(const absl::Status& why);

  PortParts& parts_;
  const PostToLoop& post_;
  std::string& replies_;
  UpdateContext& context_;
  const std::function<bool()>& has_hung_up_;
  TurnMemory memory_;
  const absl::Time began_at_;
  absl::Duration held_up_;
  absl::Status admission_;
  const Group::Pass pass_;
  absl::optional<Running> running_;
  Spread spread_ = Spread::kNone;
  const Grants grants_;
  Consistency reading_;
  Consistency writing_;
  Consistency serial_;
  storage::Lsn lsn_ = 0;
  bool needs_other_node_ = false;
  bool has_fallen_silent_ = false;  // No further command gets a reply.
  bool adopts_reads_ = false;
  absl::Status waited_;
  UpdateResult current_;  // Of the command that runs.
  absl::InlinedVector<Ended, 2> ended_;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_TURN_H_
