// What AdminService tells of the epoch and of collection. Knows no gRPC.

#ifndef SLIPSTREAM_NODE_REPORT_EPOCH_STATUS_H_
#define SLIPSTREAM_NODE_REPORT_EPOCH_STATUS_H_

#include "gossip/contact.h"
#include "node/replica/epoch_view.h"
#include "node/replica/replica.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

// Without an epoch a peer has no role.
v1::MemberRole ToProto(gossip::MemberRole role, const EpochView& epoch);
v1::MemberPhase ToProto(MemberPhase phase);
v1::EpochStatus ToProto(const EpochView& epoch);

v1::CollectionStatus ReportCollection(Replica& replica, const EpochView& epoch,
                                      const storage::EngineStats& stats);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPORT_EPOCH_STATUS_H_
