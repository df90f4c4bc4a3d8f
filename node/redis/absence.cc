#include "node/redis/absence.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/types/optional.h"

namespace slipstream::node::redis {
namespace {

// No load balancer gives a node up much sooner.
constexpr absl::Duration kAbsenceMin = absl::Seconds(4);
// After a freeze its calls have timed out, so for a moment its peers seem to be gone.
constexpr absl::Duration kStandbyGrace = absl::Seconds(10);
// Some writes may never come, such as those that are dated in the future.
constexpr absl::Duration kReturnTimeMax = absl::Minutes(10);

}  // namespace

// The marks that the other members have when the node is back. Thread-safe.
class Absence::Missed : public std::enable_shared_from_this<Missed> {
 public:
  explicit Missed(absl::Duration since) : since_(since) {}

  // Asks the members, unless one has answered or a call is under way.
  void Ask(const Service& service, const ClusterView& cluster) ABSL_LOCKS_EXCLUDED(mutex_) {
    {
      absl::MutexLock lock(&mutex_);
      if (marks_.has_value() || call_count_ > 0) return;
      call_count_ = absl::c_count_if(cluster.members, CanTakeOver);
    }
    for (const MemberState& member : cluster.members) {
      if (!CanTakeOver(member)) continue;
      const auto take = [self = shared_from_this(),
                         can_be_had = member.held_back_record_count ==
                                      0](const absl::StatusOr<PeerResponse>& response) {
        absl::MutexLock lock(&self->mutex_);
        --self->call_count_;
        if (!response.ok()) return;
        if (!self->marks_.has_value()) self->marks_.emplace();
        if (can_be_had) self->marks_->Add(std::get<AskStandingResponse>(*response).heartbeat.heads);
      };
      service.host->CallPeer({.endpoint = member.endpoint,
                              .request = AskStandingRequest(),
                              .timeout = service.replica->options().call_timeout,
                              .scope = cluster.voters.scope},
                             take);
    }
  }

  bool IsOver(const gossip::Ledger& ledger, absl::Duration now) ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::MutexLock lock(&mutex_);
    return now - since_ > kReturnTimeMax || (marks_.has_value() && ledger.Covers(*marks_));
  }

 private:
  const absl::Duration since_;
  absl::Mutex mutex_;
  absl::optional<gossip::Token> marks_ ABSL_GUARDED_BY(mutex_);
  size_t call_count_ ABSL_GUARDED_BY(mutex_) = 0;
};

bool ReachesMember(const ClusterView& cluster) {
  return absl::c_any_of(cluster.members,
                        [](const MemberState& member) { return !member.self && member.reachable; });
}

bool OffersPort(const MemberState& member) {
  return !member.self && member.reachable && member.summary.has_value() &&
         member.summary->redis_rules_crc != 0 &&
         gossip::CanRelieve(member.conditions, gossip::Duty::kTakePinnedClients);
}

bool CanTakeOver(const MemberState& member) {
  return OffersPort(member) && member.phase == MemberPhase::kReady;
}

bool Absence::Look(const Service& service, absl::Duration now) {
  const std::shared_ptr<const ClusterView> cluster = service.replica->view();
  const bool has_standby = absl::c_any_of(cluster->members, CanTakeOver);
  absl::ReleasableMutexLock lock(&mutex_);
  const absl::Duration pause = std::max(now - std::exchange(looked_at_, now), absl::ZeroDuration());
  bool is_back = pause > kAbsenceMin;
  if (!is_back) without_standby_ += pause;
  if (has_standby) without_standby_ = absl::ZeroDuration();
  if (ReachesMember(*cluster) || !service.replica->has_peers()) {
    is_back = is_back || (!has_served_alone_ && now - alone_since_.value_or(now) > kAbsenceMin);
    alone_since_.reset();
    has_served_alone_ = false;
  } else {
    alone_since_ = alone_since_.value_or(now);
  }
  was_away_ = was_away_ || is_back;
  const bool is_last = without_standby_ > kStandbyGrace;
  if (is_back || is_last) missed_.reset();
  if (!was_away_ || is_last) return false;
  if (missed_ == nullptr) missed_ = std::make_shared<Missed>(now);
  if (missed_->IsOver(service.replica->store().ledger(), now)) {
    was_away_ = false;
    missed_.reset();
    return false;
  }
  const std::shared_ptr<Missed> missed = missed_;
  lock.Release();
  missed->Ask(service, *cluster);
  return true;
}

void Absence::NoteServing() {
  absl::MutexLock lock(&mutex_);
  has_served_alone_ = alone_since_.has_value();
}

}  // namespace slipstream::node::redis
