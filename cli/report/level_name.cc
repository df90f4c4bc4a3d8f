#include "cli/report/level_name.h"

#include "node/marks/level.h"

namespace slipstream::cli {

std::string LevelName(v1::Level level) {
  node::Level known = node::Level::kOne;
  if (level == v1::LEVEL_QUORUM) known = node::Level::kQuorum;
  if (level == v1::LEVEL_ALL) known = node::Level::kAll;
  return std::string(node::LevelName(known));
}

}  // namespace slipstream::cli
