// Connector: makes channels to nodes, with the certificates that a directory has at that moment.
// Which endpoint to ask, and what, is for client.h.
#ifndef SLIPSTREAM_CLI_CLIENT_CONNECTOR_H_
#define SLIPSTREAM_CLI_CLIENT_CONNECTOR_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace grpc {
class Channel;
class ChannelCredentials;
}  // namespace grpc

namespace slipstream::node {
class TransportSecurity;
}  // namespace slipstream::node

namespace slipstream::cli {

// Not thread-safe.
class Connector {
 public:
  struct Pace {
    absl::Duration timeout;  // For each endpoint.
    absl::Duration share;    // After so long, the next one is tried beside it.
  };
  struct Reached {
    std::shared_ptr<grpc::Channel> channel;  // Ready; null if all endpoints have failed.
    std::string endpoint;
    std::map<std::string, std::string> causes;  // By the endpoints that have failed.
  };

  // Without `tls_directory` nothing is encrypted. Errors as node::TransportSecurity::Open.
  static absl::StatusOr<std::unique_ptr<Connector>> Open(const std::string& tls_directory);
  ~Connector();

  // Returns a channel that is ready, or UNAVAILABLE with the cause alone, in words. A name is
  // looked up anew each time.
  absl::StatusOr<std::shared_ptr<grpc::Channel>> Connect(const std::string& endpoint,
                                                         absl::Duration timeout);

  // Connects to one of `endpoints`. A further endpoint takes no time from a slow one.
  Reached ConnectToFirst(const std::vector<std::string>& endpoints, const Pace& pace);

  // Makes the next connection to `endpoint` begin with another of its addresses, if it is a name
  // that has several. A node that refuses may stay in the name, and would be the first each time.
  void Rotate(const std::string& endpoint) { ++turns_[endpoint]; }

  // Takes up new files of the directory, for later channels. Errors as Open; then the old ones
  // stay.
  absl::Status Refresh();
  // Whether the certificate is limited to prefixes.
  bool is_limited() const;

  // Rises whenever files are taken up.
  uint64_t generation() const { return generation_; }

 private:
  Connector();

  // Makes later channels show what `security_` has now.
  void UseFiles();
  // Returns what is behind a connection that was closed at once.
  std::string WhyClosed(const std::string& endpoint, absl::Duration timeout) const;

  std::unique_ptr<node::TransportSecurity> security_;  // Null where nothing is encrypted.
  std::shared_ptr<grpc::ChannelCredentials> credentials_;
  uint64_t generation_ = 0;
  std::map<std::string, size_t> turns_;  // How often each endpoint was rotated.
  // Whether a node has shown its certificate since the last attempt began. Set by gRPC's threads.
  const std::shared_ptr<std::atomic<bool>> has_met_ = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLIENT_CONNECTOR_H_
