#include "node/mirror/mirror_state.h"

#include <algorithm>
#include <utility>

#include "node/mirror/state/run_state.h"

namespace slipstream::node {

void MirrorState::Take(const RunEvent& event) {
  run = Next(run, event);
  Cover(Next(coverage, event));
}

uint64_t MirrorState::agreed_at_ms() const {
  if (!hub_time.has_value()) return progress.agreed_at_ms();
  return std::min<uint64_t>(progress.agreed_at_ms(), absl::ToUnixMillis(*hub_time));
}

void MirrorState::Cover(Coverage next) {
  if (next.kind == coverage.kind && next.skipped == coverage.skipped) return;
  coverage = std::move(next);
  if (auto gaps = GapsOf(coverage, options.mirrored.range()))
    host.SetGaps(options.mirrored, *std::move(gaps), gap_cause());
}

}  // namespace slipstream::node
