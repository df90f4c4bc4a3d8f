// What the commands for hashes, sets, lists and sorted sets have in common.
#ifndef SLIPSTREAM_NODE_REDIS_COMMANDS_COLLECTIONS_H_
#define SLIPSTREAM_NODE_REDIS_COMMANDS_COLLECTIONS_H_

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "node/redis/commands/command.h"
#include "node/redis/format/value_edits.h"

namespace slipstream::node::redis {

// The elements from `begin` up to, and without, `end`.
struct Slice {
  size_t size() const { return end - begin; }

  size_t begin = 0;
  size_t end = 0;
};

// `first` and `last` are both included. A negative one counts from the back.
Slice SliceOf(int64_t first, int64_t last, size_t size);

enum class Scores { kLeftOut, kShown };
void ReplyWithMembers(absl::Span<const Scored> members, Scores scores, Reply& reply);
void ReplyWithSet(const Collection& set, Reply& reply);

// Commands that differ only in their type.
absl::Status ReplyWithCount(const Call& call, Type type);
absl::Status HasField(const Call& call, Type type);
absl::Status DeleteFields(const Call& call, Type type);
absl::Status ScanElements(const Call& call, Type type);

// Makes one of them fit a CommandSpec.
template <absl::Status (*kRun)(const Call&, Type), Type kType>
absl::Status For(const Call& call) {
  return kRun(call, kType);
}

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_COMMANDS_COLLECTIONS_H_
