// Builds the EpochView, in which a node describes its epoch and its members to operators.

#ifndef SLIPSTREAM_NODE_REPLICA_EPOCH_REPORT_H_
#define SLIPSTREAM_NODE_REPLICA_EPOCH_REPORT_H_

#include "absl/time/time.h"
#include "gossip/members/steward.h"
#include "gossip/peer_table.h"
#include "node/replica/cluster_view.h"
#include "node/replica/epoch_view.h"
#include "node/replica/protocol_state.h"
#include "node/replica/pusher.h"
#include "node/replica/replica_types.h"
#include "node/replica/seating.h"

namespace slipstream::node {

EpochView ReportEpoch(const ProtocolState& state, const Seating& seating,
                      const ContactKeeper& contacts, const gossip::Outlook& outlook,
                      absl::Time now);

// Fills in what `member_state` says of the place of `member` in the epoch.
void ReportSeat(const ProtocolState& state, const gossip::Member& member,
                MemberState& member_state);

// Completes the conditions of the members in `view`, and tells of them in its sentences. `wall` is
// the time of this node's clock.
void ReportTroubles(const ProtocolState& state, const Pusher& pusher, absl::Time wall,
                    ClusterView& view);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_EPOCH_REPORT_H_
