// The table of the commands, and what one works with. Start reading this folder here.
//
// A command is a function from a Call to its writes and its reply. It may be run several times, of
// which only the last counts.
#ifndef SLIPSTREAM_NODE_REDIS_COMMANDS_COMMAND_H_
#define SLIPSTREAM_NODE_REDIS_COMMANDS_COMMAND_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "node/redis/commands/keyspace.h"
#include "node/redis/commands/shared.h"
#include "node/redis/format/resp.h"
#include "node/redis/format/users.h"

namespace slipstream::node::redis {

// Whose commands these are. Clients choose theirs by it.
inline constexpr absl::string_view kRedisVersion = "7.0.15";

// What a connection has said about itself.
struct ClientState {
  int64_t id = 0;
  std::string host = {};
  Protocol protocol = Protocol::kResp2;
  int64_t database = 0;
  std::string name = {};
  std::string library_name = {};
  std::string library_version = {};
  absl::optional<User> user = {};  // None: it has yet to log in. Without a password, no digest.
  std::set<std::string> channels = {};  // What it has subscribed to.
  std::set<std::string> patterns = {};
  bool has_quit = false;
};

struct Call {
  // Returns whether the word at `index` is `name`, in whatever case.
  bool Is(size_t index, absl::string_view name) const {
    return index < words.size() && absl::EqualsIgnoreCase(words[index], name);
  }
  absl::string_view key() const { return words[1]; }

  Words words;
  Reply& reply;
  Keyspace& keys;
  ClientState& client;  // Only the routes kLogin and kClient change it.
  const Shared& shared;
  // A script calls this before it uses a key, which has its prefix. It may fail the update.
  std::function<void(const std::string&)> announce_key = {};
  std::function<void()> announce_listing = {};  // Likewise before it lists keys.
};

// How a command is run. The first three may stand in MULTI, and the first two in a script.
enum class Route : uint8_t {
  kUpdate,
  kEachKey,  // One update if that can be; else several, whose replies are joined.
  kScript,   // An update on a thread for scripts.
  kLogin,    // At once, even for a stranger.
  kClient,   // At once.
  // A conversation runs the following ones itself.
  kWalk,  // One that has a function may stand in a script.
  kMulti,
  kExec,
  kDiscard,
  kWatch,
};

// Which words are keys.
enum class KeyWords : uint8_t {
  kNone,
  kFirst,
  kSecond,
  kTwo,
  kAll,
  kPairs,
  kCountedByFirst,  // The first argument says how many follow.
  kCountedBySecond,
  kFirstAndCounted,  // The first argument, and those that the second counts.
};

struct CommandSpec {
  absl::string_view name;
  int arity;                         // The number of words. If it is negative, the least number.
  absl::Status (*run)(const Call&);  // After an error it has written nothing.
  Access access = Access::kRead;
  KeyWords key_words = KeyWords::kFirst;
  Route route = Route::kUpdate;
};

// The families, each in a file of its own.
absl::Span<const CommandSpec> ConnectionCommands();
absl::Span<const CommandSpec> ExpiryCommands();
absl::Span<const CommandSpec> HashCommands();
absl::Span<const CommandSpec> InfoCommands();
absl::Span<const CommandSpec> KeyCommands();
absl::Span<const CommandSpec> ListCommands();
absl::Span<const CommandSpec> ListingCommands();
absl::Span<const CommandSpec> ScriptCommands();
absl::Span<const CommandSpec> SentinelCommands();
absl::Span<const CommandSpec> ServerCommands();
absl::Span<const CommandSpec> SetAlgebraCommands();
absl::Span<const CommandSpec> SetCommands();
absl::Span<const CommandSpec> SortedRangeCommands();
absl::Span<const CommandSpec> SortedSetCommands();
absl::Span<const CommandSpec> StringCommands();
absl::Span<const CommandSpec> SubscriptionCommands();

// All of them, by their names in lower case.
const absl::flat_hash_map<absl::string_view, const CommandSpec*>& CommandTable();

// Refuses a command that is not there, or has a wrong number of words. `words` is not empty.
absl::StatusOr<const CommandSpec*> FindCommand(Words words);

// Returns the names of the keys among `words`.
absl::InlinedVector<absl::string_view, 2> KeyNamesOf(const CommandSpec& spec, Words words);

// Returns what the command does to the one of those keys at `index`.
Access AccessToKey(const CommandSpec& spec, size_t index);

absl::Status UnknownSubcommandError(const Call& call);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_COMMANDS_COMMAND_H_
