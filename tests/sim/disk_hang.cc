#include "tests/sim/disk_hang.h"

namespace slipstream::sim {

DiskHang::Action DiskHang::Refusable(Action answer, Action refusal) {
  refusals_[++last_answer_id_] = std::move(refusal);
  return [this, id = last_answer_id_, answer = std::move(answer)] {
    if (refusals_.erase(id) != 0) answer();
  };
}

void DiskHang::RefuseAnswers() {
  for (const auto& [id, refusal] : std::exchange(refusals_, {})) refusal();
}

std::vector<DiskHang::Action> DiskHang::End() {
  is_on_ = blocks_protocol_ = false;
  sync_.reset();
  return std::exchange(held_, {});
}

void DiskHang::Forget() {
  End();
  refusals_.clear();
}

}  // namespace slipstream::sim
