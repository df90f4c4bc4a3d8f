#include "gossip/marks/told_conditions.h"

#include <algorithm>

namespace slipstream::gossip {

std::vector<Condition> ConditionsOf(DiskState disk) {
  switch (disk) {
    case DiskState::kFull:
      return {{Condition::Kind::kDiskFull}};
    case DiskState::kSlow:
      return {{Condition::Kind::kDiskSlow}};
    case DiskState::kHanging:
      return {{Condition::Kind::kDiskHangs}};
    case DiskState::kSound:
      break;
  }
  return {};
}

std::vector<Condition> ConditionsOf(const EpochProgress& progress) {
  std::vector<Condition> conditions = ConditionsOf(progress.disk);
  const auto add_if = [&conditions](bool holds, Condition::Kind kind) {
    if (holds) conditions.push_back({kind});
  };
  const Troubles& troubles = progress.troubles;
  add_if(troubles.has_disk_errors, Condition::Kind::kDiskErrors);
  add_if(troubles.is_disk_nearly_full && progress.disk != DiskState::kFull,
         Condition::Kind::kDiskNearlyFull);
  add_if(troubles.has_damaged_keys, Condition::Kind::kDamagedKeys);
  add_if(troubles.lacks_records, Condition::Kind::kLostRecords);
  add_if(troubles.has_wrong_clock, Condition::Kind::kClockWrong);
  add_if(troubles.has_future_versions, Condition::Kind::kFutureVersions);
  add_if(progress.is_stale, Condition::Kind::kStale);
  add_if(progress.is_recovering, Condition::Kind::kRecovering);
  return conditions;
}

Duties FindRelief(absl::Span<const std::vector<Condition>> present, size_t voter_count) {
  const auto count_able = [present](Duty duty) -> size_t {
    return std::count_if(present.begin(), present.end(),
                         [duty](const auto& conditions) { return CanRelieve(conditions, duty); });
  };
  Duties relieved;
  for (const Duty duty : kAllDuties) {
    // Another leader must be elected, and that takes a majority without this node.
    const bool is_possible = duty != Duty::kLead || 2 * count_able(Duty::kVote) > voter_count;
    relieved.Set(duty, is_possible && count_able(duty) > 0);
  }
  return relieved;
}

}  // namespace slipstream::gossip
