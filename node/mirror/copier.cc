#include "node/mirror/copier.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "storage/entry.h"
#include "storage/quoted_key.h"

namespace slipstream::node {
namespace {

constexpr size_t kFirstBatchKeys = 16;
constexpr size_t kSkippedKeysMax = 1000;

}  // namespace

void ReadHubClock(MirrorState* state, const MirrorSides& sides,
                  std::function<void(absl::Time)> then) {
  const auto take = [state, sides, asked_at = state->host.Now(),
                     then = std::move(then)](const RangeDigests& hub) {
    const absl::Duration skew = std::max(asked_at - hub.clock, hub.clock - state->host.Now());
    if (!state->options.mirrored.uploads() || skew <= state->options.clock_skew_max)
      return then(hub.clock);
    sides.callbacks.End(base::WithReason(
        absl::UnavailableError(absl::StrCat("the clocks of this node and the hub are ",
                                            absl::ToInt64Seconds(skew),
                                            " s apart; set them right")),
        base::kReasonClockWrong));
  };
  sides.hub.Digest({}, gossip::Level::kOne, sides.callbacks.OnSuccess(take));
}

Copier::Copier(Way way, MirrorState* state, const MirrorSides& sides, Fence* fence, DirtySet* dirty)
    : way_(way),
      state_(*state),
      sides_(sides),
      fence_(*fence),
      dirty_(*dirty),
      keys_max_(std::clamp<size_t>(kFirstBatchKeys / state->slowness, 1,
                                   state->options.batch_keys_max)) {}

void Copier::CopyBatch(Executor::Task then) {
  dirty_.BeginBatch(keys_max_);
  work_ = Work{.then = std::move(then), .count = dirty_.batch().size()};
  std::vector<std::string> keys = Keys();
  keys.insert(keys.begin(), fence_.anchor_key());
  const auto take = sides_.callbacks.OnOutcome(std::bind_front(&Copier::TakeFromHub, this));
  sides_.hub.Read(std::move(keys), gossip::Level::kQuorum, take);
}

absl::Status Copier::problem() const {
  if (skipped_.empty())
    return has_skipped_more_ ? absl::UnknownError("it has skipped many keys") : absl::OkStatus();
  const auto& [key, why] = *skipped_.begin();
  return {why.code(),
          absl::StrCat("it skips ", storage::QuotedKey(key),
                       skipped_.size() > 1 ? " and other keys: " : ": ", why.message())};
}

void Copier::RetrySkipped() {
  for (const auto& [key, why] : skipped_) dirty_.Add(key, state_.host.Now());
  if (std::exchange(has_skipped_more_, false)) dirty_.MarkIncomplete();
}

std::vector<std::string> Copier::Keys() const {
  std::vector<std::string> keys;
  for (size_t index = 0; index < work_->count; ++index) keys.push_back(dirty_.batch()[index].key);
  return keys;
}

void Copier::TakeFromHub(absl::StatusOr<Contents> read) {
  // A new run would only add a comparison to the hub's work.
  if (base::ReasonOf(read.status()) == base::kReasonTooBusy) {
    return sides_.callbacks.After(state_.options.pause_max * state_.rng.Fraction(),
                                  [this] { EndBatch(0); });
  }
  if (!read.ok()) {
    if (OutlastsReadError(read.status(), sides_.hub)) ReadEdge(Contents(1));
    return;
  }
  const absl::Status anchored = fence_.CheckAnchor(read->front());
  if (!anchored.ok()) return sides_.callbacks.End(anchored);
  read->erase(read->begin());
  read->empty() ? ReadLargeValue() : ReadEdge(*std::move(read));
}

// The first value does not fit into one answer with the anchor.
void Copier::ReadLargeValue() {
  work_->count = 1;
  const auto take = [this](Contents read) {
    // That a key is gone is believed only beside the anchor.
    read[0].has_value() ? ReadEdge(std::move(read)) : EndBatch(0);
  };
  sides_.hub.Read(Keys(), gossip::Level::kQuorum, sides_.callbacks.OnSuccess(take));
}

void Copier::ReadEdge(Contents at_hub) {
  work_->count = at_hub.size();
  work_->at_hub = std::move(at_hub);
  const auto take = sides_.callbacks.OnOutcome(std::bind_front(&Copier::TakeFromEdge, this));
  sides_.edge.Read(Keys(), gossip::Level::kQuorum, take);
}

void Copier::TakeFromEdge(absl::StatusOr<Contents> read) {
  if (!read.ok() && !OutlastsReadError(read.status(), sides_.edge)) return;
  work_->at_edge = std::move(read).value_or(Contents(1));
  work_->count = work_->at_edge.size();
  if (way_ == Way::kDown) return Plan(state_.host.Now());
  ReadHubClock(&state_, sides_, std::bind_front(&Copier::Plan, this));
}

bool Copier::OutlastsReadError(const absl::Status& error, const MirrorSide& side) {
  if (absl::IsDataLoss(error) && work_->count == 1 && &side == &copy()) {
    work_->is_copy_damaged = true;
    return true;
  }
  absl::IsDataLoss(error) ? Isolate(error) : sides_.callbacks.End(error);
  return false;
}

void Copier::Plan(absl::Time copy_now) {
  const size_t bytes_max = state_.options.batch_bytes_max;
  const auto bytes_of = [](const MaybeContent& each) {
    return each.has_value() ? each->value.size() : 0;
  };
  for (size_t index = 0; index < work_->count; ++index) {
    work_->bytes += dirty_.batch()[index].key.size() +
                    std::max(bytes_of(work_->at_hub[index]), bytes_of(work_->at_edge[index]));
    if (index > 0 && work_->bytes > bytes_max) {
      work_->count = index;
    } else {
      PlanKey(index, copy_now);
    }
  }
  if (work_->planned.writes.empty()) return EndBatch(work_->count);
  // Only now: a copy of the disk that has this generation then has all that the batch holds.
  way_ == Way::kUp ? fence_.Advance([this] { Write(); }) : Write();
}

void Copier::PlanKey(size_t index, absl::Time copy_now) {
  const DirtySet::Entry& entry = dirty_.batch()[index];
  MaybeContent& wanted = (way_ == Way::kUp ? work_->at_edge : work_->at_hub)[index];
  const MaybeContent& held = (way_ == Way::kUp ? work_->at_hub : work_->at_edge)[index];
  skipped_.erase(entry.key);
  if (wanted.has_value() && storage::IsExpired(wanted->expires_at_ms, copy_now)) {
    if (way_ == Way::kDown &&
        storage::IsExpired(wanted->expires_at_ms, copy_now - state_.options.clock_skew_max)) {
      Skip(entry.key, absl::UnavailableError(
                          "it has long expired by this node's clock, but not by the hub's"));
    }
    wanted.reset();
  }
  if (wanted == held && !work_->is_copy_damaged) return;
  MirrorSide::Batch& planned = work_->planned;
  if (way_ == Way::kBack) {
    if (!wanted.has_value()) return;
    // Clients may write these keys meanwhile.
    if (!work_->is_copy_damaged) planned.conditions.push_back({entry.key, held});
    if (held.has_value())
      planned.writes.push_back(
          {absl::StrCat(kReplacedPrefix, entry.key, "@", absl::ToUnixMillis(copy_now)), held});
  }
  if (!wanted.has_value()) ++work_->delete_count;
  if (entry.copy_write.has_value()) ++work_->undone_count;
  planned.writes.push_back({entry.key, std::move(wanted)});
}

void Copier::Write() {
  if (way_ == Way::kUp) fence_.Guard(work_->planned);
  const auto take = [this](const absl::StatusOr<MirrorSide::Written>& written) {
    if (written.ok()) return NoteWritten(*written);
    const absl::Status& error = written.status();
    if (way_ == Way::kBack && absl::IsAborted(error)) return EndBatch(0);
    absl::IsInvalidArgument(error) ? Isolate(error) : sides_.callbacks.End(error);
  };
  copy().Write(std::move(work_->planned), sides_.callbacks.OnOutcome(take));
}

void Copier::NoteWritten(const MirrorSide::Written& written) {
  dirty_.NoteOwnWrites(written.versions);
  MirrorReport& report = state_.report;
  report.copied_count += written.versions.size();
  report.undone_count += work_->undone_count;
  if (report.phase == MirrorPhase::kCatchingUp) report.pruned_count += work_->delete_count;
  EndBatch(work_->count);
}

void Copier::Isolate(const absl::Status& error) {
  if (work_->count > 1) return EndBatch(0);
  Skip(dirty_.batch()[0].key, error);
  EndBatch(1);
}

void Copier::Skip(const std::string& key, const absl::Status& why) {
  if (skipped_.size() < kSkippedKeysMax) {
    skipped_[key] = why;
  } else {
    has_skipped_more_ = true;
  }
}

void Copier::EndBatch(size_t done_count) {
  if (done_count == 0) {
    keys_max_ = std::max<size_t>(1, work_->count / 2);
  } else if (done_count < dirty_.batch().size()) {
    keys_max_ = done_count;
  } else if (done_count == keys_max_ && work_->bytes <= state_.options.batch_bytes_max / 2) {
    keys_max_ = std::min(2 * keys_max_, state_.options.batch_keys_max);
  }
  dirty_.EndBatch(done_count);
  const Executor::Task then = std::move(work_->then);
  work_.reset();
  then();
}

}  // namespace slipstream::node
