// The standings of Redis groups, as Protobuf and back. Errors as in wire_values.h.
#ifndef SLIPSTREAM_NODE_WIRE_WIRE_GROUPS_H_
#define SLIPSTREAM_NODE_WIRE_WIRE_GROUPS_H_

#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "gossip/groups/group_standing.h"
#include "slipstream/v1/peer.pb.h"

namespace slipstream::node {

using GroupMessages = google::protobuf::RepeatedPtrField<v1::GroupStanding>;

void AddGroups(absl::Span<const gossip::GroupStanding> standings, GroupMessages& messages);
absl::StatusOr<std::vector<gossip::GroupStanding>> ReadGroups(const GroupMessages& messages);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_WIRE_WIRE_GROUPS_H_
