#include "node/mirror/mirror.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "node/mirror/anchor.h"

namespace slipstream::node {
namespace {

constexpr absl::Duration kFirstPause = absl::Milliseconds(200);
constexpr int kCostlyPauseFactor = 12;
constexpr int kRefusalsPerNode = 8;

}  // namespace

Mirror::Mirror(const MirrorOptions& options, MirrorHost* host, base::Random rng)
    : state_{.options = options, .host = *host, .rng = rng},
      edge_(host->OpenEdge()),
      callbacks_(host->executor()) {
  edge_->Read({PairingKeyOf(options.mirrored.prefix)}, gossip::Level::kOne,
              callbacks_.OnOutcome(std::bind_front(&Mirror::Recall, this)));
}

MirrorReport Mirror::Report() const {
  MirrorReport report = state_.report;
  report.waiting_count = state_.dirty.size();
  if (const DirtySet::Entry* const oldest = state_.dirty.oldest())
    report.waiting_since = oldest->since;
  return report;
}

absl::Status Mirror::Resume(ResumeKeeps keeps) {
  const MirroredPrefix& mirrored = state_.options.mirrored;
  if (keeps == ResumeKeeps::kEdge && !mirrored.uploads()) {
    return absl::InvalidArgumentError("only an upload can keep the edge's keys");
  }
  if (state_.report.phase != MirrorPhase::kStopped && !state_.resume.has_value()) {
    return absl::FailedPreconditionError(absl::StrCat(InWords(mirrored), " is not stopped"));
  }
  state_.resume = ResumeOrder{.keeps = keeps};
  state_.resume_error = absl::OkStatus();
  state_.report.phase = MirrorPhase::kConnecting;
  state_.report.problem = absl::OkStatus();
  last_pause_ = absl::ZeroDuration();
  StartOver();
  return absl::OkStatus();
}

void Mirror::StartOver() {
  pause_.reset();
  run_.reset();
  absl::StatusOr<std::unique_ptr<MirrorSide>> hub = state_.host.OpenHub();
  if (!hub.ok()) return OnRunEnded(hub.status());
  run_ = std::make_unique<MirrorRun>(&state_, *std::move(hub),
                                     std::bind_front(&Mirror::OnRunEnded, this));
}

// Only the report depends on this. Each run reads the pairing for itself, and meets its errors.
void Mirror::Recall(const absl::StatusOr<std::vector<MaybeContent>>& pairing) {
  if (pairing.ok() && pairing->front().has_value()) {
    const uint64_t agreed_at_ms =
        ParsePairing(pairing->front()->value).value_or(Pairing()).agreed_at_ms;
    if (agreed_at_ms != 0)
      state_.report.agreed_at = absl::FromUnixMillis(static_cast<int64_t>(agreed_at_ms));
  }
  WatchEdge();
  StartOver();
}

void Mirror::WatchEdge() {
  const MirroredPrefix& mirrored = state_.options.mirrored;
  const auto take = [this, &mirrored](absl::StatusOr<MirrorSide::News> news) {
    SLIP_CHECK_OK(news.status());  // The edge's watch is within this process.
    if (news->fell_behind) WatchEdge();
    if (news->is_first && mirrored.uploads() && !is_finding_backlog_) FindBacklog(mirrored.range());
    NoteNews(*std::move(news), mirrored.uploads() ? SideRole::kOwner : SideRole::kCopy, state_);
    if (run_ != nullptr && !pause_.has_value()) run_->Step();
  };
  edge_->Watch(mirrored.range(), callbacks_.OnOutcome(take));
}

// Finds the keys that were put since the last agreement, and that no watch has told of. Only the
// report depends on this, so it gives up at an error, or when a comparison can do it better.
void Mirror::FindBacklog(storage::ListRange range) {
  const auto take = [this, end = range.end](const absl::StatusOr<MirrorSide::Page>& page) {
    is_finding_backlog_ = false;
    const MirrorReport& report = state_.report;
    const bool is_running =
        report.phase == MirrorPhase::kCatchingUp || report.phase == MirrorPhase::kFollowing;
    if (!page.ok() || is_running) return;
    for (const KeyAndVersion& each : page->keys) {
      const absl::Time written_at = base::TimeFromHlc(each.version.hlc);
      if (written_at > report.agreed_at) state_.dirty.Add(each.key, written_at);
    }
    if (!page->is_last) FindBacklog({page->keys.back().key, end});
  };
  is_finding_backlog_ = true;
  edge_->List(range, state_.options.comparison.page_keys_max, callbacks_.OnOutcome(take));
}

void Mirror::OnRunEnded(const absl::Status& status) {
  MirrorReport& report = state_.report;
  const bool was_in_vain = report.phase == MirrorPhase::kCatchingUp;
  if (status.ok() || report.phase == MirrorPhase::kFollowing) last_pause_ = absl::ZeroDuration();
  last_pause_ = std::min(std::max(2 * last_pause_, kFirstPause),
                         state_.options.pause_max * (was_in_vain ? kCostlyPauseFactor : 1));
  if (status.ok()) state_.slowness = 1;
  // Else a fleet with one wrong setting would keep the hub busy with handshakes.
  const bool is_refused = absl::IsNotFound(status) || absl::IsPermissionDenied(status) ||
                          base::ReasonOf(status) == base::kReasonClockWrong;
  if (is_refused && last_pause_ >= state_.options.pause_max && !state_.rng.OneIn(kRefusalsPerNode))
    run_->KeepNode();
  if (report.phase != MirrorPhase::kStopped) {
    report.phase = MirrorPhase::kConnecting;
    report.problem = status;
  }
  pause_.emplace(state_.host.executor());
  pause_->After(absl::ZeroDuration(), [this] { run_.reset(); });  // The run is the caller.
  pause_->After(last_pause_ * (0.5 + state_.rng.Fraction() / 2), [this] { StartOver(); });
}

}  // namespace slipstream::node
