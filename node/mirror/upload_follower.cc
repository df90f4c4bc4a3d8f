#include "node/mirror/upload_follower.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "gossip/marks/level.h"

namespace slipstream::node {
namespace {

// The mark is stored so often in a grace, while the node waits for it in order to collect.
constexpr int kStoresPerGrace = 4;
// An upload is steady after so many intervals in a row with a batch.
constexpr uint64_t kSteadyIntervals = 4;

}  // namespace

void UploadFollower::OnTick(const EdgeSide::Facts& facts) {
  const bool awaits_proof = !state_.keeps && (state_.needs_proof || state_.needs_generation);
  is_proof_due_ =
      awaits_proof && facts.wants_floor && proof_ < Proof::kAsking && proof_retry_.Tick();
}

void UploadFollower::OnAgreed(base::Hlc reached) {
  NoteAgreement();
  // No search finds the delete of a key that the hub lacks, so no batch takes a generation for it.
  if (state_.keeps || !state_.needs_generation) state_.copied = std::max(state_.copied, reached);
  // Whatever was collected has been pruned by now.
  state_.copied = std::max(state_.copied, sides_.edge.facts().floor);
  if (proof_ == Proof::kSearching) {
    state_.needs_proof = false;
    proof_ = Proof::kFenced;
  }
  // The floor stays below what is stored. Else the next start would take tombstones for lost.
  if (state_.keeps || !state_.needs_proof) state_.proved = fence_.pairing()->copied_hlc;
}

void UploadFollower::StepWriter() {
  // The keys of the last batch are dirty no more, so a hub that loses it must count as gone back.
  if (has_uploaded_) state_.confirmed = fence_.anchor().generation;
  const bool has_come_to_rest = is_idle() && !IsSteady() && std::exchange(has_uploaded_, false);
  if (has_come_to_rest || IsPairingDue() || IsMarkDue()) return StorePairing();
  if (is_proof_due_ && search_.has_caught_up()) return Prove();
  if (state_.dirty.size() != 0) return Upload();
  // The hub's root of a history is another anyway.
  if (is_idle() && !state_.keeps) HashRoot(state_.options.root_interval);
}

void UploadFollower::CheckOwner() {
  AskWhetherItKeepsUp(sides_.edge);
  if (is_writing_) return;
  // An idle upload would not hear that another disk has taken over, or of --keep.
  const auto take = [this, end = BeginWrite()](std::vector<MaybeContent> read) {
    const absl::Status anchored = fence_.TakeHubKeys(read, Fence::OtherUploads::kForbidden);
    anchored.ok() ? end() : sides_.callbacks.End(anchored);
  };
  sides_.hub.Read(fence_.HubKeys(), gossip::Level::kQuorum, sides_.callbacks.OnSuccess(take));
}

void UploadFollower::Upload() {
  if (is_pacing_ && !copier_.has_full_batch()) return;
  has_uploaded_ = true;
  if (!is_pacing_) Pace();
  CopyBatch();
}

void UploadFollower::Pace() {
  is_pacing_ = true;
  const auto rest = [this, count = ++interval_count_] {
    if (interval_count_ != count) return;
    interval_count_ = 0;
    Step();
  };
  sides_.callbacks.After(state_.options.upload_interval, [this, rest] {
    is_pacing_ = false;
    sides_.callbacks.After(state_.options.upload_interval, rest);
    Step();
  });
}

// The next batch then stores the progress with its generation, which saves the edge's card a sync.
bool UploadFollower::IsSteady() const { return interval_count_ >= kSteadyIntervals; }

bool UploadFollower::IsMarkDue() const {
  const base::Hlc stored = fence_.pairing()->copied_hlc;
  if (!state_.progress.agreed_at.has_value() || state_.copied == stored ||
      pairing_age_ == absl::ZeroDuration()) {
    return false;
  }
  // Else a copy of this disk would take its last writes for unsent.
  if (!IsSteady() && stored < state_.last_written && state_.last_written <= state_.copied)
    return true;
  const EdgeSide::Facts facts = sides_.edge.facts();
  return stored < facts.floor || stored == 0 ||
         (facts.wants_floor && pairing_age_ >= facts.grace / kStoresPerGrace);
}

// A new generation that all voters have keeps every earlier request out. Then the node fetches what
// any of them has taken, and a search finds it.
void UploadFollower::Prove() {
  is_proof_due_ = false;
  proof_retry_.Double();
  const auto ask = [this, end = BeginWrite()] {
    AskAllVoters();
    end();
  };
  const bool is_fenced = std::exchange(proof_, Proof::kAsking) == Proof::kFenced;
  if (is_fenced && !state_.needs_generation) return ask();
  has_uploaded_ = true;
  fence_.Advance(ask);
}

// The batches go on meanwhile, as one voter can hold these calls up for long.
void UploadFollower::AskAllVoters() {
  const auto search = [this](const absl::StatusOr<RangeDigests>& caught_up) {
    proof_ = caught_up.ok() ? Proof::kSearching : Proof::kFenced;
    if (caught_up.ok()) state_.dirty.MarkIncomplete();
    Step();
  };
  const auto gather = [this, search](const absl::StatusOr<std::vector<MaybeContent>>& spread) {
    if (!spread.ok()) return search(spread.status());
    sides_.hub.Digest({}, gossip::Level::kAll, sides_.callbacks.OnOutcome(search));
  };
  sides_.hub.Read(fence_.HubKeys(), gossip::Level::kAll, sides_.callbacks.OnOutcome(gather));
}

}  // namespace slipstream::node
