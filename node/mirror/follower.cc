#include "node/mirror/follower.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/marks/level.h"
#include "node/mirror/state/run_state.h"
#include "storage/entry.h"

namespace slipstream::node {
namespace {

// Five minutes, unless the options are those of a test.
constexpr uint64_t kTicksPerCheck = 75;
// The time of agreement in the pairing is renewed so often.
constexpr absl::Duration kAgreementStoreInterval = absl::Minutes(10);
// About fifty times what hashing it takes.
constexpr absl::Duration kRestPerHashedKey = absl::Microseconds(50);

}  // namespace

void Follower::Backoff::Double() {
  waited_ = 0;
  length_ = std::min(2 * length_, kTicksPerCheck);
}

Follower::Follower(Way way, MirrorState* state, const MirrorSides& sides, Fence* fence)
    : state_(*state),
      sides_(sides),
      fence_(*fence),
      search_(state, sides, &state->dirty, [this] { Step(); }),
      copier_(way, state, sides, fence, &state->dirty) {
  state_.progress.root.reset();
}

void Follower::Compare(const MirrorRoots& roots) {
  state_.progress.root = roots.edge;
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
  if (Problem().ok()) {
    retry_ = {};
  } else if (retry_.Tick()) {
    retry_.Double();
    copier_.RetrySkipped();
    LookForMissedKeys();
  }
  OnTick(facts);
  absl::optional<RangeDigest>& root = state_.progress.root;
  if (root.has_value() && root_age_ >= state_.options.root_interval &&
      storage::IsExpired(root->first_end_ms, state_.host.Now())) {
    root.reset();
  }
  if (++tick_count_ % kTicksPerCheck == 0) CheckOwner();
  Step();
}

void Follower::LookForMissedKeys() {
  if (search_.has_missed_damage()) state_.dirty.MarkIncomplete();
}

absl::Status Follower::Problem() const {
  const absl::Status skipped = copier_.skipped().problem();
  if (!skipped.ok() || !search_.has_missed_damage()) return skipped;
  return absl::DataLossError(
      "the hub has damaged or lost records, which may be of this prefix; see slipctl status there");
}

void Follower::NoteProgress() {
  const absl::Status problem = Problem();
  if (!search_.has_caught_up()) return state_.Take(FellBehind{problem});
  state_.Take(PassEnded{copier_.skipped().Gaps(state_.options.mirrored.range()), problem,
                        search_.has_missed_damage()});
  if (!problem.ok()) return;
  state_.stage = MirrorStage::kCopying;
  OnAgreed(state_.dirty.ReachedMoment());
}

void Follower::NoteAgreement() {
  const DirtySet::Entry* const oldest = state_.dirty.oldest();
  state_.progress.agreed_at = oldest != nullptr ? oldest->since : state_.host.Now();
}

bool Follower::IsPairingDue() const {
  if (!state_.progress.agreed_at.has_value()) return false;
  const Pairing& stored = *fence_.pairing();
  return stored.agreed_at_ms == 0 || stored.stage != state_.stage ||
         pairing_age_ >= kAgreementStoreInterval;
}

void Follower::StorePairing() {
  pairing_age_ = absl::ZeroDuration();
  fence_.Pair(BeginWrite());
}

void Follower::CopyBatch() {
  state_.progress.root.reset();
  copier_.CopyBatch(BeginWrite());
}

void Follower::HashRoot(absl::Duration rest_min) {
  if (is_hashing_ || state_.progress.root.has_value()) return;
  is_hashing_ = true;
  const auto take = [this, rest_min,
                     added_count = state_.dirty.added_count()](const RangeDigests& edge) {
    const RangeDigest& root = edge.digests[0];
    if (state_.dirty.added_count() == added_count) state_.progress.root = root;
    root_age_ = absl::ZeroDuration();
    const absl::Duration rest = kRestPerHashedKey * static_cast<int64_t>(root.count);
    sides_.callbacks.After(std::max(rest, rest_min), [this] {
      is_hashing_ = false;
      Step();
    });
  };
  sides_.edge.Digest({state_.options.mirrored.range()}, gossip::Level::kOne,
                     sides_.callbacks.OnSuccess(take));
}

// This hashes nothing, and fails if the node cannot catch up.
void Follower::AskWhetherItKeepsUp(MirrorSide& owner) {
  owner.Digest({}, gossip::Level::kQuorum, sides_.callbacks.OnSuccess([](const RangeDigests&) {}));
}

Executor::Task Follower::BeginWrite() {
  is_writing_ = true;
  return [this] {
    is_writing_ = false;
    Step();
  };
}

}  // namespace slipstream::node
