#include "node/mirror/state/run_state.h"

#include <algorithm>
#include <cstddef>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/optional.h"

namespace slipstream::node {
namespace {

// Beyond so many gaps that no pass could close, the whole prefix is one.
constexpr size_t kLastingGapsMax = 100;

// A pass that has missed keys closes no gap.
Coverage Widened(Coverage coverage, const std::vector<storage::ListRange>& gaps) {
  if (coverage.kind != Coverage::Kind::kFilled) return coverage;
  for (const storage::ListRange& gap : gaps) {
    if (std::ranges::find(coverage.skipped, gap) != coverage.skipped.end()) continue;
    if (coverage.skipped.size() >= kLastingGapsMax) return {Coverage::Kind::kUnfilled};
    coverage.skipped.push_back(gap);
  }
  return coverage;
}

}  // namespace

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
  if (const auto* const pass = std::get_if<PassEnded>(&event)) {
    if (pass->has_missed_damage) return Widened(coverage, pass->gaps);
    return {Kind::kFilled, pass->gaps};
  }
  if (std::holds_alternative<FoundNothingToFetch>(event)) return {Kind::kFilled};
  if (std::holds_alternative<FillBegan>(event) || std::holds_alternative<FoundEmptyCopy>(event))
    return {coverage.kind == Kind::kLost ? Kind::kLost : Kind::kUnfilled};
  return coverage;
}

Coverage CoverageOf(MirrorDirection direction,
                    const absl::StatusOr<absl::optional<Pairing>>& pairing) {
  using Kind = Coverage::Kind;
  if (absl::IsDataLoss(pairing.status())) return {Kind::kLost};
  const absl::optional<Pairing> found = pairing.value_or(absl::nullopt);
  if (!found.has_value()) return {Kind::kBlank};
  const MirrorStage stage = found->stage;
  const bool fills = stage == MirrorStage::kFilling || stage == MirrorStage::kFetching;
  if (direction == MirrorDirection::kUpload) {
    if (found->anchor.direction != direction) return {Kind::kBlank};
    return {fills ? Kind::kUnfilled : Kind::kFilled};
  }
  if (fills) return {Kind::kLost};
  return {found->agreed_at_ms != 0 ? Kind::kFilled : Kind::kUnfilled};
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

std::vector<storage::ListRange> GapsOf(const Coverage& coverage, const storage::ListRange& whole) {
  return coverage.kind == Coverage::Kind::kFilled ? coverage.skipped : std::vector{whole};
}

}  // namespace slipstream::node
