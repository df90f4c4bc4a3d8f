#include "node/edge/local_edge.h"

#include <utility>

#include "node/mirror/local_side.h"
#include "node/threads/disk_space.h"

namespace slipstream::node {

LocalEdge::LocalEdge(const EdgeOptions& options, const Service& service, Gaps* gaps,
                     const HostReports* hosts, std::string data_directory, uint64_t seed,
                     const TransportSecurity* security)
    : service_{.replica = service.replica, .host = service.host},
      data_directory_(std::move(data_directory)),
      security_(security),
      edge_(options, MakeParts(gaps, hosts, seed)) {}

void LocalEdge::Stop() {
  constexpr absl::Duration kLeaveWaitMax = absl::Seconds(1);
  edge_.Leave(kLeaveWaitMax);
  edge_.Stop();
  loop_->Stop();
  released_.WaitForNotification();
}

Edge::Parts LocalEdge::MakeParts(Gaps* gaps, const HostReports* hosts, uint64_t seed) {
  const std::shared_ptr<const Service> shared(&service_, [this](auto) { released_.Notify(); });
  return {
      .name = service_.replica->options().name,
      .loop = loop_,
      .open_side =
          [this, shared] { return std::make_unique<LocalSide>(shared, loop_, Behind::kAllowed); },
      .seed = seed,
      .gaps = gaps,
      .describe = std::bind_front(&LocalEdge::Describe, this),
      .list_hosts = std::bind_front(&HostReports::Own, hosts)};
}

void LocalEdge::Describe(v1::EdgeReport& report) const {
  ReplicaStore& store = service_.replica->store();
  report.set_node_id(store.engine().node_id());
  report.set_actor(static_cast<uint64_t>(store.engine().actor()));
  report.set_disk_is_nearly_full(store.disk().troubles().is_disk_nearly_full ||
                                 store.disk().state() == gossip::DiskState::kFull);
  report.set_damaged_key_count(store.quarantine().last()->keys.size());
  if (const absl::optional<DiskSpace> space = FindDiskSpace(*service_.replica, data_directory_))
    report.set_disk_free_bytes(space->free_bytes);
  if (security_ == nullptr) return;
  report.set_node_certificate_expires_at_ms(
      absl::ToUnixMillis(security_->credentials()->first_to_end().expires_at()));
}

}  // namespace slipstream::node
