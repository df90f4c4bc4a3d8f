// Changes a few elements of a stored value, and copies the others as they lie. That is many times
// quicker than decoding and encoding it, which counts for a script that changes one key in a loop.
#ifndef SLIPSTREAM_NODE_REDIS_FORMAT_VALUE_EDITS_H_
#define SLIPSTREAM_NODE_REDIS_FORMAT_VALUE_EDITS_H_

#include <cstddef>
#include <string>

#include "absl/container/btree_map.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "node/redis/format/resp.h"
#include "node/redis/format/stored_value.h"

namespace slipstream::node::redis {

// Each function takes a value of its type, and returns DATA_LOSS if what it reads of that is
// malformed.

struct Edited {
  std::string value;
  size_t added_count = 0;  // A member that gets another score counts in both.
  size_t removed_count = 0;
};

// For a hash or a set. A field without a content is removed.
using FieldChanges = absl::btree_map<absl::string_view, absl::optional<absl::string_view>>;
absl::StatusOr<Edited> ChangeFields(absl::string_view value, const FieldChanges& changes);

// Removes the members that FindScores has found in `before`, and adds those of `after` that have a
// score. `before` names all of these.
absl::StatusOr<Edited> ChangeScores(absl::string_view value, const ScoresByMember& before,
                                    const ScoresByMember& after);

// Pushes `elements` one after the other.
enum class Side { kLeft, kRight };
absl::StatusOr<std::string> PushElements(absl::string_view value, Side side, Words elements);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_FORMAT_VALUE_EDITS_H_
