// Request: a command on its way from a client to its reply.
#ifndef SLIPSTREAM_NODE_REDIS_REQUEST_H_
#define SLIPSTREAM_NODE_REDIS_REQUEST_H_

#include <string>

#include "absl/status/status.h"
#include "node/redis/commands/command.h"
#include "node/redis/turn.h"

namespace slipstream::node::redis {

// It must live until its command has ended.
struct Request {
  const Shared& shared() const { return turn.parts().shared; }
  const std::string& prefix() const { return shared().rules->databases().at(client.database); }

  // Adds the keys and the needs of a command to `plan`, if the client may run it.
  absl::Status AddToPlan(const CommandSpec& command, Words its_words, Plan& plan) const;
  absl::Status CheckKey(absl::string_view key, Access access) const;
  // Runs a command in `update`, and writes its result or its error in place of `its_reply`.
  void Attempt(const CommandSpec& command, Words its_words, Update& update, Reply& its_reply) const;
  // The same for one of several commands, which share `keys`. The caller writes their drafts.
  void Attempt(const CommandSpec& command, Words its_words, Keyspace& keys, Reply& its_reply) const;

  // Returns what does that with this request's own command.
  auto AsUpdate() {
    return [this](Update& update) { Attempt(spec, words, update, reply); };
  }

  AccessLog::Entry LogEntry() const;

  const CommandSpec& spec;
  Words words;
  Reply reply;
  ClientState& client;
  Turn& turn;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_REQUEST_H_
