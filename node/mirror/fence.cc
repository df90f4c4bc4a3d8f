#include "node/mirror/fence.h"

#include <utility>

#include "base/error_reason.h"
#include "base/status_macros.h"

namespace slipstream::node {

Fence::Fence(MirrorState* state, const MirrorSides& sides)
    : state_(*state),
      sides_(sides),
      anchor_key_(AnchorKeyOf(state->options.mirrored.prefix)),
      pairing_key_(PairingKeyOf(state->options.mirrored.prefix)) {}

void Fence::Load(Executor::Task then) {
  const auto take = [this, then = std::move(then)](const std::vector<MaybeContent>& read) {
    const absl::StatusOr<Anchor> anchor = AnchorOf(read[0]);
    if (!anchor.ok()) return sides_.callbacks.End(anchor.status());
    anchor_ = *anchor;
    LoadPairing(then);
  };
  const bool uploads = state_.options.mirrored.uploads();
  sides_.hub.Read({anchor_key_}, uploads ? gossip::Level::kSerial : gossip::Level::kQuorum,
                  sides_.callbacks.OnSuccess(take));
}

void Fence::LoadPairing(Executor::Task then) {
  const auto take =
      [this, then = std::move(then)](const absl::StatusOr<std::vector<MaybeContent>>& read) {
        if (absl::IsDataLoss(read.status())) return then();
        if (!read.ok()) return sides_.callbacks.End(read.status());
        stored_ = {{pairing_key_, read->front()}};
        if (read->front().has_value()) pairing_ = ParsePairing(read->front()->value);
        then();
      };
  sides_.edge.Read({pairing_key_}, gossip::Level::kQuorum, sides_.callbacks.OnOutcome(take));
}

void Fence::StorePairing(const Pairing& pairing, Executor::Task then) {
  if (pairing_ == pairing) return then();
  MirrorSide::Batch batch{.conditions = stored_,
                          .writes = {{pairing_key_, KeyContent{ToString(pairing)}}}};
  pairing_ = pairing;
  stored_ = batch.writes;
  const auto take = [then = std::move(then)](const MirrorSide::Written&) { then(); };
  sides_.edge.Write(std::move(batch), sides_.callbacks.OnSuccess(take));
}

void Fence::SwapAnchor(const Generation& generation, Executor::Task then) {
  if (anchor_.generation == generation) return then();
  MirrorSide::Batch batch{.level = gossip::Level::kSerial};
  Guard(batch);
  anchor_.generation = generation;
  batch.writes = {{anchor_key_, KeyContent{ToString(anchor_)}}};
  const auto take = [this, then = std::move(then)](const MirrorSide::Written& written) {
    token_ = written.token;
    then();
  };
  sides_.hub.Write(std::move(batch), sides_.callbacks.OnSuccess(take));
}

void Fence::Advance(Executor::Task then) {
  Pairing next = *pairing_;
  next.anchor.generation = NextGeneration();
  next.agreed_at_ms = state_.report.agreed_at_ms();
  StorePairing(next, [this, next, then] { SwapAnchor(next.anchor.generation, then); });
}

Generation Fence::NextGeneration() const {
  return {.count = anchor_.generation.count + 1, .tag = state_.rng.Next()};
}

absl::Status Fence::CheckAnchor(const MaybeContent& read) const {
  SLIP_ASSIGN_OR_RETURN(const Anchor anchor, AnchorOf(read));
  return anchor.id == anchor_.id ? absl::OkStatus()
                                 : absl::AbortedError("the hub has a new anchor");
}

void Fence::Guard(MirrorSide::Batch& batch) const {
  batch.conditions = {{anchor_key_, KeyContent{ToString(anchor_)}}};
  batch.token = token_;
}

absl::StatusOr<Anchor> Fence::AnchorOf(const MaybeContent& read) const {
  const MirroredPrefix& own = state_.options.mirrored;
  const absl::optional<Anchor> anchor = read.has_value() ? ParseAnchor(read->value) : absl::nullopt;
  // What one edge uploads, others may download.
  if (anchor.has_value() && (!own.uploads() || anchor->direction == own.direction)) return *anchor;
  return base::WithReason(
      absl::NotFoundError("the hub has no anchor for it; if that is the right hub, allow the "
                          "prefix there with slipctl mirror add"),
      kReasonNoMirror);
}

}  // namespace slipstream::node
