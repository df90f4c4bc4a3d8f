// HubDialer: decides which hub node an edge calls, and when. It takes the endpoints of --hub in
// turn, and the addresses of each name. A handshake costs kilobytes, so after a refusal it waits.
#ifndef SLIPSTREAM_NODE_EDGE_HUB_DIALER_H_
#define SLIPSTREAM_NODE_EDGE_HUB_DIALER_H_

#include <cstddef>
#include <deque>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/random.h"
#include "node/edge/edge_options.h"
#include "node/edge/hub_connection.h"
#include "node/sockets/name_lookup.h"

namespace slipstream::node {

// Not thread-safe; owned by the edge.
class HubDialer {
 public:
  // `options` must outlive the dialer.
  HubDialer(const EdgeOptions* options, base::Random rng);

  // Returns the present connection, or a new one if that is spent. Errors as HubCertificate::Open;
  // during a pause, the last refusal.
  absl::StatusOr<std::shared_ptr<HubConnection>> Connect();
  // Null if there is none. It gives up one that has failed, as gRPC would go on dialing it.
  const std::shared_ptr<HubConnection>& Present();
  void HangUp();

 private:
  struct Name {
    explicit Name(const std::string& endpoint) : lookup(endpoint) {}

    NameLookup lookup;
    size_t turn = 0;
  };

  HubRoute NextRoute();

  const EdgeOptions& options_;
  base::Random rng_;
  std::deque<Name> names_;  // One for each endpoint.
  size_t index_;
  std::shared_ptr<HubConnection> connection_;
  std::shared_ptr<const Credentials> credentials_;  // Of the last attempt.
  absl::Status refusal_;
  absl::Duration pause_;
  absl::Duration next_attempt_at_;  // By the steady clock.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_HUB_DIALER_H_
