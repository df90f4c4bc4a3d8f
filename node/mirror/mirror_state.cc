#include "node/mirror/mirror_state.h"

#include <algorithm>
#include <utility>

#include "node/mirror/state/run_state.h"

namespace slipstream::node {
namespace {

absl::optional<Pairing> PairingIn(const MaybeContent& stored) {
  return stored.has_value() ? ParsePairing(stored->value) : absl::nullopt;
}

GapCause CauseOf(const MirroredPrefix& mirrored, const Coverage& coverage) {
  if (coverage.kind == Coverage::Kind::kFilled) return GapCause::kNotCopied;
  if (mirrored.uploads()) return GapCause::kNotFetched;
  return coverage.kind == Coverage::Kind::kLost ? GapCause::kLostRecords : GapCause::kNotCopied;
}

// A disk that has never uploaded has nothing that the hub could have replaced. Any other stores its
// pairing when it finds that it is old or damaged, so only what it writes afterwards counts.
base::Hlc OwnAfter(const MaybeContent& stored) {
  return PairingIn(stored).value_or(Pairing()).anchor.generation == Generation() ? 0 : stored->hlc;
}

PrefixGaps GapsWithin(const MirroredPrefix& mirrored, const Coverage& coverage,
                      base::Hlc own_after) {
  return {.ranges = GapsOf(coverage, mirrored.range()),
          .cause = CauseOf(mirrored, coverage),
          .own_after = mirrored.uploads() ? own_after : PrefixGaps::kNever};
}

// A fetch replaces the records up to the copied mark.
void TellGaps(MirrorState& state) {
  const MirroredPrefix& mirrored = state.options.mirrored;
  state.host.SetGaps(mirrored,
                     GapsWithin(mirrored, state.coverage, std::max(state.own_after, state.copied)));
}

}  // namespace

PrefixGaps GapsAtStart(const MirroredPrefix& mirrored) {
  return GapsWithin(mirrored, Coverage(), PrefixGaps::kNever);
}

PrefixGaps GapsByPairing(const MirroredPrefix& mirrored, const MaybeContent& stored) {
  return GapsWithin(mirrored, CoverageOf(mirrored.direction, PairingIn(stored)), OwnAfter(stored));
}

void MirrorState::Take(const RunEvent& event) {
  run = Next(run, event);
  Coverage next = Next(coverage, event);
  if (next.kind == coverage.kind && next.skipped == coverage.skipped) return;
  coverage = std::move(next);
  TellGaps(*this);
}

void MirrorState::CoverBy(const absl::StatusOr<MaybeContent>& stored_pairing) {
  const MirrorDirection direction = options.mirrored.direction;
  coverage = stored_pairing.ok() ? CoverageOf(direction, PairingIn(*stored_pairing))
                                 : CoverageOf(direction, stored_pairing.status());
  own_after = OwnAfter(stored_pairing.value_or(absl::nullopt));
  TellGaps(*this);
}

GapCause MirrorState::gap_cause() const { return CauseOf(options.mirrored, coverage); }

uint64_t MirrorState::agreed_at_ms() const {
  if (!hub_time.has_value()) return progress.agreed_at_ms();
  return std::min<uint64_t>(progress.agreed_at_ms(), absl::ToUnixMillis(*hub_time));
}

}  // namespace slipstream::node
