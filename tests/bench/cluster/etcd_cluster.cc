#include "tests/bench/cluster/etcd_cluster.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "grpcpp/grpcpp.h"
#include "tests/bench/cluster/await.h"
#include "tests/bench/etcd.grpc.pb.h"
#include "tests/bench/free_port.h"

namespace slipstream::bench {
namespace {

constexpr size_t kMemberCount = 3;

bool IsEtcdLeader(const std::string& address) {
  using Stub = etcdserverpb::Maintenance::Stub;
  Stub stub(grpc::CreateChannel(address, grpc::InsecureChannelCredentials()));
  const etcdserverpb::StatusResponse status = Ask(stub, &Stub::Status);
  return status.leader() != 0 && status.leader() == status.header().member_id();
}

}  // namespace

EtcdCluster::~EtcdCluster() {
  for (const std::unique_ptr<ChildProcess>& member : members_) {
    if (member != nullptr) member->Kill();
  }
}

void EtcdCluster::Kill(const std::string& address) {
  for (size_t i = 0; i < members_.size(); ++i) {
    if (addresses_[i] == address) std::exchange(members_[i], nullptr)->Kill();
  }
}

absl::StatusOr<std::string> EtcdCluster::Start() {
  // Those for clients, then those for peers.
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> addresses, FreeAddresses(2 * kMemberCount));
  std::vector<std::string> peers;
  for (size_t i = 0; i < kMemberCount; ++i) {
    peers.push_back(absl::StrCat("m", i, "=http://", addresses[kMemberCount + i]));
  }
  for (size_t i = 0; i < kMemberCount; ++i) {
    const std::string client = "http://" + addresses[i];
    const std::string peer = "http://" + addresses[kMemberCount + i];
    absl::StatusOr<std::unique_ptr<ChildProcess>> member = ChildProcess::Spawn(
        "etcd",
        {"etcd", absl::StrCat("--name=m", i),
         absl::StrCat("--data-dir=", directory_.path(), "/m", i), "--listen-client-urls=" + client,
         "--advertise-client-urls=" + client, "--listen-peer-urls=" + peer,
         "--initial-advertise-peer-urls=" + peer, "--initial-cluster=" + absl::StrJoin(peers, ","),
         "--logger=zap", "--log-outputs=stderr", "--log-level=error"});
    if (!member.ok())
      return absl::UnavailableError(
          absl::StrCat(member.status().message(), "; tools/setup.sh --all installs it"));
    members_.push_back(*std::move(member));
    addresses_.push_back(addresses[i]);
  }
  const auto end = addresses.begin() + kMemberCount;
  auto leader = end;
  SLIP_RETURN_IF_ERROR(Await("a leader of etcd", [&] {
    leader = std::find_if(addresses.begin(), end, IsEtcdLeader);
    return leader != end;
  }));
  return *leader;
}

}  // namespace slipstream::bench
