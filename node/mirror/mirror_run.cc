#include "node/mirror/mirror_run.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "node/mirror/start_check.h"

namespace slipstream::node {
namespace {

// A new run compares again, and spreads the edges over the hub's nodes.
constexpr absl::Duration kRunTimeMax = absl::Hours(24);
// A stopped download looks again so soon after a change at the hub, which may end its stop.
constexpr absl::Duration kStoppedLookDelay = absl::Minutes(1);
// Five minutes, unless the options are those of a test.
constexpr uint64_t kTicksPerCheck = 75;
constexpr int kSlownessMax = 16;
// The time of agreement in the pairing is renewed so often.
constexpr absl::Duration kAgreementStoreInterval = absl::Minutes(10);

absl::Status HubDamageError() {
  return absl::UnavailableError(
      "the resume waits until a damaged key of the hub is healed or deleted");
}

}  // namespace

void NoteNews(MirrorSide::News news, SideRole role, MirrorState& state) {
  if (news.is_first || news.fell_behind) state.dirty.MarkIncomplete();
  // The hub's keys do not wait at a stopped edge, and its next run compares anyway.
  if (role == SideRole::kCopy && state.report.phase == MirrorPhase::kStopped) {
    if (!news.changes.empty()) state.dirty.MarkIncomplete();
    return;
  }
  const absl::Time now = state.host.Now();
  for (KeyAndVersion& change : news.changes) {
    if (role == SideRole::kOwner) {
      state.dirty.Add(std::move(change.key), now);
    } else {
      state.dirty.AddCopyWrite(std::move(change), now);
    }
  }
}

MirrorRun::MirrorRun(MirrorState* state, std::unique_ptr<MirrorSide> hub, Callbacks::OnEnd on_end)
    : state_(*state),
      mirrored_(state->options.mirrored),
      edge_(state->host.OpenEdge()),
      hub_(std::move(hub)),
      callbacks_(state->host.executor(), std::move(on_end)),
      sides_{.edge = *edge_, .hub = *hub_, .callbacks = callbacks_},
      fence_(state, sides_),
      time_left_(kRunTimeMax * (1 - state->rng.Fraction() / 4)) {
  WatchHub();
  Tick();
}

void MirrorRun::Step() {
  if (!copier_.has_value()) return;
  StepComparison();
  NoteProgress();
  StepCopier();
}

void MirrorRun::WatchHub() {
  const auto take = [this](MirrorSide::News news) {
    silence_ = absl::ZeroDuration();
    if (news.fell_behind) WatchHub();
    const bool is_stopped = has_compared_ && state_.report.phase == MirrorPhase::kStopped;
    if (is_stopped && !mirrored_.uploads() && (news.fell_behind || !news.changes.empty())) {
      time_left_ = std::min(time_left_, kStoppedLookDelay);
    }
    NoteNews(std::move(news), mirrored_.uploads() ? SideRole::kCopy : SideRole::kOwner, state_);
    if (std::exchange(has_begun_, true)) return Step();
    // What costs the hub least comes first.
    ReadHubClock(&state_, sides_,
                 [this](absl::Time) { fence_.Load([this] { ReadRootsThen(&MirrorRun::Begin); }); });
  };
  hub_->Watch(mirrored_.range(), callbacks_.OnSuccess(take));
}

void MirrorRun::Tick() {
  const absl::Duration period = state_.options.silence_max / 3;
  callbacks_.After(period, [this, period] {
    const bool has_batch = !dirty().batch().empty();
    if ((silence_ += period) > state_.options.silence_max * (has_batch ? state_.slowness : 1)) {
      if (has_batch) state_.slowness = std::min(2 * state_.slowness, kSlownessMax);
      return callbacks_.End(absl::UnavailableError("the hub does not answer"));
    }
    if ((time_left_ -= period) <= absl::ZeroDuration()) return callbacks_.End(absl::OkStatus());
    if (copier_.has_value()) DoChores();
    Tick();
  });
}

// Looks for what no watch tells of.
void MirrorRun::DoChores() {
  const uint64_t stamp = edge_->damage_stamp();
  if (std::exchange(damage_stamp_, stamp) != stamp) dirty().MarkIncomplete();
  if (++tick_count_ % kTicksPerCheck != 0) return;
  copier_->RetrySkipped();
  // This hashes nothing, and fails if the owner's node does not keep up with its cluster.
  MirrorSide& owner = mirrored_.uploads() ? *edge_ : *hub_;
  owner.Digest({}, gossip::Level::kQuorum, callbacks_.OnSuccess([](const RangeDigests&) {}));
}

void MirrorRun::ReadRootsThen(void (MirrorRun::*then)(const MirrorRoots&)) {
  is_comparing_ = true;
  dirty().NoteComparisonBegins();
  ReadRoots(sides_, mirrored_.range(), std::bind_front(then, this));
}

void MirrorRun::Begin(const MirrorRoots& roots) {
  has_compared_ = true;
  cluster_id_ = roots.cluster_id;
  const MirrorStart start{mirrored_.direction, fence_.anchor(), fence_.pairing(), roots,
                          state_.report.phase == MirrorPhase::kStopped};
  const absl::Status verdict = CheckStart(start);
  MirrorReport& report = state_.report;
  if (!verdict.ok() && !state_.resume.has_value()) {
    report.phase = MirrorPhase::kStopped;
    report.problem = state_.resume_error.ok() ? verdict : state_.resume_error;
    return;
  }
  report.phase = MirrorPhase::kCatchingUp;
  report.problem = absl::OkStatus();
  if (!verdict.ok() && mirrored_.uploads()) return ResumeUpload();

  const auto follow = [this, roots] {
    copier_.emplace(mirrored_.uploads() ? Copier::Way::kUp : Copier::Way::kDown, &state_, sides_,
                    &fence_, &dirty());
    Compare(roots);
  };
  state_.resume_error = absl::OkStatus();
  if (!IsPaired(start) && roots.edge.count == 0) report.agreed_at.reset();
  if (!IsPaired(start) || !mirrored_.uploads()) return Pair(follow);
  // The hub has missed the last generation, or was restored.
  fence_.SwapAnchor(start.pairing->anchor.generation, [this, follow] { Pair(follow); });
}

// The new generation stops every other disk. This one stores it last, so that a crash before then
// leaves the mirror stopped.
void MirrorRun::ResumeUpload() {
  const absl::optional<Generation> given = state_.resume->generation;
  if (given.has_value() && given != fence_.anchor().generation) {
    return GiveUpResume(absl::AbortedError("another machine was resumed meanwhile"));
  }
  fence_.SwapAnchor(given.value_or(fence_.NextGeneration()), [this] {
    state_.resume->generation = fence_.anchor().generation;
    if (state_.resume->keeps == ResumeKeeps::kEdge)
      return Pair([this] { callbacks_.End(absl::OkStatus()); });
    to_fetch_.emplace(state_.options.dirty_bytes_max);
    copier_.emplace(Copier::Way::kBack, &state_, sides_, &fence_, &dirty());
    ReadRootsThen(&MirrorRun::Compare);
  });
}

// The upload would delete any key that the resume has not fetched.
void MirrorRun::EndResume(const MirrorRoots& roots) {
  if (!copier_->problem().ok()) return GiveUpResume(copier_->problem());
  if (roots.hub_has_damage) return callbacks_.End(HubDamageError());
  Pair([this] { callbacks_.End(absl::OkStatus()); });
}

void MirrorRun::GiveUpResume(const absl::Status& why) {
  state_.resume.reset();
  state_.resume_error =
      absl::AbortedError(absl::StrCat("the resume has failed, as ", why.message()));
  callbacks_.End(absl::OkStatus());
}

void MirrorRun::Compare(const MirrorRoots& roots) {
  if (to_fetch_.has_value() && roots.hub_has_damage) return callbacks_.End(HubDamageError());
  comparison_.emplace(sides_, state_.options.comparison, mirrored_.range(), roots);
  is_comparing_ = false;
  Step();
}

void MirrorRun::StepComparison() {
  if (is_comparing_) return;
  if (comparison_.has_value() && comparison_->is_done()) {
    comparison_.reset();
    compared_number_ = dirty().added_count();
  }
  if (!dirty().has_room()) return;
  if (!comparison_.has_value()) {
    if (dirty().is_incomplete()) ReadRootsThen(&MirrorRun::Compare);
    return;
  }
  is_comparing_ = true;
  comparison_->Step([this](std::vector<std::string> keys) {
    const absl::Time now = state_.host.Now();
    for (std::string& key : keys) dirty().AddFound(std::move(key), now);
    is_comparing_ = false;
    Step();
  });
}

void MirrorRun::StepCopier() {
  if (is_writing_) return;
  const bool is_at_rest = dirty().size() == 0 && !is_comparing_;
  if (is_at_rest && to_fetch_.has_value()) return ReadRootsThen(&MirrorRun::EndResume);
  if ((is_at_rest && std::exchange(has_uploaded_, false)) || IsPairingOld())
    return Pair([this] { Step(); });
  if (dirty().size() == 0) return;
  if (mirrored_.uploads() && !to_fetch_.has_value()) {
    if (is_pacing_ && !copier_->has_full_batch()) return;
    has_uploaded_ = true;
    if (!std::exchange(is_pacing_, true)) {
      callbacks_.After(state_.options.upload_interval, [this] {
        is_pacing_ = false;
        Step();
      });
    }
  }
  is_writing_ = true;
  copier_->CopyBatch([this] {
    is_writing_ = false;
    Step();
  });
}

void MirrorRun::NoteProgress() {
  const DirtySet::Entry* const oldest = dirty().oldest();
  const bool has_caught_up =
      !is_comparing_ && !comparison_.has_value() && !dirty().is_incomplete() &&
      (oldest == nullptr || oldest->number >= compared_number_) && !to_fetch_.has_value();
  MirrorReport& report = state_.report;
  report.phase = has_caught_up ? MirrorPhase::kFollowing : MirrorPhase::kCatchingUp;
  report.problem = copier_->problem();
  if (has_caught_up && report.problem.ok())
    report.agreed_at = oldest != nullptr ? oldest->since : state_.host.Now();
}

bool MirrorRun::IsPairingOld() const {
  if (to_fetch_.has_value() || !state_.report.agreed_at.has_value()) return false;
  const auto stored_ms = static_cast<int64_t>(fence_.pairing()->agreed_at_ms);
  const absl::Duration age = *state_.report.agreed_at - absl::FromUnixMillis(stored_ms);
  return stored_ms == 0 || age >= kAgreementStoreInterval;
}

// Stores that this edge mirrors with the hub's anchor as it is now.
void MirrorRun::Pair(Executor::Task then) {
  Pairing pairing{.anchor = fence_.anchor(),
                  .cluster_id = cluster_id_,
                  .agreed_at_ms = state_.report.agreed_at_ms()};
  pairing.anchor.direction = mirrored_.direction;
  is_writing_ = true;
  fence_.StorePairing(pairing, [this, then = std::move(then)] {
    is_writing_ = false;
    state_.resume.reset();
    then();
  });
}

}  // namespace slipstream::node
