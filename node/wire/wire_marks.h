// The part of wire.h that is about marks: heartbeats, changes, versions. Errors as there.
#ifndef SLIPSTREAM_NODE_WIRE_WIRE_MARKS_H_
#define SLIPSTREAM_NODE_WIRE_WIRE_MARKS_H_

#include <cstddef>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/token.h"
#include "node/messages/peer_messages.h"
#include "slipstream/v1/peer.pb.h"

namespace slipstream::node {

// Members, and those that a node remembers from earlier lives.
inline constexpr size_t kSightingsMax = 1024;

v1::Standing ToProto(const gossip::Heartbeat& heartbeat);
absl::StatusOr<gossip::Heartbeat> FromProto(const v1::Standing& message);
absl::StatusOr<gossip::Token> TokenFromBytes(absl::string_view field, absl::string_view bytes);

v1::AskStandingRequest ToProto(const AskStandingRequest& request);
v1::ListChangesRequest ToProto(const ListChangesRequest& request);
v1::ReadVersionsRequest ToProto(const ReadVersionsRequest& request);
v1::AskStandingResponse ToProto(const AskStandingResponse& response);
v1::ListChangesResponse ToProto(const ListChangesResponse& response);
v1::ReadVersionsResponse ToProto(const ReadVersionsResponse& response);

absl::StatusOr<AskStandingRequest> FromProto(const v1::AskStandingRequest& message);
absl::StatusOr<ListChangesRequest> FromProto(const v1::ListChangesRequest& message);
absl::StatusOr<ReadVersionsRequest> FromProto(const v1::ReadVersionsRequest& message);
absl::StatusOr<AskStandingResponse> FromProto(const v1::AskStandingResponse& message);
absl::StatusOr<ListChangesResponse> FromProto(const v1::ListChangesResponse& message);
absl::StatusOr<ReadVersionsResponse> FromProto(const v1::ReadVersionsResponse& message);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_WIRE_WIRE_MARKS_H_
