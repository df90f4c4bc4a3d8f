#include "node/report/epoch_status.h"

#include <cstdint>
#include <string>

#include "absl/strings/escaping.h"
#include "base/version.h"
#include "gossip/contact.h"
#include "node/replica/epoch_view.h"
#include "node/replica/replica.h"
#include "node/store/replica_store.h"

namespace slipstream::node {
namespace {

// What a deleted key takes beside the key itself: its entry in memory, and its record in the log.
constexpr uint64_t kWaitingKeyBytes = 160;

}  // namespace

v1::MemberRole ToProto(gossip::MemberRole role, const EpochView& epoch) {
  if (!IsSeated(role)) return v1::MEMBER_ROLE_OUTSIDE;
  if (epoch.number == 0) return v1::MEMBER_ROLE_UNSPECIFIED;
  if (role == gossip::MemberRole::kVoter) return v1::MEMBER_ROLE_VOTER;
  return role == gossip::MemberRole::kJoining ? v1::MEMBER_ROLE_JOINING : v1::MEMBER_ROLE_NON_VOTER;
}

v1::MemberPhase ToProto(MemberPhase phase) {
  switch (phase) {
    case MemberPhase::kReady:
      return v1::MEMBER_PHASE_READY;
    case MemberPhase::kTransferring:
      return v1::MEMBER_PHASE_TRANSFERRING;
    case MemberPhase::kRecovering:
      return v1::MEMBER_PHASE_RECOVERING;
    case MemberPhase::kStale:
      return v1::MEMBER_PHASE_STALE;
    case MemberPhase::kUnknown:
      break;
  }
  return v1::MEMBER_PHASE_UNSPECIFIED;
}

v1::EpochStatus ToProto(const EpochView& epoch) {
  v1::EpochStatus message;
  message.set_number(epoch.number);
  message.set_cluster_id(epoch.cluster_id);
  message.set_voter_count(epoch.voter_count);
  message.set_ready_voter_count(epoch.ready_voter_count);
  message.set_leader(absl::Utf8SafeCHexEscape(epoch.leader));
  message.set_role(ToProto(epoch.role, epoch));
  message.set_phase(ToProto(epoch.phase));
  for (const std::string& problem : epoch.problems)
    message.add_problems(absl::Utf8SafeCHexEscape(problem));
  for (const std::string& remark : epoch.remarks)
    message.add_remarks(absl::Utf8SafeCHexEscape(remark));
  return message;
}

v1::CollectionStatus ReportCollection(Replica& replica, const EpochView& epoch,
                                      const storage::EngineStats& stats) {
  ReplicaStore& store = replica.store();
  v1::CollectionStatus message;
  if (const base::Hlc floor = store.floors().floor().hlc; floor != 0) {
    message.set_floor_ms(absl::ToUnixMillis(base::TimeFromHlc(floor)));
  }
  message.set_waiting_key_count(stats.tombstone_count + store.engine().expired_count());
  message.set_waiting_bytes(message.waiting_key_count() * kWaitingKeyBytes);
  for (const FloorHolder& holder : epoch.holders) {
    v1::CollectionStatus::Holder& added = *message.add_holders();
    added.set_name(holder.name);
    if (holder.away.has_value()) added.set_away_ms(absl::ToInt64Milliseconds(*holder.away));
  }
  message.set_grace_ms(absl::ToInt64Milliseconds(replica.options().expired_grace));
  message.set_discarded_key_count(store.discarder().discarded_count());
  message.set_unconfirmed_file(absl::Utf8SafeCHexEscape(store.discarder().unconfirmed_file()));
  return message;
}

}  // namespace slipstream::node
