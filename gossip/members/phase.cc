#include "gossip/members/phase.h"

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/error_reason.h"
#include "gossip/condition.h"
#include "gossip/marks/level.h"

namespace slipstream::gossip {
namespace {

bool IsAdmitted(const PhaseFacts& facts) {
  return facts.has_seat && (facts.is_sound || facts.is_life_admitted);
}

absl::Status NotAMember(absl::string_view why) {
  return base::WithReason(absl::UnavailableError(why), kReasonNotAMember);
}

}  // namespace

Phase PhaseOf(const PhaseFacts& facts) {
  if (facts.must_reopen) return Phase::kReopening;
  if (facts.is_removed) return Phase::kRemoved;
  if (facts.awaits_cluster) return Phase::kOutside;
  if (facts.epoch == 0) return facts.has_peers ? Phase::kFounding : Phase::kAlone;
  if (!facts.has_seat && !facts.may_inherit) return Phase::kOutside;
  if (!IsAdmitted(facts)) return Phase::kRecovering;
  if (facts.is_merging) return Phase::kMerging;
  if (facts.is_stale) return Phase::kStale;
  return facts.is_sound && facts.ready_in == facts.epoch ? Phase::kReady : Phase::kTransferring;
}

void DescribePhase(const PhaseFacts& facts, EpochProgress& progress) {
  const Phase phase = PhaseOf(facts);
  progress.is_ready = phase == Phase::kReady;
  progress.was_ready = facts.epoch != 0 && facts.is_sound && facts.ready_in + 1 >= facts.epoch;
  progress.was_member = facts.ready_in != 0 && !facts.awaits_cluster;
  progress.is_recovering = facts.epoch != 0 && !IsAdmitted(facts);
  progress.is_stale = facts.is_stale;
  progress.is_applying = facts.wants_to_join && (!HasLeft(phase) || facts.asks_back) &&
                         (!facts.has_seat || facts.awaits_cluster || facts.is_stranded);
  progress.brings_keys = facts.has_run_alone || facts.is_stranded;
  progress.disk = facts.disk;
}

absl::Status RefusalOf(const PhaseFacts& facts, absl::string_view endpoint) {
  const Phase phase = PhaseOf(facts);
  const auto add = [endpoint] {
    return absl::StrCat("run `slipctl member add ", endpoint, "` on a member");
  };
  if (phase == Phase::kReopening)
    return NotAMember("this node is opening its data directory again; try again in a moment");
  if (phase == Phase::kRemoved)
    return NotAMember("this node was removed from its cluster; switch it off, or " + add());
  if (phase == Phase::kOutside) {
    if (facts.has_lost_epoch && !facts.wants_to_join) {
      return NotAMember(
          "this node has started over, or has lost its file `members`; wait until a member calls "
          "it, or start it with --join");
    }
    return NotAMember(
        "this node is not a member of the cluster; " +
        (facts.wants_to_join
             ? "it has asked to join; if that lasts, `slipctl status` on a member says why"
             : add()));
  }
  if (facts.is_stale) return StaleError();
  if (facts.epoch == 0 || facts.knows_unsafe_bound) return absl::OkStatus();
  return base::WithReason(
      absl::UnavailableError(
          "this node has yet to be admitted, which takes a majority of the voters"),
      kReasonLevelUnreachable);
}

absl::Status StaleError() { return RefusalFor({Condition::Kind::kStale}); }

}  // namespace slipstream::gossip
