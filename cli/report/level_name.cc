#include "cli/report/level_name.h"

#include "gossip/marks/level.h"

namespace slipstream::cli {

std::string LevelName(v1::Level level) {
  gossip::Level known = gossip::Level::kOne;
  if (level == v1::LEVEL_QUORUM) known = gossip::Level::kQuorum;
  if (level == v1::LEVEL_ALL) known = gossip::Level::kAll;
  return std::string(gossip::LevelName(known));
}

}  // namespace slipstream::cli
