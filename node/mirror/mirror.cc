#include "node/mirror/mirror.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "node/mirror/state/anchor.h"
#include "node/mirror/state/run_state.h"
#include "storage/entry.h"

namespace slipstream::node {
namespace {

constexpr int kRefusalsPerNode = 8;
constexpr absl::Duration kUndoMemory = absl::Hours(25);  // A nightly job is noticed too.

// Whether only somebody's deed will end `status`.
bool IsRefusal(const absl::Status& status) {
  const std::string reason = base::ReasonOf(status);
  return absl::IsNotFound(status) || absl::IsPermissionDenied(status) ||
         reason == base::kReasonClockWrong || reason == base::kReasonDiskFull;
}

}  // namespace

Mirror::Mirror(const MirrorOptions& options, MirrorHost* host, base::Random rng)
    : state_{.options = options, .host = *host, .rng = rng},
      edge_(host->OpenEdge()),
      callbacks_(host->executor()),
      ticked_at_(host->Now()) {
  SetHold();
  edge_->Read({PairingKeyOf(options.mirrored.prefix)}, gossip::Level::kOne,
              callbacks_.OnOutcome(std::bind_front(&Mirror::Recall, this)));
}

MirrorReport Mirror::Report() {
  edge_->FlushWatch();
  MirrorReport report;
  static_cast<MirrorProgress&>(report) = state_.progress;
  report.mirrored = mirrored();
  report.keeps = state_.keeps;
  report.phase = state_.phase();
  report.problem = ProblemOf(state_.run);
  report.gap_cause = state_.gap_cause();
  if (const auto* const stopped = std::get_if<Stopped>(&state_.run)) {
    report.stop_id = stopped->stop_id;
    report.questions = state_.questions;
  }
  report.waiting_count = state_.dirty.size();
  report.has_more_waiting = state_.dirty.has_overflowed();
  if (const DirtySet::Entry* const oldest = state_.dirty.oldest()) {
    report.waiting_since = oldest->since;
    if (mirrored().uploads()) report.root.reset();
  }
  if (report.phase == MirrorPhase::kFollowing) report.pause = absl::ZeroDuration();
  report.keeps_undoing =
      mirrored().uploads() && state_.host.Now() - report.undone_before_at < kUndoMemory;
  return report;
}

absl::Status Mirror::Resume(const ResumeOrder& order) {
  if (order.side == ResumeSide::kEdgeOnly && !mirrored().uploads()) {
    return absl::InvalidArgumentError("only an upload can keep the edge's keys");
  }
  if (state_.phase() != MirrorPhase::kStopped && !state_.resume.has_value()) {
    return absl::FailedPreconditionError(absl::StrCat(InWords(mirrored()), " is not stopped"));
  }
  run_.reset();  // It may refer to an earlier order.
  state_.resume = order;
  state_.resume_error = absl::OkStatus();
  state_.questions = {};
  state_.Take(OrderTaken());
  StartOver();
  return absl::OkStatus();
}

void Mirror::StartOver() {
  state_.progress.pause = absl::ZeroDuration();
  BeginRun();
}

void Mirror::BeginRun() {
  pause_.reset();
  run_.reset();
  absl::StatusOr<std::unique_ptr<MirrorSide>> hub = state_.host.OpenHub();
  if (!hub.ok()) return OnRunEnded(hub.status());
  run_ = std::make_unique<MirrorRun>(&state_, *std::move(hub),
                                     std::bind_front(&Mirror::OnRunEnded, this));
}

// For the time until the hub is reached. Each run reads the pairing for itself, and meets its
// errors.
void Mirror::Recall(const absl::StatusOr<std::vector<MaybeContent>>& read) {
  const absl::optional<Pairing> found =
      read.ok() && read->front().has_value() ? ParsePairing(read->front()->value) : absl::nullopt;
  const Pairing pairing = found.value_or(Pairing());
  if (pairing.agreed_at_ms != 0)
    state_.progress.agreed_at = absl::FromUnixMillis(static_cast<int64_t>(pairing.agreed_at_ms));
  state_.hub_time = state_.progress.agreed_at;
  state_.stage = pairing.stage;
  read.ok() ? state_.CoverBy(read->front()) : state_.CoverBy(read.status());
  WatchEdge();
  if (mirrored().uploads()) {
    state_.keeps = pairing.anchor.keeps;
    state_.may_keep = pairing.may_keep();
    state_.copied = pairing.copied_hlc;
    if (pairing.anchor.keeps) state_.proved = pairing.copied_hlc;
    // A pairing of version 0.4.0 has only the time.
    const base::Hlc agreed =
        base::HlcFromTime(state_.progress.agreed_at.value_or(absl::UnixEpoch()));
    FindBacklog(mirrored().range(), pairing.copied_hlc != 0 ? pairing.copied_hlc : agreed);
  }
  Tick();
  BeginRun();
}

// A member with a new disk gets it from the others, perhaps while the hub is out of reach.
void Mirror::LookForPairing() {
  const auto take = [this](const absl::StatusOr<std::vector<MaybeContent>>& read) {
    if (read.ok() && read->front().has_value() && state_.coverage.is_blank())
      state_.CoverBy(read->front());
  };
  edge_->Read({PairingKeyOf(mirrored().prefix)}, gossip::Level::kOne, callbacks_.OnOutcome(take));
}

void Mirror::WatchEdge() {
  edge_->Watch(mirrored().range(), [this](absl::StatusOr<MirrorSide::News> news) {
    SLIP_CHECK_OK(news.status());  // The edge's watch is within this process.
    if (news->fell_behind) return WatchEdge();
    if (news->is_first) {
      state_.dirty.MarkIncomplete();
      state_.needs_generation = true;
    }
    NoteNews(*std::move(news), mirrored().uploads() ? SideRole::kOwner : SideRole::kCopy, state_);
    if (run_ != nullptr && !pause_.has_value()) run_->Step();
  });
}

// Finds the keys that an earlier process has left. Only the report depends on this, so it gives up
// at an error. A run's search finds them too, but for those that have expired.
void Mirror::FindBacklog(const storage::ListRange& range, base::Hlc after) {
  const auto take = [this, after](absl::StatusOr<EdgeSide::Writes> found) {
    if (!found.ok()) return;
    const bool is_running = std::holds_alternative<Following>(state_.run);
    for (EdgeSide::Writes::Write& each : found->writes) {
      if (!is_running || storage::IsExpired(each.expires_at_ms, state_.host.Now()))
        state_.dirty.Add(std::move(each.key), base::TimeFromHlc(each.hlc));
    }
    if (found->rest.has_value()) FindBacklog(*found->rest, after);
  };
  edge_->ListWrites(range, after, callbacks_.OnOutcome(take));
}

void Mirror::Tick() {
  SetHold();
  callbacks_.After(state_.options.tick(), [this] {
    const absl::Time before = std::exchange(ticked_at_, state_.host.Now());
    // A clock that is set brings keys back or takes them away, and no watch tells of that.
    if (absl::AbsDuration(ticked_at_ - before) > state_.options.clock_skew_max) StartOver();
    if (mirrored().uploads()) edge_->FlushWatch();
    if (state_.coverage.is_blank()) LookForPairing();
    Tick();
  });
}

void Mirror::SetHold() {
  if (state_.hub_time.has_value()) edge_->LimitExpiry(*state_.hub_time);
  if (!mirrored().uploads()) return;
  edge_->SetHold(mirrored().range(), {.tombstones_after = state_.proved,
                                      .values_after = state_.copied,
                                      .is_firm = state_.may_keep});
}

void Mirror::OnRunEnded(const absl::Status& status) {
  const MirrorOptions& options = state_.options;
  absl::Duration& pause = state_.progress.pause;
  if (status.ok() || state_.phase() == MirrorPhase::kFollowing) pause = absl::ZeroDuration();
  RunFailure failure = RunFailure::kCheap;
  if (state_.phase() == MirrorPhase::kCatchingUp) failure = RunFailure::kCostly;
  if (IsRefusal(status)) failure = RunFailure::kRefused;
  pause = PauseAfter(failure, pause, std::exchange(last_failure_, failure), options);
  // Else a fleet with one wrong setting would keep the hub busy with handshakes.
  if (IsRefusal(status) && run_ != nullptr && pause > options.pause_max &&
      !state_.rng.OneIn(kRefusalsPerNode)) {
    run_->KeepNode();
  }
  state_.Take(RunEnded{status});
  pause_.emplace(state_.host.executor());
  pause_->After(absl::ZeroDuration(), [this] { run_.reset(); });  // The run is the caller.
  pause_->After(pause * (0.5 + state_.rng.Fraction() / 2), [this] { BeginRun(); });
}

}  // namespace slipstream::node
