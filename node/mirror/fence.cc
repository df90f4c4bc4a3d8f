#include "node/mirror/fence.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/status_macros.h"

namespace slipstream::node {

Fence::Fence(MirrorState* state, const MirrorSides& sides)
    : state_(*state),
      mirrored_(state->options.mirrored),
      sides_(sides),
      anchor_key_(AnchorKeyOf(mirrored_.prefix)),
      pairing_key_(PairingKeyOf(mirrored_.prefix)) {}

void Fence::Load(uint64_t cluster_id, Executor::Task then) {
  cluster_id_ = cluster_id;
  const auto take = [this, then = std::move(then)](const std::vector<MaybeContent>& read) {
    const absl::StatusOr<Anchor> anchor = AnchorOf(read[0]);
    if (!anchor.ok()) return sides_.callbacks.End(anchor.status());
    anchor_ = *anchor;
    anchor_hlc_ = read[0]->hlc;
    LoadPairing(then);
  };
  sides_.hub.Read({anchor_key_},
                  mirrored_.uploads() ? gossip::Level::kSerial : gossip::Level::kQuorum,
                  sides_.callbacks.OnSuccess(take));
}

void Fence::LoadPairing(Executor::Task then) {
  const auto take =
      [this, then = std::move(then)](const absl::StatusOr<std::vector<MaybeContent>>& read) {
        if (absl::IsDataLoss(read.status())) {
          // Else a read that fails for a moment would stop the upload until somebody resumes it.
          if (mirrored_.uploads()) pairing_ = state_.last_pairing;
          return then();
        }
        if (!read.ok()) return sides_.callbacks.End(read.status());
        stored_ = {{pairing_key_, read->front()}};
        if (read->front().has_value()) pairing_ = ParsePairing(read->front()->value);
        state_.last_pairing = pairing_;
        then();
      };
  sides_.edge.Read({pairing_key_}, gossip::Level::kQuorum, sides_.callbacks.OnOutcome(take));
}

void Fence::Pair(Executor::Task then) {
  Pairing pairing = PairingWith(anchor_.generation);
  pairing.is_confirmed = mirrored_.uploads();
  Store(pairing, std::move(then));
}

void Fence::PairWith(const Generation& generation, Executor::Task then) {
  Store(PairingWith(generation), std::move(then));
}

Pairing Fence::PairingWith(const Generation& generation) const {
  return {.anchor = {mirrored_.direction, anchor_.id, generation, state_.keeps},
          .cluster_id = cluster_id_,
          .agreed_at_ms = state_.agreed_at_ms(),
          .copied_hlc = state_.copied,
          .stage = state_.stage,
          .is_suspect = state_.is_suspect,
          .resumed_hlc = state_.resumed};
}

void Fence::Store(const Pairing& pairing, Executor::Task then) {
  if (pairing_ == pairing) return then();
  // An edge whose disk is full has to upload before anything there may go.
  MirrorSide::Batch batch{.conditions = stored_,
                          .writes = {{pairing_key_, KeyContent{ToString(pairing)}}},
                          .is_urgent = true};
  stored_ = batch.writes;
  const auto take = [this, pairing, then = std::move(then)](const MirrorSide::Written&) {
    if (!pairing_.has_value() || pairing_->anchor.generation != pairing.anchor.generation)
      state_.needs_generation = false;
    pairing_ = state_.last_pairing = pairing;
    then();
  };
  sides_.edge.Write(std::move(batch), sides_.callbacks.OnSuccess(take));
}

void Fence::SwapAnchor(const Generation& generation, Executor::Task then) {
  Anchor next = anchor_;
  next.generation = generation;
  next.keeps = state_.keeps;  // A restored hub may have forgotten that.
  if (anchor_ == next) return then();
  MirrorSide::Batch batch{.writes = {{anchor_key_, KeyContent{ToString(next)}}},
                          .level = gossip::Level::kSerial};
  Guard(batch);
  anchor_ = next;
  const auto take = [this, then = std::move(then)](const MirrorSide::Written& written) {
    NoteWritten(written);
    anchor_hlc_ = written.versions.empty() ? 0 : written.versions[0].hlc;
    then();
  };
  sides_.hub.Write(std::move(batch), sides_.callbacks.OnSuccess(take));
}

void Fence::Advance(Executor::Task then) {
  const Generation next = NextGeneration();
  PairWith(next, [this, next, then] { SwapAnchor(next, then); });
}

Generation Fence::NextGeneration() const {
  return {.count = anchor_.generation.count + 1, .tag = state_.rng.Next()};
}

std::vector<std::string> Fence::HubKeys() const {
  if (!mirrored_.uploads()) return {anchor_key_};
  return {anchor_key_, BytesMaxKeyOf(mirrored_.prefix)};
}

absl::Status Fence::TakeHubKeys(std::vector<MaybeContent>& read, OtherUploads others) {
  SLIP_ASSIGN_OR_RETURN(Anchor anchor, AnchorOf(read[0]));
  if (anchor.id != anchor_.id) return absl::AbortedError("the hub has a new anchor");
  if (others == OtherUploads::kAllowed && anchor.generation.count > anchor_.generation.count)
    anchor.generation = anchor_.generation;
  if (mirrored_.uploads() && anchor != anchor_)
    return absl::AbortedError("somebody else has changed the anchor");
  const size_t count = std::min<size_t>(mirrored_.uploads() ? 2 : 1, read.size());
  if (uint64_t bytes = 0; count == 2) {
    const bool is_bound = read[1].has_value() && absl::SimpleAtoi(read[1]->value, &bytes);
    bytes_max_ = is_bound ? absl::make_optional(bytes) : absl::nullopt;
  }
  read.erase(read.begin(), read.begin() + count);
  return absl::OkStatus();
}

void Fence::Guard(MirrorSide::Batch& batch) const {
  batch.conditions = {{anchor_key_, KeyContent{ToString(anchor_)}}};
  batch.token = token_;
}

absl::StatusOr<Anchor> Fence::AnchorOf(const MaybeContent& read) const {
  const absl::optional<Anchor> anchor = read.has_value() ? ParseAnchor(read->value) : absl::nullopt;
  // What one edge uploads, others may download.
  if (anchor.has_value() && (!mirrored_.uploads() || anchor->direction == mirrored_.direction))
    return *anchor;
  return base::WithReason(
      absl::NotFoundError(absl::StrCat("the hub has no anchor for it; if that is the right hub, "
                                       "allow the prefix there with slipctl mirror add",
                                       state_.keeps ? " --keep, as it has been a history" : "")),
      kReasonNoMirror);
}

}  // namespace slipstream::node
