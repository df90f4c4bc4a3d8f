#include "node/mirror/follower.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "storage/entry.h"

namespace slipstream::node {
namespace {

// Five minutes, unless the options are those of a test.
constexpr uint64_t kTicksPerCheck = 75;
// The time of agreement in the pairing is renewed so often.
constexpr absl::Duration kAgreementStoreInterval = absl::Minutes(10);
// And so often, while the node waits for it in order to collect.
constexpr int kStoresPerGrace = 4;
// An upload is steady after so many intervals in a row with a batch.
constexpr uint64_t kSteadyIntervals = 4;
// About fifty times what hashing it takes.
constexpr absl::Duration kRestPerHashedKey = absl::Microseconds(50);

}  // namespace

void Follower::Backoff::Double() {
  waited_ = 0;
  length_ = std::min(2 * length_, kTicksPerCheck);
}

Follower::Follower(MirrorState* state, const MirrorSides& sides, Fence* fence)
    : state_(*state),
      mirrored_(state->options.mirrored),
      sides_(sides),
      fence_(*fence),
      search_(state, sides, &state->dirty, [this] { Step(); }),
      copier_(mirrored_.uploads() ? Way::kUp : Way::kDown, state, sides, fence, &state->dirty) {
  state_.report.root.reset();
}

void Follower::Compare(const MirrorRoots& roots) {
  state_.report.root = roots.edge;
  search_.Compare(roots);
}

void Follower::Step() {
  search_.Step();
  NoteProgress();
  if (!is_writing_) StepWriter();
}

void Follower::Tick() {
  pairing_age_ += state_.options.tick();
  root_age_ += state_.options.tick();
  const EdgeSide::Facts facts = sides_.edge.facts();
  if (std::exchange(damage_stamp_, facts.damage_stamp) != facts.damage_stamp)
    state_.dirty.MarkIncomplete();
  if (copier_.skipped().problem().ok()) {
    retry_ = {};
  } else if (retry_.Tick()) {
    retry_.Double();
    copier_.RetrySkipped();
  }
  const bool awaits_proof = mirrored_.uploads() && !state_.report.keeps && state_.needs_proof;
  is_proof_due_ =
      awaits_proof && facts.wants_floor && proof_ < Proof::kAsking && proof_retry_.Tick();
  absl::optional<RangeDigest>& root = state_.report.root;
  if (root.has_value() && root_age_ >= state_.options.root_interval &&
      storage::IsExpired(root->first_end_ms, state_.host.Now())) {
    root.reset();
  }
  if (++tick_count_ % kTicksPerCheck == 0) CheckOwner();
  Step();
}

void Follower::NoteProgress() {
  MirrorReport& report = state_.report;
  const bool has_caught_up = search_.has_caught_up();
  if (has_caught_up) state_.SetGaps(copier_.skipped().Gaps(mirrored_.range()));
  report.phase = has_caught_up ? MirrorPhase::kFollowing : MirrorPhase::kCatchingUp;
  report.problem = copier_.skipped().problem();
  if (!has_caught_up || !report.problem.ok()) return;
  const DirtySet::Entry* const oldest = state_.dirty.oldest();
  const base::Hlc reached = state_.dirty.ReachedMoment();
  // The silence of a hub that names its moments is no agreement.
  const bool is_silent = !mirrored_.uploads() && reached != 0 && reached == report.confirmed;
  if (oldest != nullptr) {
    report.agreed_at = oldest->since;
  } else if (!is_silent || !report.agreed_at.has_value()) {
    report.agreed_at = state_.host.Now();
  }
  state_.stage = MirrorStage::kCopying;
  if (!mirrored_.uploads()) {
    report.confirmed = reached;
    return;
  }
  // Whatever was collected has been pruned by now.
  state_.copied = std::max({state_.copied, reached, sides_.edge.facts().floor});
  if (proof_ == Proof::kSearching) {
    state_.needs_proof = search_.has_missed_damage();
    proof_ = Proof::kFenced;
  }
  // The floor stays below what is stored. Else the next start would take tombstones for lost.
  if (report.keeps || !state_.needs_proof) state_.proved = fence_.pairing()->copied_hlc;
}

void Follower::StepWriter() {
  const bool is_idle = state_.dirty.size() == 0 && search_.is_done();
  // The keys of the last batch are dirty no more, so a hub that loses it must count as gone back.
  if (has_uploaded_) state_.confirmed = fence_.anchor().generation;
  if ((is_idle && !IsSteady() && std::exchange(has_uploaded_, false)) || IsPairingDue()) {
    pairing_age_ = absl::ZeroDuration();
    return fence_.Pair(BeginWrite());
  }
  if (is_proof_due_ && search_.has_caught_up()) return Prove();
  if (state_.dirty.size() != 0) return CopyBatch();
  if (is_idle) HashRoot();
}

void Follower::CopyBatch() {
  if (mirrored_.uploads()) {
    if (is_pacing_ && !copier_.has_full_batch()) return;
    has_uploaded_ = true;
    if (!is_pacing_) Pace();
  }
  state_.report.root.reset();
  copier_.CopyBatch(BeginWrite());
}

void Follower::Pace() {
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
bool Follower::IsSteady() const { return interval_count_ >= kSteadyIntervals; }

bool Follower::IsPairingDue() const {
  if (!state_.report.agreed_at.has_value()) return false;
  const Pairing& stored = *fence_.pairing();
  if (stored.agreed_at_ms == 0 || stored.stage != state_.stage) return true;
  if (pairing_age_ >= kAgreementStoreInterval) return true;
  if (state_.copied == stored.copied_hlc || pairing_age_ == absl::ZeroDuration()) return false;
  // Else a copy of this disk would take its last writes for unsent.
  if (!IsSteady() && stored.copied_hlc < state_.last_written &&
      state_.last_written <= state_.copied)
    return true;
  const EdgeSide::Facts facts = sides_.edge.facts();
  return stored.copied_hlc < facts.floor || stored.copied_hlc == 0 ||
         (facts.wants_floor && pairing_age_ >= facts.grace / kStoresPerGrace);
}

// A new generation that all voters have keeps every earlier request out. Then the node fetches what
// any of them has taken, and a search finds it.
void Follower::Prove() {
  is_proof_due_ = false;
  proof_retry_.Double();
  const auto ask = [this, end = BeginWrite()] {
    AskAllVoters();
    end();
  };
  if (std::exchange(proof_, Proof::kAsking) == Proof::kFenced) return ask();
  has_uploaded_ = true;
  fence_.Advance(ask);
}

// The batches go on meanwhile, as one voter can hold these calls up for long.
void Follower::AskAllVoters() {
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

void Follower::HashRoot() {
  if (is_hashing_ || state_.report.keeps || state_.report.root.has_value()) return;
  is_hashing_ = true;
  const auto take = [this, added_count = state_.dirty.added_count()](const RangeDigests& edge) {
    const RangeDigest& root = edge.digests[0];
    if (state_.dirty.added_count() == added_count) state_.report.root = root;
    root_age_ = absl::ZeroDuration();
    const absl::Duration rest =
        std::max(kRestPerHashedKey * static_cast<int64_t>(root.count),
                 mirrored_.uploads() ? state_.options.root_interval : absl::ZeroDuration());
    sides_.callbacks.After(rest, [this] {
      is_hashing_ = false;
      Step();
    });
  };
  sides_.edge.Digest({mirrored_.range()}, gossip::Level::kOne, sides_.callbacks.OnSuccess(take));
}

void Follower::CheckOwner() {
  // This hashes nothing, and fails if the owner's node does not keep up with its cluster.
  MirrorSide& owner = mirrored_.uploads() ? sides_.edge : sides_.hub;
  owner.Digest({}, gossip::Level::kQuorum, sides_.callbacks.OnSuccess([](const RangeDigests&) {}));
  if (!mirrored_.uploads() || is_writing_) return;
  // An idle upload would not hear that another disk has taken over, or of --keep.
  const auto take = [this, end = BeginWrite()](std::vector<MaybeContent> read) {
    const absl::Status anchored = fence_.TakeHubKeys(read);
    anchored.ok() ? end() : sides_.callbacks.End(anchored);
  };
  sides_.hub.Read(fence_.HubKeys(), gossip::Level::kQuorum, sides_.callbacks.OnSuccess(take));
}

Executor::Task Follower::BeginWrite() {
  is_writing_ = true;
  return [this] {
    is_writing_ = false;
    Step();
  };
}

}  // namespace slipstream::node
