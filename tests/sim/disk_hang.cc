#include "tests/sim/disk_hang.h"

namespace slipstream::sim {

std::vector<DiskHang::Action> DiskHang::End() {
  is_on_ = blocks_protocol_ = false;
  sync_.reset();
  return std::exchange(held_, {});
}

}  // namespace slipstream::sim
