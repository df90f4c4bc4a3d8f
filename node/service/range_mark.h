// The range mark: eight bytes by which a token says which keys it was given for. A watch or a scan
// that went on from the token of other keys would leave some of its own out.
// Bytes: docs/internals/replication.md.
#ifndef SLIPSTREAM_NODE_SERVICE_RANGE_MARK_H_
#define SLIPSTREAM_NODE_SERVICE_RANGE_MARK_H_

#include <cstdint>

#include "base/version.h"
#include "gossip/marks/token.h"
#include "storage/key_list.h"

namespace slipstream::node {

// The reserved actor id under which a watch's token has its range mark. It names no write.
inline constexpr base::ActorId kRangeActor{~uint64_t{0} - 1};

gossip::Token WithoutRangeMark(gossip::Token token);

// Never 0, which stands for a token without a mark.
uint64_t RangeMarkOf(const storage::ListRange& range);

// Returns whether a token with `mark` is good for `range`: the mark is 0, or that of `range`, or
// that of a prefix which all keys of `range` have.
bool RangeMarkCovers(uint64_t mark, const storage::ListRange& range);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_RANGE_MARK_H_
