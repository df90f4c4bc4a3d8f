#include "node/redis/standing.h"

#include <memory>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "gossip/members/phase.h"
#include "node/redis/commands/errors.h"

namespace slipstream::node::redis {
namespace {

constexpr absl::Duration kStandingLife = absl::Milliseconds(50);
constexpr absl::Duration kClockDistanceMax = absl::Minutes(1);

bool HasSameClock(const MemberState& member) {
  return !member.self && member.reachable &&
         absl::AbsDuration(member.clock_ahead.value_or(absl::ZeroDuration())) <= kClockDistanceMax;
}

bool MayHaveMore(const MemberState& member) {
  // A node that starts does not know the phases at first, and its admission begins a new epoch.
  const bool may_be_ready = member.phase == MemberPhase::kReady ||
                            member.phase == MemberPhase::kUnknown ||
                            member.phase == MemberPhase::kTransferring;
  // A member that has agreed with this node may be waiting for the same third one.
  return OffersPort(member) && may_be_ready && !member.last_agreed_at.has_value();
}

}  // namespace

absl::Status Standing::Check(const Service& service, absl::Time now) {
  if (service.replica->store().floors().is_stale()) return gossip::StaleError();
  if (absl::AbsDuration(now - absl::FromUnixMillis(passed_at_ms)) < kStandingLife)
    return absl::OkStatus();
  if (const absl::string_view why = WhyToYield(service, now); !why.empty())
    return Refusal(absl::StrCat("LOADING this node is not ready, as ", why));
  passed_at_ms = absl::ToUnixMillis(now);
  absence.NoteServing();
  return absl::OkStatus();
}

absl::string_view Standing::WhyToYield(const Service& service, absl::Time now) {
  Replica& replica = *service.replica;
  const bool is_behind = absence.Look(service, steady_now());
  if (!replica.has_peers()) return "";
  const std::shared_ptr<const ClusterView> cluster = replica.view();
  const bool is_arriving = !cluster->awaited.empty();
  // The verdict of the voters holds while too few of them are left to repeat it.
  has_wrong_clock = !replica.CheckClock(now).ok() ||
                    (has_wrong_clock && absl::c_none_of(cluster->members, HasSameClock));

  // In these two cases it cannot know whether it is the last one.
  if (check_certificate && !check_certificate(now).ok()) return "its certificate does not count";
  if (is_arriving && !ReachesMember(*cluster))
    return "it has just started, and looks for its peers";
  if (is_behind || (is_arriving && absl::c_any_of(cluster->members, MayHaveMore)))
    return "it is catching up";
  if (absl::c_none_of(cluster->members, CanTakeOver)) return "";
  if (!replica.engine().status().ok()) return "its storage has a fault";
  if (replica.stands_aside() || replica.store().disk().state() == gossip::DiskState::kFull)
    return "its disk is full or slow";
  return has_wrong_clock ? "its clock is wrong" : "";
}

}  // namespace slipstream::node::redis
