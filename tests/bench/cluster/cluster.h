// Cluster: daemons on loopback that are each other's peers, and what can be seen of them from
// outside. But for the log and Options::flags, their settings are the defaults, --sync=always among
// them.
#ifndef SLIPSTREAM_TESTS_BENCH_CLUSTER_CLUSTER_H_
#define SLIPSTREAM_TESTS_BENCH_CLUSTER_CLUSTER_H_

#include <grpcpp/grpcpp.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "grpcpp/grpcpp.h"
#include "slipstream/v1/admin.grpc.pb.h"
#include "tests/bench/child_process.h"
#include "tests/bench/cluster/session_store.h"
#include "tests/bench/temporary_directory.h"

namespace slipstream::bench {

// One member. Not thread-safe; owned by Cluster.
class Daemon {
 public:
  struct Options {
    std::string program;
    std::string directory;
    std::string address;
    std::string admin_address;
    std::string peers;
    std::vector<std::string> flags;
    std::shared_ptr<grpc::ChannelCredentials> credentials;
    std::vector<std::string> environment;
    std::string redis_address;  // May be empty.
  };
  explicit Daemon(const Options& options) : options_(options) {}
  ~Daemon() { Kill(); }

  // Returns when it listens.
  absl::Status Start();
  // Sends SIGTERM and waits for the end.
  void Stop() { process_.reset(); }
  void Kill();
  // Stops it and removes its data.
  void Wipe();

  const std::string& address() const { return options_.address; }
  const std::string& redis_address() const { return options_.redis_address; }
  const std::string& directory() const { return options_.directory; }

  // For the rest it must have been started.
  pid_t pid() const { return process_->pid(); }
  // A connection that no load shares.
  const std::shared_ptr<grpc::Channel>& channel() const { return channel_; }
  absl::Duration ProcessorTime() const { return process_->ProcessorTime(); }
  uint64_t ResidentBytes() const;
  // Empty if it does not answer; the root also while its tree settles.
  v1::StatusResponse Status() const;
  std::string Root() const;
  // How many peers have answered its last exchange of roots.
  size_t ReachedCount() const;
  // Waits until it has the writes of `token`.
  absl::Status AwaitToken(const std::string& token) const;
  // Of the requests and answers of its calls to peers so far.
  absl::StatusOr<int64_t> PayloadBytes() const;

 private:
  const Options options_;
  std::unique_ptr<ChildProcess> process_;
  std::shared_ptr<grpc::Channel> channel_;
  std::unique_ptr<v1::AdminService::Stub> admin_;
};

// Not thread-safe.
class Cluster final : public SessionStore {
 public:
  struct Options {
    std::string program;
    std::string parent;  // Of a new directory for the data.
    size_t member_count = 3;
    std::vector<std::string> flags;  // Of every daemon, beside the usual ones.
    std::shared_ptr<grpc::ChannelCredentials> credentials = grpc::InsecureChannelCredentials();
    // If set, it has the --tls-dir of each member: n0, n1 and so on.
    std::string certificates = {};
    std::vector<std::string> environment = {};  // Further variables, each as NAME=VALUE.
    // If set, the first members have a Redis port with these rules.
    std::string redis_keys = {};
  };
  // Returns when they listen.
  static absl::StatusOr<std::unique_ptr<Cluster>> Launch(const Options& options);
  // Returns when they are at rest.
  static absl::StatusOr<std::unique_ptr<Cluster>> Start(const Options& options);

  Daemon& member(size_t index) { return *members_[index]; }
  const std::vector<std::unique_ptr<Daemon>>& members() const { return members_; }

  // Starts an empty daemon without peers. It is the last of members(), and the caller is to make
  // it one.
  absl::StatusOr<Daemon*> StartAnother();
  // Kills a daemon that is a member no more, and removes its data.
  void Discard(size_t index);

  // Waits until all have one root. Asks each for its own, which makes none of them call a peer.
  absl::Status AwaitEqual() const override;
  // Waits until, besides, all reach each other and vote.
  absl::Status AwaitRest() const;

  const std::string& redis_address() const override { return members_[0]->redis_address(); }
  absl::Status FailOver() override;
  absl::Duration ProcessorTime() const override;

  // Returns the bytes that TCP has carried, both ways, on the open connections between members.
  absl::StatusOr<int64_t> WireBytes() const;
  // The same for the connections that these processes have opened to members.
  absl::StatusOr<int64_t> WireBytesOf(const std::vector<pid_t>& callers) const;
  // Returns the bytes of the messages alone, since the members have started.
  absl::StatusOr<int64_t> PayloadBytes() const;

 private:
  explicit Cluster(const Options& options) : options_(options), directory_(options.parent) {}

  // `daemon` has the addresses and the peers.
  absl::Status StartDaemon(Daemon::Options daemon);

  const Options options_;
  const TemporaryDirectory directory_;
  std::vector<std::unique_ptr<Daemon>> members_;
  size_t started_count_ = 0;
};

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_CLUSTER_CLUSTER_H_
