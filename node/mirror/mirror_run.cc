#include "node/mirror/mirror_run.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "node/mirror/inheritance.h"

namespace slipstream::node {
namespace {

// A new run compares again, and spreads the edges over the hub's nodes.
constexpr absl::Duration kRunTimeMax = absl::Hours(24);
// A stopped download looks again so soon after a change at the hub, which may end its stop.
constexpr absl::Duration kStoppedLookDelay = absl::Minutes(1);
constexpr absl::Duration kSetBackMin = absl::Seconds(1);

}  // namespace

void NoteNews(MirrorSide::News news, SideRole role, MirrorState& state) {
  // The hub's keys do not wait at a stopped edge, and its next run compares anyway.
  if (role == SideRole::kCopy && state.report.phase == MirrorPhase::kStopped) return;
  const absl::Time now = state.host.Now();
  for (KeyAndVersion& change : news.changes) {
    if (role == SideRole::kOwner) {
      state.last_written = std::max(state.last_written, change.version.hlc);
      state.dirty.Add(std::move(change.key), now);
    } else {
      state.dirty.AddCopyWrite(std::move(change), now);
    }
  }
  if (role == SideRole::kOwner) state.dirty.NoteMoment(news.moment);
}

MirrorRun::MirrorRun(MirrorState* state, std::unique_ptr<MirrorSide> hub, Callbacks::OnEnd on_end)
    : state_(*state),
      mirrored_(state->options.mirrored),
      edge_(state->host.OpenEdge()),
      hub_(std::move(hub)),
      callbacks_(state->host.executor(), std::move(on_end)),
      sides_{.edge = *edge_, .hub = *hub_, .callbacks = callbacks_},
      fence_(state, sides_),
      silence_(&state->options, sides_),
      time_left_(kRunTimeMax * (1 - state->rng.Fraction() / 4)) {
  WatchHub();
  Tick();
}

void MirrorRun::Step() {
  if (follower_.has_value()) follower_->Step();
}

void MirrorRun::WatchHub() {
  const auto take = [this, last_moment = std::make_shared<base::Hlc>(0)](MirrorSide::News news) {
    silence_.NoteLife();
    if (news.fell_behind) WatchHub();
    // A hub node whose clock is set back shows keys again that had expired, and tells of none.
    const bool is_set_back =
        news.moment != 0 && base::TimeFromHlc(std::exchange(*last_moment, news.moment)) >
                                base::TimeFromHlc(news.moment) + kSetBackMin;
    const bool has_missed = has_begun_ && (news.is_first || news.fell_behind || is_set_back);
    if (has_missed && !state_.report.keeps) state_.dirty.MarkIncomplete();
    if (has_stopped_ && !mirrored_.uploads() && (has_missed || !news.changes.empty()))
      time_left_ = std::min(time_left_, kStoppedLookDelay);
    NoteNews(std::move(news), mirrored_.uploads() ? SideRole::kCopy : SideRole::kOwner, state_);
    if (std::exchange(has_begun_, true)) return Step();
    // What costs the hub least comes first.
    ReadHubClock(&state_, sides_, [this](const RangeDigests& hub) {
      fence_.Load(hub.cluster_id, [this] { ReadStart(); });
    });
  };
  hub_->Watch(mirrored_.range(), callbacks_.OnSuccess(take));
}

void MirrorRun::Tick() {
  callbacks_.After(state_.options.tick(), [this] {
    if ((time_left_ -= state_.options.tick()) <= absl::ZeroDuration())
      return callbacks_.End(absl::OkStatus());
    Tick();
    const bool is_at_rest = has_stopped_ || (follower_.has_value() && follower_->is_at_rest());
    if (follower_.has_value()) follower_->Tick();
    silence_.Tick(is_at_rest ? Silence::Mirror::kAtRest : Silence::Mirror::kWaiting);
  });
}

void MirrorRun::ReadStart() {
  start_ = {.direction = mirrored_.direction,
            .anchor = fence_.anchor(),
            .pairing = fence_.pairing(),
            .roots = {.cluster_id = fence_.cluster_id()},
            .was_stopped = state_.report.phase == MirrorPhase::kStopped};
  if (IsPaired(start_) && start_.pairing->anchor.generation == state_.confirmed)
    start_.pairing->is_confirmed = true;
  const Pairing own = IsPaired(start_) ? *start_.pairing : Pairing();
  state_.report.keeps = mirrored_.uploads() && (start_.anchor.keeps || own.anchor.keeps);
  // The hub's history may be long, and its root decides nothing.
  if (own.anchor.keeps && own.anchor.generation != Generation()) return StartUpload();
  state_.dirty.NoteSearchBegins();
  if (state_.report.keeps) state_.dirty.MarkIncomplete();
  ReadRoots(sides_, mirrored_.range(), [this](const MirrorRoots& roots) {
    start_.roots = roots;
    if (mirrored_.uploads()) return StartUpload();
    if (start_.pairing.has_value() || roots.edge.count == 0) return StartDownload();
    FindInheritance(sides_, mirrored_, roots, [this](bool is_inherited) {
      start_.is_inherited = is_inherited;
      StartDownload();
    });
  });
}

void MirrorRun::StartDownload() {
  if (!state_.resume.has_value()) {
    if (NeedsDoomedCount(start_)) {
      errand_.emplace(Way::kCount, &state_, sides_, &fence_, [this] {
        start_.doomed_count = errand_->copier().counted();
        errand_.reset();
        StartDownload();
      });
      return;
    }
    if (const absl::Status verdict = CheckStart(start_); !verdict.ok()) return Stop(verdict);
  }
  if (!IsPaired(start_) && start_.roots.edge.count == 0) {
    state_.report.agreed_at.reset();
    state_.SetGaps({mirrored_.range()});
  }
  Follow();
}

void MirrorRun::StartUpload() {
  const Pairing own = IsPaired(start_) ? *start_.pairing : Pairing();
  state_.copied = own.anchor.keeps == state_.report.keeps ? own.copied_hlc : 0;
  state_.stage = own.stage;
  if (NeedsFilling(start_) && !state_.resume.has_value()) return Fill();
  if (!state_.gaps.has_value()) state_.SetGaps({});
  if (const absl::Status verdict = CheckStart(start_); !verdict.ok()) {
    state_.needs_proof = true;  // Another disk may have sent puts.
    return state_.resume.has_value() ? ResumeUpload() : Stop(verdict);
  }
  if (!IsPaired(start_) && start_.roots.edge.count == 0) state_.report.agreed_at.reset();
  if (!IsPaired(start_) || own.anchor.generation == Generation()) return Follow();
  // The hub has missed the last generation, or was restored.
  const bool has_gone_back = HasHubGoneBack(start_);
  Generation generation = own.anchor.generation;
  // No root checks a history. So a clone must not find its generation there again, and rely on it.
  if (has_gone_back && state_.report.keeps) generation = {generation.count + 1, state_.rng.Next()};
  const auto raise = [this, generation] { fence_.SwapAnchor(generation, [this] { Follow(); }); };
  // A hub that has missed a generation looks like a copy that lacks the batch before that, too.
  const bool may_lack_keys = has_gone_back || start_.anchor.generation != generation;
  if (may_lack_keys && state_.report.keeps) state_.dirty.MarkIncomplete();
  if (!has_gone_back) return raise();
  // First, as the hub shows no sign of it afterwards.
  state_.copied = state_.proved = 0;
  state_.needs_proof = true;
  fence_.PairWith(generation, raise);
}

void MirrorRun::Stop(const absl::Status& why) {
  has_stopped_ = true;
  MirrorReport& report = state_.report;
  report.phase = MirrorPhase::kStopped;
  report.problem = state_.resume_error.ok() ? why : state_.resume_error;
  report.stop_id = StopIdOf(start_, mirrored_.prefix, edge_->facts().node_id);
  report.root.reset();
}

void MirrorRun::Follow() {
  state_.report.phase = MirrorPhase::kCatchingUp;
  state_.report.problem = state_.resume_error = absl::OkStatus();
  fence_.Pair([this] {
    state_.resume.reset();
    follower_.emplace(&state_, sides_, &fence_);
    state_.report.keeps ? follower_->Step() : follower_->Compare(start_.roots);
  });
}

// It takes no generation, as another disk may be the right one.
void MirrorRun::Fill() {
  state_.SetGaps({mirrored_.range()});
  state_.report.phase = MirrorPhase::kCatchingUp;
  state_.report.problem = absl::OkStatus();
  state_.stage = MirrorStage::kFilling;
  const auto end = [this] {
    state_.stage = MirrorStage::kCopying;
    fence_.PairWith({}, [this] {
      state_.SetGaps(errand_->copier().skipped().Gaps(mirrored_.range()));
      callbacks_.End(absl::OkStatus());
    });
  };
  fence_.PairWith({}, [this, end] { errand_.emplace(Way::kMerge, &state_, sides_, &fence_, end); });
}

// The new generation stops every other disk. This one stores it last, so that a crash before then
// leaves the mirror stopped.
void MirrorRun::ResumeUpload() {
  state_.report.phase = MirrorPhase::kCatchingUp;
  state_.report.problem = absl::OkStatus();
  ResumeOrder& order = *state_.resume;
  const Generation present = fence_.anchor().generation;
  if (order.own != present) {
    if (order.expected.value_or(present) != present)
      return GiveUpResume(absl::AbortedError("another machine was resumed meanwhile"));
    order.own = fence_.NextGeneration();
  }
  fence_.SwapAnchor(*order.own, [this, &order] {
    order.expected = order.own;
    if (order.side != ResumeSide::kEdgeOnly) {
      errand_.emplace(Way::kMerge, &state_, sides_, &fence_, [this] { EndMerge(); });
      return;
    }
    state_.stage = MirrorStage::kPruning;
    if (state_.report.keeps) state_.copied = 0;  // No comparison finds what the hub has replaced.
    PairAndEnd();
  });
}

// The upload would put its own value over any that the merge has not seen.
void MirrorRun::EndMerge() {
  if (errand_->search().has_missed_damage()) {
    return callbacks_.End(absl::UnavailableError(
        "the resume waits until a damaged key of the hub is healed or deleted"));
  }
  const Copier& copier = errand_->copier();
  if (!copier.skipped().problem().ok()) return GiveUpResume(copier.skipped().problem());
  if (copier.counted() > 0) {
    state_.report.conflict_count = copier.counted();
    return GiveUpResume(absl::FailedPreconditionError(
        absl::StrCat("it names no side, and the edge has other values than the hub for keys: ",
                     copier.counted())));
  }
  state_.stage = MirrorStage::kCopying;
  PairAndEnd();
}

void MirrorRun::GiveUpResume(const absl::Status& why) {
  state_.resume.reset();
  state_.resume_error =
      absl::AbortedError(absl::StrCat("the resume has failed, as ", why.message()));
  callbacks_.End(absl::OkStatus());
}

void MirrorRun::PairAndEnd() {
  // Another disk may have written over keys that have left the set.
  state_.dirty.MarkIncomplete();
  fence_.Pair([this] {
    state_.resume.reset();
    callbacks_.End(absl::OkStatus());
  });
}

}  // namespace slipstream::node
