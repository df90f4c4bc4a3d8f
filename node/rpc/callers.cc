#include "node/rpc/callers.h"

#include <memory>
#include <vector>

#include "absl/strings/string_view.h"
#include "grpc/grpc_security_constants.h"
#include "grpcpp/security/auth_context.h"
#include "node/rpc/caller_metadata.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

// Returns "" if there is none. Lives as long as `connection`.
absl::string_view PropertyOf(const grpc::AuthContext& connection, const char* name) {
  const std::vector<grpc::string_ref> values = connection.FindPropertyValues(name);
  if (values.empty()) return "";
  return {values.front().data(), values.front().size()};
}

}  // namespace

absl::StatusOr<Identity> Callers::Identify(const grpc::ServerContextBase& context) const {
  const std::shared_ptr<const grpc::AuthContext> connection = context.auth_context();
  // Each connection has properties, whatever its client showed: the kind of its security, at least.
  const bool is_local = connection->begin() == connection->end();
  if (is_local) return ParseIdentity(MetadataOf(context, kOnBehalfMetadata));
  // Only the Unix socket takes connections without TLS, and its file has admitted the caller.
  if (PropertyOf(*connection, GRPC_TRANSPORT_SECURITY_TYPE_PROPERTY_NAME) == "insecure") {
    return Identity{.cluster = security_->credentials()->identity().cluster,
                    .role = Role::kAdmin,
                    .name = "unix-socket"};
  }
  return security_->IdentifyClient(PropertyOf(*connection, GRPC_X509_PEM_CERT_PROPERTY_NAME),
                                   PropertyOf(*connection, GRPC_X509_PEM_CERT_CHAIN_PROPERTY_NAME),
                                   WallNow());
}

}  // namespace slipstream::node
