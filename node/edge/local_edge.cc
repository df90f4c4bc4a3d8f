#include "node/edge/local_edge.h"

#include "node/mirror/local_side.h"

namespace slipstream::node {

LocalEdge::LocalEdge(const EdgeOptions& options, const Service& service, uint64_t seed)
    : service_{.replica = service.replica, .host = service.host}, edge_(options, MakeParts(seed)) {}

void LocalEdge::Stop() {
  edge_.Stop();
  loop_->Stop();
  released_.WaitForNotification();
}

Edge::Parts LocalEdge::MakeParts(uint64_t seed) {
  const std::shared_ptr<const Service> shared(&service_, [this](auto) { released_.Notify(); });
  return {.name = service_.replica->options().name,
          .loop = loop_,
          .open_side = [this, shared] { return std::make_unique<LocalSide>(shared, loop_); },
          .seed = seed};
}

}  // namespace slipstream::node
