#include "node/edge/edge_verdict.h"

#include <algorithm>
#include <cstdint>

#include "node/edge/edge_options.h"
#include "node/edge/mirror_status.h"

namespace slipstream::node {
namespace {

// A moment is of one hub node. Another may have a change so much earlier, or a clock that is
// behind.
constexpr absl::Duration kMomentMargin = absl::Seconds(2);
// How far a busy download may be behind when it checks in, and still agree.
constexpr absl::Duration kBusyLagMax = absl::Seconds(5);

struct Finding {
  v1::EdgeState state = v1::EDGE_STATE_AGREES;
  absl::Time agreed_at = absl::UnixEpoch();
};

absl::Duration IntervalOf(const v1::EdgeReport& report) {
  if (report.interval_ms() == 0) return kCheckInInterval;
  return std::min(absl::Milliseconds(report.interval_ms()), kHeartbeatMax);
}

bool HasRoot(const v1::MirrorStatus& mirror, const PrefixRoot& hub) {
  return hub.root.has_value() && hub.root->digest.view() == mirror.root();
}

Finding CheckDownload(const v1::MirrorStatus& mirror, const v1::EdgeReport& report,
                      FindRoot find_root, absl::Time now) {
  const bool is_busy = mirror.root().empty();
  const PrefixRoot hub =
      find_root(mirror.prefix(), is_busy ? RootNeed::kNone : RootNeed::kOfDownload);
  if (HasRoot(mirror, hub)) return {.agreed_at = now};
  // Nothing but expiry explains other roots if the edge has every write.
  const bool is_refuted = !is_busy && hub.root.has_value() && !hub.has_expiring;
  const absl::Time moment = std::min(
      now, absl::FromUnixMillis(static_cast<int64_t>(mirror.confirmed_at_ms())) - kMomentMargin);
  if (moment >= hub.quiet_since)
    return is_refuted ? Finding{v1::EDGE_STATE_BEHIND} : Finding{.agreed_at = now};
  const absl::Duration lag_max = kMomentMargin + kBusyLagMax + HurriedInterval(IntervalOf(report));
  if (is_busy && now - moment <= lag_max) return {.agreed_at = moment};
  return {is_busy || hub.root.has_value() ? v1::EDGE_STATE_BEHIND : v1::EDGE_STATE_UNCHECKED,
          moment};
}

// Only the edge knows what waits there, so its word holds for the time of its check-in. The hub can
// tell that it is wrong once the prefix has been quiet for so long that the last root must have
// come.
Finding CheckUpload(const v1::MirrorStatus& mirror, const v1::EdgeStatus& edge, FindRoot find_root,
                    absl::Time now) {
  if (!edge.agrees()) return {v1::EDGE_STATE_BEHIND};
  const uint64_t clock_ms = edge.report().clock_ms();
  const uint64_t waited_ms = mirror.waiting_key_count() == 0
                                 ? 0
                                 : clock_ms - std::min(clock_ms, mirror.waiting_since_ms());
  const absl::Time told_at = absl::FromUnixMillis(static_cast<int64_t>(edge.seen_at_ms()));
  const Finding by_word{.agreed_at =
                            std::min(now, told_at - absl::Milliseconds(waited_ms) - kMomentMargin)};
  if (mirror.root().empty() || now - find_root(mirror.prefix(), RootNeed::kNone).quiet_since <=
                                   SilenceMaxOf(edge.report())) {
    return by_word;
  }
  const PrefixRoot hub = find_root(mirror.prefix(), RootNeed::kOfUpload);
  const bool is_refuted = hub.root.has_value() && !hub.has_expiring && !HasRoot(mirror, hub);
  return is_refuted ? Finding{v1::EDGE_STATE_BEHIND} : by_word;
}

}  // namespace

void JudgeEdge(FindRoot find_root, absl::Time now, v1::EdgeStatus& edge) {
  v1::EdgeState state = !edge.connected()         ? v1::EDGE_STATE_AWAY
                        : !edge.problem().empty() ? v1::EDGE_STATE_HELD_UP
                        : !edge.agrees()          ? v1::EDGE_STATE_BEHIND
                        : !edge.has_report()      ? v1::EDGE_STATE_UNCHECKED
                                                  : v1::EDGE_STATE_AGREES;
  if (!edge.has_report()) return edge.set_state(state);
  for (v1::MirrorStatus& mirror : *edge.mutable_report()->mutable_mirrors()) {
    Finding found{.state = v1::EDGE_STATE_BEHIND};
    if (mirror.phase() == v1::MIRROR_PHASE_STOPPED) {
      found.state = v1::EDGE_STATE_STOPPED;
    } else if (edge.connected() && mirror.phase() == v1::MIRROR_PHASE_FOLLOWING &&
               mirror.problem().empty()) {
      found = mirror.uploads() ? CheckUpload(mirror, edge, find_root, now)
                               : CheckDownload(mirror, edge.report(), find_root, now);
    }
    mirror.set_agreed_at_ms(std::max<int64_t>(0, absl::ToUnixMillis(found.agreed_at)));
    state = std::min(state, found.state);
  }
  edge.set_state(state);
  if (edge.connected()) edge.set_agrees(state == v1::EDGE_STATE_AGREES);
}

absl::Duration SilenceMaxOf(const v1::EdgeReport& report) {
  return 2 * IntervalOf(report) + absl::Seconds(10);
}

}  // namespace slipstream::node
