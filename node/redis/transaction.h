// Transaction: what a connection has watched, and what it has queued since MULTI.
#ifndef SLIPSTREAM_NODE_REDIS_TRANSACTION_H_
#define SLIPSTREAM_NODE_REDIS_TRANSACTION_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "node/redis/request.h"

namespace slipstream::node::redis {

// Not thread-safe; owned by a Conversation.
class Transaction {
 public:
  bool is_open() const { return is_open_; }
  // Whether a command of `spec` is to be queued, not run.
  bool Takes(const CommandSpec& spec) const;
  size_t memory_bytes() const { return bytes_ + watched_.size() * 2 * sizeof(Stamp); }

  // Whether it has a key that a standby does not serve.
  bool needs_active_node() const { return needs_active_node_; }
  void NoteNeedsActiveNode() { needs_active_node_ = true; }

  absl::Status Open();
  absl::Status Queue(const Request& request);
  // A command could not be queued, so EXEC must run none.
  void Spoil() { is_spoilt_ = is_open_; }
  // Likewise for a command that is known, which may be EXEC or WATCH.
  void NoteRefused(const CommandSpec& spec);
  // Returns whether the error of a command that was to be queued is left to EXEC. The command then
  // gets QUEUED, as from a Redis, and the client's count of the replies to come stays right.
  bool Defer(const absl::Status& error);
  // How many replies the client expects of EXEC; 0 if it has seen that the transaction will fail.
  size_t queued_count() const { return is_spoilt_ ? 0 : queued_.size() + deferred_count_; }
  void Clear() { *this = {}; }

  // In these two, `then` runs as that of Turn::Run. `plan` has the keys of the request.
  void Watch(Request& request, Plan plan, Then then);
  void Execute(Request& request, Then then);

 private:
  struct Queued {
    std::vector<absl::string_view> views() const { return {words.begin(), words.end()}; }

    const CommandSpec* spec;
    std::vector<std::string> words;
  };

  absl::Status CountBytes(Words words);
  absl::StatusOr<Plan> PlanFor(const Request& request) const;
  void Attempt(Request& request, Update& update) const;

  std::map<std::string, Stamp> watched_;  // By whole keys.
  std::vector<Queued> queued_;
  size_t bytes_ = 0;
  absl::Status deferred_error_;
  size_t deferred_count_ = 0;
  bool is_open_ = false;
  bool is_spoilt_ = false;
  bool has_failed_to_watch_ = false;
  bool needs_active_node_ = false;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_TRANSACTION_H_
