#include "node/mirror/mirror_run.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "node/mirror/download_follower.h"
#include "node/mirror/inheritance.h"
#include "node/mirror/notes.h"
#include "node/mirror/state/run_state.h"
#include "node/mirror/upload_follower.h"

namespace slipstream::node {
namespace {

// A new run compares again, and spreads the edges over the hub's nodes.
constexpr absl::Duration kRunTimeMax = absl::Hours(24);
// A stopped download looks again so soon after a change at the hub, which may end its stop. So does
// a stopped upload while damage keeps it from fetching all keys.
constexpr absl::Duration kStoppedLookDelay = absl::Minutes(1);
constexpr absl::Duration kSetBackMin = absl::Seconds(1);

}  // namespace

void NoteNews(MirrorSide::News news, SideRole role, MirrorState& state) {
  // The hub's keys do not wait at a stopped edge, and its next run compares anyway.
  if (role == SideRole::kCopy && state.phase() == MirrorPhase::kStopped) return;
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
  if (follower_ != nullptr) follower_->Step();
}

void MirrorRun::WatchHub() {
  const auto take = [this, last_moment = std::make_shared<base::Hlc>(0)](MirrorSide::News news) {
    silence_.NoteLife();
    if (news.fell_behind) WatchHub();
    if (news.moment != 0) {
      state_.hub_time = base::TimeFromHlc(news.moment) + state_.options.clock_skew_max;
      edge_->LimitExpiry(*state_.hub_time);
    }
    // A hub node whose clock is set back shows keys again that had expired, and tells of none.
    const bool is_set_back =
        news.moment != 0 && base::TimeFromHlc(std::exchange(*last_moment, news.moment)) >
                                base::TimeFromHlc(news.moment) + kSetBackMin;
    const bool has_missed = has_begun_ && (news.is_first || news.fell_behind || is_set_back);
    if (has_missed) state_.dirty.MarkIncomplete();
    if (has_stopped_ && !mirrored_.uploads() && (has_missed || !news.changes.empty()))
      time_left_ = std::min(time_left_, kStoppedLookDelay);
    if (news.is_mended && follower_ != nullptr) follower_->LookForMissedKeys();
    if (news.is_mended && has_stopped_ && mirrored_.uploads() && NeedsFetch(start_))
      return callbacks_.End(absl::OkStatus());
    NoteNews(std::move(news), mirrored_.uploads() ? SideRole::kCopy : SideRole::kOwner, state_);
    if (std::exchange(has_begun_, true)) return Step();
    // Whatever the run fetched would hide an unsent write in those pages.
    if (mirrored_.uploads() && edge_->facts().has_unread_pages) {
      return callbacks_.End(absl::UnavailableError(
          "the upload waits until the edge's disk reads all of its log again, or until `slipctl "
          "accept-loss` at the edge gives up the rest"));
    }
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
    const bool is_at_rest = has_stopped_ || (follower_ != nullptr && follower_->is_at_rest());
    if (follower_ != nullptr) follower_->Tick();
    silence_.Tick(is_at_rest ? Silence::Mirror::kAtRest : Silence::Mirror::kWaiting);
  });
}

void MirrorRun::ReadStart() {
  start_ = {.direction = mirrored_.direction,
            .anchor = fence_.anchor(),
            .pairing = fence_.pairing(),
            .roots = {.cluster_id = fence_.cluster_id()},
            .was_stopped = state_.phase() == MirrorPhase::kStopped};
  if (IsPaired(start_) && start_.pairing->anchor.generation == state_.confirmed)
    start_.pairing->is_confirmed = true;
  const Pairing own = IsPaired(start_) ? *start_.pairing : Pairing();
  state_.keeps = mirrored_.uploads() && (start_.anchor.keeps || own.anchor.keeps);
  state_.may_keep = state_.keeps;
  if (state_.keeps) state_.Take(FoundNothingToFetch());
  // The hub's history may be long, and its root decides nothing.
  if (own.anchor.keeps && own.anchor.generation != Generation() && !own.is_suspect)
    return StartUpload();
  state_.dirty.NoteSearchBegins();
  if (state_.keeps) state_.dirty.MarkIncomplete();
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
        start_.doomed_count = errand_->copier().questions().doomed_count;
        errand_.reset();
        StartDownload();
      });
      return;
    }
    if (const absl::Status verdict = CheckStart(start_); !verdict.ok()) return Stop(verdict);
  }
  if (!IsPaired(start_) && start_.roots.edge.count == 0) {
    state_.progress.agreed_at.reset();
    state_.Take(FoundEmptyCopy());
  }
  Follow();
}

void MirrorRun::StartUpload() {
  const Pairing own = IsPaired(start_) ? *start_.pairing : Pairing();
  state_.copied = own.anchor.keeps == state_.keeps ? own.copied_hlc : 0;
  state_.stage = own.stage;
  state_.is_suspect = own.is_suspect;
  state_.resumed = own.resumed_hlc;
  if (const absl::Status verdict = CheckStart(start_); !verdict.ok()) return StartStopped(verdict);
  state_.is_suspect = false;
  if (state_.stage == MirrorStage::kFetched) state_.stage = MirrorStage::kCopying;
  if (!IsPaired(start_) && !state_.keeps) {
    // That a hub with damage is empty or equal proves nothing. The stage keeps the gap open.
    if (start_.roots.hub_has_damage) state_.stage = MirrorStage::kFilling;
    start_.roots.hub_has_damage ? state_.Take(FillBegan()) : state_.Take(FoundNothingToFetch());
  }
  if (!IsPaired(start_) && start_.roots.edge.count == 0) state_.progress.agreed_at.reset();
  const auto follow = [this] { Notes(&state_, &fence_).Clear(sides_, [this] { Follow(); }); };
  const Generation generation = own.anchor.generation;
  if (generation == Generation()) return follow();
  // The hub has missed the last generation, or was restored.
  const auto raise = [this, generation, follow] { fence_.SwapAnchor(generation, follow); };
  if (!HasHubGoneBack(start_)) return raise();
  // First, as the hub shows no sign of it afterwards.
  state_.copied = state_.proved = 0;
  state_.needs_proof = true;
  fence_.PairWith(generation, raise);
}

void MirrorRun::StartStopped(const absl::Status& why) {
  state_.needs_proof = true;  // Another disk may have sent puts.
  const auto go_on = [this, why] {
    if (state_.resume.has_value()) return ResumeUpload();
    NeedsFetch(start_) ? Fetch(why) : Stop(why);
  };
  if (!IsPaired(start_) || !HasHubGoneBack(start_)) return go_on();
  // That such a hub lacks a key proves no delete. A resume would hide that it has gone back.
  state_.copied = state_.proved = 0;
  // Notes do not count with another cluster, so they are taken again.
  if (start_.pairing->cluster_id != fence_.cluster_id() && state_.stage == MirrorStage::kFetched)
    start_.pairing->stage = state_.stage = MirrorStage::kCopying;
  fence_.PairWith(start_.pairing->anchor.generation, go_on);
}

void MirrorRun::Stop(const absl::Status& why) {
  has_stopped_ = true;
  state_.progress.root.reset();
  state_.Take(StopFound{state_.resume_error.ok() ? why : state_.resume_error,
                        StopIdOf(start_, mirrored_.prefix, edge_->facts().node_id)});
}

void MirrorRun::Follow() {
  state_.Take(FollowBegan());
  state_.resume_error = absl::OkStatus();
  state_.questions = {};
  state_.has_fetched_part = false;
  fence_.Pair([this] {
    state_.resume.reset();
    if (mirrored_.uploads()) {
      follower_ = std::make_unique<UploadFollower>(&state_, sides_, &fence_);
    } else {
      follower_ = std::make_unique<DownloadFollower>(&state_, sides_, &fence_);
    }
    state_.keeps ? follower_->Step() : follower_->Compare(start_.roots);
  });
}

// It takes no generation, as another disk may be the right one. The mark stays too: what the hub
// has not had must go on looking so.
void MirrorRun::Fetch(const absl::Status& why) {
  if (state_.has_fetched_part && start_.roots.hub_has_damage) {
    time_left_ = std::min(time_left_, kStoppedLookDelay);
    return Stop(why);
  }
  state_.keeps ? state_.Take(MergeBegan()) : state_.Take(FillBegan());
  state_.stage = FetchStageOf(start_);
  // Else its new pairing would pass for that of the first uploader.
  if (!IsPaired(start_)) state_.is_suspect = state_.stage != MirrorStage::kFilling;
  const Generation own = IsPaired(start_) ? start_.pairing->anchor.generation : Generation();
  const auto end = [this, own, why] { EndFetch(own, why); };
  fence_.PairWith(own,
                  [this, end] { errand_.emplace(Way::kFetch, &state_, sides_, &fence_, end); });
}

// A fetch that has left gaps keeps its stage, so that they outlast a restart.
void MirrorRun::EndFetch(const Generation& own, const absl::Status& why) {
  const SkippedKeys& skipped = errand_->copier().skipped();
  const PassEnded pass{.gaps = skipped.Gaps(mirrored_.range()),
                       .has_missed_damage = errand_->search().has_missed_damage()};
  state_.has_fetched_part = pass.has_missed_damage || !pass.gaps.empty();
  if (state_.has_fetched_part) {
    if (pass.has_missed_damage || absl::IsDataLoss(skipped.problem()))
      time_left_ = std::min(time_left_, kStoppedLookDelay);
    start_.pairing = fence_.pairing();
    state_.Take(pass);
    return Stop(why);
  }
  state_.stage = MirrorStage::kFetched;
  fence_.PairWith(own, [this] {
    state_.Take(PassEnded());
    callbacks_.End(absl::OkStatus());
  });
}

// The new generation stops every other disk. This one stores it last, so that a crash before then
// leaves the mirror stopped.
void MirrorRun::ResumeUpload() {
  state_.Take(MergeBegan());
  ResumeOrder& order = *state_.resume;
  const Generation present = fence_.anchor().generation;
  if (order.own != present) {
    if (order.expected.value_or(present) != present)
      return GiveUpResume(absl::AbortedError("another machine was resumed meanwhile"));
    order.own = fence_.NextGeneration();
  }
  fence_.SwapAnchor(*order.own, [this, &order] {
    order.expected = order.own;
    if (state_.keeps) state_.resumed = fence_.anchor_hlc();
    errand_.emplace(Way::kMerge, &state_, sides_, &fence_, [this] { EndMerge(); });
  });
}

// The upload would put its own value over any that the merge has not seen.
void MirrorRun::EndMerge() {
  const bool keeps_edge = state_.resume->side == ResumeSide::kEdgeOnly;
  if (errand_->search().has_missed_damage() && !keeps_edge) {
    return callbacks_.End(absl::UnavailableError(
        "the resume waits until a damaged key of the hub is healed or deleted"));
  }
  const Copier& copier = errand_->copier();
  if (!copier.skipped().problem().ok()) return GiveUpResume(copier.skipped().problem());
  state_.questions = copier.questions();
  if (const uint64_t count = state_.questions.conflict_count; count > 0) {
    return GiveUpResume(absl::FailedPreconditionError(absl::StrCat(
        "it names no side, and the edge has other values than the hub for keys: ", count)));
  }
  if (const uint64_t count = state_.questions.doomed_count; count > 0) {
    return GiveUpResume(absl::FailedPreconditionError(absl::StrCat(
        "it may delete nothing, and the edge has keys that were deleted at the hub: ", count)));
  }
  state_.stage = keeps_edge ? MirrorStage::kPruning : MirrorStage::kCopying;
  PairAndEnd();
}

void MirrorRun::GiveUpResume(const absl::Status& why) {
  state_.resume.reset();
  // The generation tells this failure from an earlier one with the same cause.
  state_.resume_error =
      absl::AbortedError(absl::StrCat("the resume has failed at generation ",
                                      fence_.anchor().generation.count, ", as ", why.message()));
  callbacks_.End(absl::OkStatus());
}

void MirrorRun::PairAndEnd() {
  state_.is_suspect = false;
  fence_.Pair([this] {
    state_.resume.reset();
    callbacks_.End(absl::OkStatus());
  });
}

}  // namespace slipstream::node
