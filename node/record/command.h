// Command: a client's call that reads one key, and may write it, in one step. It owns its bytes, as
// at level SERIAL it travels to the leader.
#ifndef SLIPSTREAM_NODE_RECORD_COMMAND_H_
#define SLIPSTREAM_NODE_RECORD_COMMAND_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/marks/token.h"
#include "storage/io/caller.h"
#include "storage/precondition.h"

namespace slipstream::node {

// A storage::Precondition on the key of its command.
struct Condition {
  storage::Precondition::Kind kind = storage::Precondition::Kind::kAbsent;
  base::Version version = {};
  std::string value = {};
};

struct Command {
  enum class Kind : uint8_t { kGet, kPut, kDelete, kIncrement, kTouch, kCompare };

  // A command that cannot write is safe to run twice.
  bool may_write() const { return kind != Kind::kGet && kind != Kind::kCompare; }
  // Returns an upper bound on the command's size in a message.
  size_t MessageBytes() const;

  Kind kind = Kind::kGet;
  std::string key;
  std::string value = {};                   // The value to put.
  absl::optional<absl::Duration> ttl = {};  // For a put, a touch, or an increment that creates.
  int64_t by = 0;                           // The amount of an increment.
  bool must_exist = false;                  // Whether an increment refuses an absent key.
  std::vector<Condition> conditions = {};   // For a put, a delete or a compare.

  // For a put, beside `ttl` and before it.
  uint64_t expires_at_ms = 0;
  // Who waits for it on this node, and must outlive it; null: nobody can leave. It does not travel.
  const storage::Caller* caller = nullptr;

  // The remaining fields are for level SERIAL.
  gossip::Token token = {};
  absl::Duration timeout = {};
  uint32_t hop_count = 0;  // How often it has been forwarded.
};

// The key after a command.
struct CommandResult {
  bool found = false;
  std::string value = {};  // Set by a get or an increment.
  base::Version version = {};
  uint64_t expires_at_ms = 0;
  base::Version superseded_by = {};  // If not zero, the newer version that had beaten the write.
};

// Receives the outcome of a command; none if this node now leads, and must run the command itself.
using Forwarded = absl::AnyInvocable<void(absl::optional<absl::StatusOr<CommandResult>>)>;

// UNAVAILABLE (LEVEL_UNREACHABLE): the command has written nothing, and may be sent again.
absl::Status NotServed(absl::string_view why);
// DEADLINE_EXCEEDED (OUTCOME_UNKNOWN).
absl::Status OutcomeUnknown(absl::string_view why);

// A command reaches the leader over one other node at most.
inline constexpr uint32_t kHopsMax = 2;
// The limit on commands in one ForwardRequest.
inline constexpr size_t kForwardedCountMax = 256;

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RECORD_COMMAND_H_
