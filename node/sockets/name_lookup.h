// NameLookup: the addresses of a host name, found in the background. An edge is often cut off, and
// a look-up then takes many seconds.
#ifndef SLIPSTREAM_NODE_SOCKETS_NAME_LOOKUP_H_
#define SLIPSTREAM_NODE_SOCKETS_NAME_LOOKUP_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "node/sockets/endpoint.h"

namespace slipstream::node {

// Returns the addresses of HOST:PORT for a ChannelRoute, in an order that does not depend on the
// resolver; none if the name cannot be looked up. May wait for a name server.
std::vector<std::string> AddressesOf(const std::string& endpoint);

// Not thread-safe. No method waits.
class NameLookup {
 public:
  // `endpoint` is HOST:PORT.
  explicit NameLookup(const std::string& endpoint);
  ~NameLookup();
  NameLookup(const NameLookup&) = delete;
  NameLookup& operator=(const NameLookup&) = delete;

  // Returns what the last look-up has found, as gRPC names addresses, and begins another one if
  // that is old. Empty for a host that is an address.
  const std::vector<std::string>& Addresses();

 private:
  struct Request;

  void TakeResult();

  const Endpoint endpoint_;
  std::unique_ptr<Request> request_;  // Of the look-up under way.
  absl::Duration begun_at_ = -absl::InfiniteDuration();
  std::vector<std::string> addresses_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SOCKETS_NAME_LOOKUP_H_
