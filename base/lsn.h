// Lsn: a log sequence number. Storage counts with it, and peers tell each other theirs.
#ifndef SLIPSTREAM_BASE_LSN_H_
#define SLIPSTREAM_BASE_LSN_H_

#include <cstdint>

namespace slipstream::base {

// A position in a node's log: 1 for its first record, counting records. 0 is before all.
using Lsn = uint64_t;

}  // namespace slipstream::base

#endif  // SLIPSTREAM_BASE_LSN_H_
