// Conversation: all that happens between the bytes which a Redis client sends and those it gets. It
// knows no socket and no thread. How it works: docs/internals/redis.md.
#ifndef SLIPSTREAM_NODE_REDIS_CONVERSATION_H_
#define SLIPSTREAM_NODE_REDIS_CONVERSATION_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/redis/commands/rights.h"
#include "node/redis/commands/subscriptions.h"
#include "node/redis/format/request_reader.h"
#include "node/redis/group/sentinel_events.h"
#include "node/redis/plain_calls.h"
#include "node/redis/request.h"
#include "node/redis/row.h"
#include "node/redis/transaction.h"
#include "node/redis/walk.h"

namespace slipstream::node::redis {

// Not thread-safe; owned by a Connection. While it is busy, it must be neither used nor destroyed.
class Conversation {
 public:
  // `has_hung_up` says on any thread whether the client has closed its sending half, at least.
  // `on_turn_end` runs on the loop of `post` when it is no longer busy.
  Conversation(PortParts* parts, const PostToLoop* post, ClientState client, Identify identify,
               std::function<bool()> has_hung_up, std::function<void()> on_turn_end);

  // Only while it needs input.
  void Append(absl::string_view bytes);
  bool needs_input() const { return needs_input_; }

  // Runs the next commands. Afterwards it may be busy. The replies must have been taken.
  void RunTurn();
  bool is_busy() const { return turn_ != nullptr; }
  // To be taken after each turn.
  std::string& replies() { return replies_; }

  // Whether the connection is to be closed behind the replies.
  bool is_over() const { return client_.has_quit; }
  // Returns whether the last turn has stopped at a command that is to wait until the group has
  // settled. The next call returns false.
  bool TakeHeld() { return std::exchange(is_held_, false); }
  // Whether the client has used the node as the active one, and is no subscriber.
  bool needs_active_node() const { return needs_active_node_ && !HasSubscribed(client_); }
  // As the function of that name, for this client.
  std::string MessagesOf(const SentinelEvent& event) const {
    return redis::MessagesOf(event, client_);
  }
  // Looks again who the client is, and returns whether it is known.
  bool Authenticate();
  size_t memory_bytes() const {
    return reader_.memory_bytes() + words_.capacity() * sizeof(absl::string_view) +
           transaction_.memory_bytes();
  }

 private:
  // Returns the request that comes `ahead` behind the next one; nothing if that is not whole.
  absl::optional<Words> Peek(size_t ahead);
  Words RequestAt(size_t index) const;
  void ReadAhead();
  // Runs commands until one must wait, or the turn ends.
  void Continue();
  void Resume();
  void EndTurn();

  // These return whether the commands have ended. If not, Resume follows.
  bool RunGroup();
  bool RunCommand();
  // Returns how many commands, from the next one on, make a row.
  size_t CountRow();
  // `request` is the first of them. Returns nothing, and does nothing, if they are to run alone.
  absl::optional<bool> RunRow(const Request& request, size_t count);
  void EndRow(const absl::Status& outcome);

  // Returns the records of the sessions that the running command and the next ones name.
  std::vector<std::string> LaterSessionKeys();
  // Answers a command that cannot be queued, and returns the error that the client is to see now.
  absl::Status RefuseToQueue(absl::string_view command, const absl::Status& error);
  // Answers a balancer's check at once, and returns whether `words` are one.
  bool AnswerCheck(Words words);
  absl::Status Admit(const Request& request, Plan& plan);
  // Returns nothing if the command goes on.
  absl::optional<absl::Status> Dispatch(Request& request);
  absl::optional<absl::Status> DispatchUpdate(Request& request, Plan plan);
  absl::Status RunOnClient(Request& request);
  Then Later();
  void EndCommand(const absl::Status& status);

  PortParts& parts_;
  const PostToLoop& post_;
  const Identify identify_;
  const std::function<bool()> has_hung_up_;
  const std::function<void()> on_turn_end_;
  ClientState client_;
  absl::Status why_stranger_;
  absl::Time authenticated_at_;
  Transaction transaction_;
  ScanPlace scan_place_;
  bool is_held_ = false;
  bool needs_active_node_ = false;

  RequestReader reader_;
  absl::Status read_error_;
  std::vector<absl::string_view> words_;  // Of the requests that were read.
  std::vector<size_t> word_ends_;
  size_t next_index_ = 0;  // In `word_ends_`.
  bool needs_input_ = true;

  const bool may_have_sessions_;
  UpdateContext context_;
  std::string replies_;
  std::unique_ptr<Turn> turn_;
  // The last turn that took so long that the client may have given up, and when it ended.
  absl::Duration held_up_;
  absl::Time held_up_at_ = absl::InfinitePast();
  absl::optional<PlainGroup> group_;
  absl::optional<Row> row_;
  size_t lone_count_ = 0;  // So many of the next commands were in a row that has failed.
  absl::optional<Request> request_;
  size_t asked_count_ = 0;   // Of the keys of that request, from the front, that were asked about.
  size_t queued_count_ = 0;  // Of that request, if it is an EXEC.
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_CONVERSATION_H_
