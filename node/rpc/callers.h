// Callers: who makes the calls, by the certificates of their connections.
#ifndef SLIPSTREAM_NODE_RPC_CALLERS_H_
#define SLIPSTREAM_NODE_RPC_CALLERS_H_

#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "grpcpp/server_context.h"
#include "node/rpc/local_callers.h"
#include "node/tls/identity.h"
#include "node/tls/transport_security.h"

namespace slipstream::node {

// A call from within the process says here for whom it is made, as ToUri writes it. In a call that
// came by a connection this entry means nothing.
inline constexpr char kOnBehalfMetadata[] = "slipstream-on-behalf";

// Thread-safe.
class Callers {
 public:
  // `security` must outlive this; null: nothing is encrypted, and everybody may do everything.
  explicit Callers(const TransportSecurity* security) : security_(security) {}

  // Only with a security. UNAUTHENTICATED (ACCESS_DENIED) if the certificate does not count any
  // more: connections outlive that.
  absl::StatusOr<Identity> Identify(const grpc::ServerContextBase& context) const;

  // Null: there is none.
  const TransportSecurity* security() const { return security_; }
  // Shared, as a gateway may end its last call after the server has gone.
  const std::shared_ptr<LocalCallers>& local() const { return local_; }

 private:
  const std::shared_ptr<LocalCallers> local_ = std::make_shared<LocalCallers>();
  const TransportSecurity* const security_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RPC_CALLERS_H_
