// EtcdCluster: three members of etcd on loopback, to be compared with.
#ifndef SLIPSTREAM_TESTS_BENCH_CLUSTER_ETCD_CLUSTER_H_
#define SLIPSTREAM_TESTS_BENCH_CLUSTER_ETCD_CLUSTER_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tests/bench/child_process.h"
#include "tests/bench/temporary_directory.h"

namespace slipstream::bench {

// Their settings are etcd's own: a put is answered when a majority has synced it. Not thread-safe.
class EtcdCluster {
 public:
  // Their data is in a new directory in `parent`. Kills them at the end.
  explicit EtcdCluster(const std::string& parent) : directory_(parent) {}
  ~EtcdCluster();

  // Starts the members, and returns the address of their leader: another would only pass puts on.
  absl::StatusOr<std::string> Start();

  // Where the members serve clients, once they are started.
  const std::vector<std::string>& addresses() const { return addresses_; }
  // Sends SIGKILL to the member with one of these.
  void Kill(const std::string& address);

 private:
  const TemporaryDirectory directory_;
  std::vector<std::unique_ptr<ChildProcess>> members_;  // Null if it was killed.
  std::vector<std::string> addresses_;
};

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_CLUSTER_ETCD_CLUSTER_H_
