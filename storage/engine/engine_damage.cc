// Damage that a start has found: how it is named, when it is accepted, and when it is over.

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "base/coding.h"
#include "base/digest.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/engine/engine_impl.h"

namespace slipstream::storage {
namespace {

// Damaged ranges that a refusal spells out.
constexpr size_t kRangesShownMax = 8;

std::string Describe(const DamagedRange& range) {
  const std::string records =
      range.is_open_ended ? absl::StrFormat("the records from %d on", range.first_lsn)
                          : absl::StrFormat("%d of the records %d to %d", range.lost_count(),
                                            range.first_lsn, range.last_lsn);
  // A segment that is missing has no offsets.
  if (range.end_offset == 0) return absl::StrFormat("%s (%s)", records, range.cause);
  return absl::StrFormat("%s (segment %d, offsets %d to %d; %s)", records, range.segment_number,
                         range.first_offset, range.end_offset, range.cause);
}

std::string SayHowManyAreLost(const std::vector<DamagedRange>& damaged) {
  uint64_t lost_count = 0;
  bool is_least = false;
  for (const DamagedRange& range : damaged) {
    lost_count += range.lost_count();
    is_least = is_least || range.is_open_ended;
  }
  return absl::StrFormat("%s%d %s lost", is_least ? "at least " : "", lost_count,
                         lost_count == 1 ? "record is" : "records are");
}

}  // namespace

uint64_t DamageId(const std::vector<DamagedRange>& ranges) {
  std::string losses;
  for (const DamagedRange& range : ranges) {
    if (range.lost_count() == 0) continue;
    for (const uint64_t number : {range.first_lsn, range.last_lsn, range.salvaged_count}) {
      losses.resize(losses.size() + sizeof(number));
      base::StoreLittle(number, losses.data() + losses.size() - sizeof(number));
    }
  }
  if (losses.empty()) return 0;
  return std::max<uint64_t>(1, base::LoadLittle<uint64_t>(base::Sha256(losses).bytes.data()));
}

// Refuses damage that cost records, unless it may be served around or was accepted before.
absl::Status EngineImpl::JudgeDamage(const std::vector<DamagedRange>& damaged) const {
  if (identity_.Accepts(DamageId(damaged))) return absl::OkStatus();
  if (options_.on_damage != OnDamage::kRefuse) return absl::OkStatus();
  std::vector<std::string> shown;
  for (const DamagedRange& range : damaged) {
    if (range.lost_count() != 0 && shown.size() < kRangesShownMax) shown.push_back(Describe(range));
  }
  return base::WithReason(
      absl::DataLossError(absl::StrFormat(
          "%s: the log is damaged; %s: %s. A node with peers serves the rest and heals from them; "
          "alone, restore a backup or accept the loss.",
          directory_, SayHowManyAreLost(damaged), absl::StrJoin(shown, ", "))),
      base::kReasonLogDamaged);
}

// Decides whether the damage that this start has found is an open loss.
void EngineImpl::JudgeLoss(uint64_t damage_id) {
  const bool was_open = identity_.has_open_loss();
  has_open_loss_ = damage_id != 0 && options_.on_damage != OnDamage::kServeRest &&
                   (was_open || !identity_.Accepts(damage_id));
  report_.open_loss_id = has_open_loss_ ? damage_id : 0;
  report_.has_regained = was_open && damage_id == 0;
}

absl::Status EngineImpl::AcceptLoss() {
  absl::MutexLock lock(&maintain_mutex_);
  if (!has_open_loss_) return absl::OkStatus();
  // What has replaced the lost records is durable before those are given up.
  SLIP_RETURN_IF_ERROR(log_->Flush(Log::Mode::kSync).status());
  if (report_.manifest_damaged) {
    const absl::Status removed = fs_->Remove(JoinPath(directory_, kManifestFileName));
    if (!absl::IsNotFound(removed)) SLIP_RETURN_IF_ERROR(removed);
  }
  Identity accepting = identity_;
  accepting.flags &= ~kIdentityFlagOpenLoss;
  SLIP_RETURN_IF_ERROR(WriteIdentity(fs_, directory_, accepting));
  identity_.flags = accepting.flags;
  has_open_loss_ = false;
  return absl::OkStatus();
}

// The next start finds the accepted damage with that of `segment` or without, and must know both.
absl::Status EngineImpl::PrepareDrop(const SealedSegment& segment) {
  if (!segment.damaged) return absl::OkStatus();
  // Only the oldest is dropped, so the damaged segments before it are gone.
  const auto damage_from = [this](uint64_t segment_number) {
    std::vector<DamagedRange> ranges = report_.damaged;
    std::erase_if(ranges, [segment_number](const DamagedRange& range) {
      return range.end_offset != 0 && range.segment_number < segment_number;
    });
    return DamageId(ranges);
  };
  const uint64_t remaining = damage_from(segment.link.number + 1);
  if (remaining == 0 || remaining == damage_from(segment.link.number)) return absl::OkStatus();
  identity_.accepted_damage = damage_from(segment.link.number);
  identity_.remaining_damage = remaining;
  return WriteIdentity(fs_, directory_, identity_);
}

}  // namespace slipstream::storage
