#include "cli/report/level_name.h"

#include "gossip/marks/level.h"

namespace slipstream::cli {

std::string LevelName(v1::Level level) {
  gossip::Level known = gossip::Level::kOne;
  if (level == v1::LEVEL_QUORUM) known = gossip::Level::kQuorum;
  if (level == v1::LEVEL_ALL) known = gossip::Level::kAll;
  if (level == v1::LEVEL_SERIAL) known = gossip::Level::kSerial;
  return std::string(gossip::LevelName(known));
}

}  // namespace slipstream::cli
