// The levels of the wire, as flags spell them.
#ifndef SLIPSTREAM_CLI_REPORT_LEVEL_NAME_H_
#define SLIPSTREAM_CLI_REPORT_LEVEL_NAME_H_

#include <string>

#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// Returns "quorum"; "one" for no level, as that is what a node without levels does.
std::string LevelName(v1::Level level);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REPORT_LEVEL_NAME_H_
