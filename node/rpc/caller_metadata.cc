#include "node/rpc/caller_metadata.h"

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "node/messages/peer_messages.h"
#include "node/sockets/endpoint.h"
#include "node/wire/wire_members.h"

namespace slipstream::node {
namespace {

constexpr char kClusterMetadata[] = "slipstream-cluster";
constexpr char kNodeMetadata[] = "slipstream-node";
constexpr char kScopeMetadata[] = "slipstream-scope";

}  // namespace

absl::string_view MetadataOf(const grpc::ServerContextBase& context, const char* key) {
  const auto& metadata = context.client_metadata();
  const auto found = metadata.find(key);
  if (found == metadata.end()) return "";
  return {found->second.data(), found->second.size()};
}

void AddCaller(const PeerCaller& caller, grpc::ClientContext& context) {
  context.AddMetadata(kNodeMetadata, absl::StrCat(absl::Hex(caller.node_id, absl::kZeroPad16)));
  if (!caller.cluster_name.empty()) context.AddMetadata(kClusterMetadata, caller.cluster_name);
  if (caller.scope.has_value()) context.AddMetadata(kScopeMetadata, ScopeToText(caller.scope));
}

absl::StatusOr<PeerCaller> CallerOf(const grpc::ServerContextBase& context) {
  PeerCaller caller{.cluster_name = std::string(MetadataOf(context, kClusterMetadata))};
  // Who does not say it well is one who does not say.
  if (!absl::SimpleHexAtoi(MetadataOf(context, kNodeMetadata), &caller.node_id)) caller.node_id = 0;
  SLIP_ASSIGN_OR_RETURN(caller.scope, ScopeFromText(MetadataOf(context, kScopeMetadata)));
  return caller;
}

std::string EndpointOf(const CallerPlace& place) {
  const absl::StatusOr<Endpoint> source = ParseEndpoint(absl::StrReplaceAll(
      place.source, {{"ipv4:", ""}, {"ipv6:", ""}, {"%5B", "["}, {"%5D", "]"}, {"%25", "%"}}));
  absl::StatusOr<Endpoint> said = ParseEndpoint(place.said);
  if (!said.ok()) return source.ok() ? source->host : "";
  if (source.ok() && (said->host == "0.0.0.0" || said->host == "::")) said->host = source->host;
  return ToString(*said);
}

}  // namespace slipstream::node
