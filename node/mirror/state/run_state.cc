#include "node/mirror/state/run_state.h"

#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/optional.h"

namespace slipstream::node {

RunState Next(const RunState& state, const RunEvent& event) {
  if (const auto* const ended = std::get_if<RunEnded>(&event)) {
    // A stop is no matter of the connection, and the operator must go on seeing it.
    return std::holds_alternative<Stopped>(state) ? state : Connecting{ended->status};
  }
  if (const auto* const stop = std::get_if<StopFound>(&event))
    return Stopped{stop->why, stop->stop_id};
  if (std::holds_alternative<OrderTaken>(event)) return Connecting();
  if (std::holds_alternative<FillBegan>(event)) return Filling();
  if (std::holds_alternative<MergeBegan>(event)) return Merging();
  if (std::holds_alternative<FollowBegan>(event)) return Following();
  if (!std::holds_alternative<Following>(state)) return state;
  if (const auto* const behind = std::get_if<FellBehind>(&event))
    return Following{.problem = behind->problem};
  if (const auto* const pass = std::get_if<PassEnded>(&event))
    return Following{.has_caught_up = true, .problem = pass->problem};
  return state;
}

Coverage Next(const Coverage& coverage, const RunEvent& event) {
  using Kind = Coverage::Kind;
  if (const auto* const pass = std::get_if<PassEnded>(&event)) return {Kind::kFilled, pass->gaps};
  if (std::holds_alternative<FillBegan>(event) || std::holds_alternative<FoundEmptyCopy>(event))
    return {coverage.kind == Kind::kLost ? Kind::kLost : Kind::kUnfilled};
  // One bad node is no hub out of reach, so the end of a run decides nothing.
  if (coverage.kind == Kind::kUndecided && !std::holds_alternative<RunEnded>(event))
    return {Kind::kFilled};
  return coverage;
}

Coverage CoverageOf(MirrorDirection direction,
                    const absl::StatusOr<absl::optional<Pairing>>& pairing) {
  using Kind = Coverage::Kind;
  const absl::optional<Pairing> found = pairing.value_or(absl::nullopt);
  const MirrorStage stage = found.value_or(Pairing()).stage;
  const bool fills = stage == MirrorStage::kFilling || stage == MirrorStage::kFetching;
  if (direction == MirrorDirection::kUpload) {
    if (!found.has_value()) return {Kind::kUndecided};
    return {fills ? Kind::kUnfilled : Kind::kFilled};
  }
  if (fills || absl::IsDataLoss(pairing.status())) return {Kind::kLost};
  return {found.has_value() && found->agreed_at_ms != 0 ? Kind::kFilled : Kind::kUnfilled};
}

MirrorPhase PhaseOf(const RunState& state) {
  if (std::holds_alternative<Connecting>(state)) return MirrorPhase::kConnecting;
  if (std::holds_alternative<Stopped>(state)) return MirrorPhase::kStopped;
  const auto* const following = std::get_if<Following>(&state);
  return following != nullptr && following->has_caught_up ? MirrorPhase::kFollowing
                                                          : MirrorPhase::kCatchingUp;
}

absl::Status ProblemOf(const RunState& state) {
  if (const auto* const connecting = std::get_if<Connecting>(&state)) return connecting->problem;
  if (const auto* const following = std::get_if<Following>(&state)) return following->problem;
  if (const auto* const stopped = std::get_if<Stopped>(&state)) return stopped->why;
  return absl::OkStatus();
}

absl::optional<std::vector<storage::ListRange>> GapsOf(const Coverage& coverage,
                                                       const storage::ListRange& whole) {
  if (coverage.kind == Coverage::Kind::kUndecided) return absl::nullopt;
  return coverage.kind == Coverage::Kind::kFilled ? coverage.skipped : std::vector{whole};
}

}  // namespace slipstream::node
