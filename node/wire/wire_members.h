// The part of wire.h that is about epochs and the floor. Errors as there.

#ifndef SLIPSTREAM_NODE_WIRE_WIRE_MEMBERS_H_
#define SLIPSTREAM_NODE_WIRE_WIRE_MEMBERS_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "gossip/marks/heartbeat.h"
#include "node/messages/peer_messages.h"
#include "node/store/scope.h"
#include "slipstream/v1/peer.pb.h"

namespace slipstream::node {

v1::Membership ToProto(const gossip::EpochProgress& progress);
absl::StatusOr<gossip::EpochProgress> FromProto(const v1::Membership& message);

v1::ChooseEpochRequest ToProto(const ChooseEpochRequest& request);
v1::ChooseEpochResponse ToProto(const ChooseEpochResponse& response);
absl::StatusOr<ChooseEpochRequest> FromProto(const v1::ChooseEpochRequest& message);
absl::StatusOr<ChooseEpochResponse> FromProto(const v1::ChooseEpochResponse& message);

// As the metadata entry "slipstream-scope" has it; empty for none.
std::string ScopeToText(const absl::optional<Scope>& scope);
absl::StatusOr<absl::optional<Scope>> ScopeFromText(absl::string_view text);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_WIRE_WIRE_MEMBERS_H_
