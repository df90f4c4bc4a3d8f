#include "node/store/floor_keeper.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/marks/floor.h"
#include "gossip/marks/token.h"
#include "node/files/members_file.h"
#include "node/store/ledger_keeper.h"
#include "storage/engine.h"

namespace slipstream::node {
namespace {

constexpr int kRisesPerGrace = 4;
constexpr absl::Duration kFloorSaveInterval = absl::Seconds(10);
constexpr absl::Duration kRetryPause = absl::Seconds(1);
// So many marks are worth a floor, even if no entry is.
constexpr size_t kMarksMax = 256;
// Floor::deletes names so many actors; its own floor stands for the others.
constexpr size_t kDeletersMax = 16;

void Shorten(gossip::Token& deletes) {
  while (deletes.size() > kDeletersMax) {
    const auto named_end = deletes.end() - (deletes.floor() != 0 ? 1 : 0);
    deletes.RaiseFloor(std::min_element(deletes.begin(), named_end)->hlc);
  }
}

uint64_t HorizonMillis(absl::Time horizon) {
  return static_cast<uint64_t>(std::max<int64_t>(0, absl::ToUnixMillis(horizon)));
}

}  // namespace

FloorKeeper::FloorKeeper(const Parts& parts, absl::Duration grace)
    : parts_(parts), grace_(grace), horizon_(grace) {
  const storage::Floor floor = parts.engine->floor();
  const MembersFile file = parts.members->file();
  heard_ = floor_ = {floor, file.deletes};
  heard_hlc_ = floor.hlc;
  is_sweeping_ = floor.hlc != 0;
  confirmed_ = file.confirmed;
  if (!is_stale()) parts.ledger->Raise({floor.hlc, gossip::kEveryActor});
}

absl::StatusOr<bool> FloorKeeper::Step(absl::Duration steady, absl::Time wall) {
  absl::MutexLock lock(&step_mutex_);
  if (is_sweeping_) is_sweeping_ = parts_.engine->stats().swept_floor != parts_.engine->floor();
  TakeReading(steady, Limited(steady, wall));
  if (steady < next_try_) return false;
  if (!survey_.has_value()) BeginSurvey(steady);
  if (!survey_.has_value()) return false;
  if (survey_->next.has_value() && survey_->unconfirmed.empty())
    SLIP_RETURN_IF_ERROR(Look(*survey_));
  if (!KeepDeletes(*survey_).ok()) {
    next_try_ = steady + kRetryPause;
    return false;
  }
  if (survey_->next.has_value()) return true;

  const Survey survey = *std::exchange(survey_, absl::nullopt);
  next_survey_ = steady + grace_ / kRisesPerGrace;
  if (survey.is_needed && IsAllowed(survey.floor) && !Raise(survey.floor).ok())
    next_try_ = steady + kRetryPause;
  return false;
}

void FloorKeeper::LimitExpiry(absl::Time passed) {
  absl::MutexLock lock(&mutex_);
  passed_ = std::max(passed_, passed);
}

absl::Time FloorKeeper::Limited(absl::Duration steady, absl::Time wall) {
  absl::MutexLock lock(&mutex_);
  if (passed_ == absl::InfinitePast()) return wall;
  limit_origin_ = std::max(limit_origin_, passed_ - steady);
  return std::min(wall, limit_origin_ + steady);
}

void FloorKeeper::TakeReading(absl::Duration steady, absl::Time wall) {
  if (const absl::optional<absl::Time> horizon = horizon_.Observe(wall, steady)) {
    last_horizon_ = *horizon;
    wants_floor_ = parts_.engine->stats().may_have_mortals;
    absl::MutexLock lock(&mutex_);
    offer_.expiry_horizon_ms = HorizonMillis(*horizon);
  }
  // At each step, so that the limit follows a clock that is set back at once.
  const bool may_drop = last_horizon_.has_value() && !parts_.clock->is_disputed();
  parts_.engine->AllowDroppingExpired(may_drop ? std::min(*last_horizon_, wall)
                                               : absl::UnixEpoch());
  if (steady >= next_save_) {
    next_save_ = steady + std::min(kFloorSaveInterval, grace_ / (2 * kRisesPerGrace));
    const base::Hlc stable = parts_.ledger->stable();
    // What could not be saved is not offered: the keeper of the file tells why.
    const bool is_new =
        SaveLocked({}).ok() && (stables_.empty() || stables_.back().second != stable);
    if (is_new) stables_.emplace_back(steady, stable);
    absl::MutexLock lock(&mutex_);
    if (is_new) prompt_offer_.hlc = stable;
    prompt_offer_.expiry_horizon_ms = HorizonMillis(wall - grace_);
  }
  while (stables_.size() > 1 && stables_[1].first <= steady - grace_) stables_.pop_front();
  if (stables_.empty() || stables_.front().first > steady - grace_ || !last_horizon_.has_value())
    return;
  absl::MutexLock lock(&mutex_);
  offer_.hlc = stables_.front().second;
}

absl::Status FloorKeeper::Save() {
  absl::MutexLock lock(&step_mutex_);
  return SaveLocked({});
}

absl::Status FloorKeeper::SaveLocked(const gossip::Token& deletes) {
  const base::Hlc stable = parts_.ledger->stable();
  storage::Lsn lsn = 0;
  if (stable > parts_.members->file().stable) {
    SLIP_ASSIGN_OR_RETURN(lsn, parts_.engine->Flush(storage::Engine::FlushMode::kSync));
  }
  return parts_.members->Change([&](MembersFile& file) {
    if (file.epoch.number == 0) return;
    if (stable > file.stable) {
      file.stable = stable;
      file.lsn = lsn;
    }
    file.confirmed = confirmed_;
    if (!deletes.empty()) file.deletes = deletes;
  });
}

void FloorKeeper::TakePermitted(Survey& survey) const {
  gossip::Floor& floor = survey.floor;
  const auto grace_ms = static_cast<uint64_t>(absl::ToInt64Milliseconds(grace_));
  // Else the floor's horizon is still to come by some member's clock.
  if (floor.expiry_horizon_ms <= permitted_.expiry_horizon_ms + grace_ms)
    return floor.Add(permitted_);
  // There is room for one earlier pair. To join two that are far apart would cost the keys between
  // them, so the floor rests until the clocks have passed the lesser horizon.
  if (permitted_.hlc <= floor.hlc || floor.earlier_horizon_ms > floor.expiry_horizon_ms + grace_ms)
    return;
  floor.Restart(permitted_);
  survey.is_needed = true;
}

void FloorKeeper::BeginSurvey(absl::Duration steady) {
  Survey survey;
  {
    absl::MutexLock lock(&mutex_);
    survey = {.floor = heard_, .is_needed = !heard_.IsLevelWith(floor_)};
    // A higher floor frees nothing sooner while the last one is being swept.
    if (!survey.is_needed && !is_sweeping_ && steady >= next_survey_ && permitted_.hlc != 0)
      TakePermitted(survey);
    if (survey.floor.IsLevelWith(floor_)) return;
    if (floor_.hlc < wanted_hlc_ && wanted_hlc_ <= survey.floor.hlc) survey.is_needed = true;
  }
  if (parts_.ledger->mark_count() > kMarksMax) survey.is_needed = true;
  // The survey does not see them, and only the floor ends their quarantine.
  const auto quarantined = parts_.quarantine->last();
  for (const storage::QuarantinedKey& each : quarantined->keys)
    survey.is_needed = survey.is_needed || survey.floor.Forgets(each.version.hlc, each.ends_at_ms);
  survey.is_of_stale = is_stale();
  if (!parts_.engine->stats().may_have_mortals) survey.next.reset();
  survey_ = std::move(survey);
}

// A new epoch takes back what the last one has permitted.
bool FloorKeeper::IsAllowed(const gossip::Floor& floor) const {
  absl::MutexLock lock(&mutex_);
  return floor.hlc <= std::max(heard_.hlc, permitted_.hlc);
}

absl::Status FloorKeeper::Look(Survey& survey) const {
  const auto note = [&](const storage::Entry& entry) {
    survey.is_needed = true;
    // The others have named the deletes that they have seen. They may have missed those of a stale
    // node.
    if (!survey.is_of_stale) {
      survey.floor.deletes.Add(entry.version);
    } else if (entry.tombstone && IsUnconfirmed(entry.version)) {
      survey.unconfirmed.push_back(entry.key_id);
    }
  };
  SLIP_ASSIGN_OR_RETURN(survey.next,
                        parts_.engine->VisitCollectable(survey.floor, *survey.next, note));
  return absl::OkStatus();
}

absl::Status FloorKeeper::KeepDeletes(Survey& survey) const {
  std::vector<storage::Record> deletes;
  for (const base::KeyId& key_id : survey.unconfirmed) {
    absl::StatusOr<storage::Record> record = parts_.engine->GetRecord(key_id, nullptr);
    if (absl::IsNotFound(record.status()) || absl::IsDataLoss(record.status())) continue;
    SLIP_RETURN_IF_ERROR(record.status());
    if (record->tombstone) deletes.push_back(*std::move(record));
  }
  SLIP_RETURN_IF_ERROR(parts_.discarder->KeepUnconfirmed(deletes));
  survey.unconfirmed.clear();
  return absl::OkStatus();
}

absl::Status FloorKeeper::Raise(gossip::Floor floor) {
  Shorten(floor.deletes);
  // First, so that a crash cannot leave a floor above the stable mark: that is a stale node's.
  SLIP_RETURN_IF_ERROR(SaveLocked(floor.deletes));
  {
    absl::MutexLock lock(&mutex_);
    floor_.deletes = floor.deletes;
  }
  {
    absl::MutexLock lock(&rise_mutex_);
    is_sweeping_ = true;
    SLIP_RETURN_IF_ERROR(parts_.engine->RaiseFloor(floor));
  }
  if (floor.hlc <= parts_.ledger->stable()) parts_.ledger->Raise({floor.hlc, gossip::kEveryActor});
  Hear(floor);
  absl::MutexLock lock(&mutex_);
  floor_ = std::move(floor);
  return absl::OkStatus();
}

void FloorKeeper::Hear(const gossip::Floor& floor) {
  absl::MutexLock lock(&mutex_);
  heard_.Add(floor);
  Shorten(heard_.deletes);
  heard_hlc_ = heard_.hlc;
}

void FloorKeeper::Permit(const gossip::Floor& floor) {
  absl::MutexLock lock(&mutex_);
  permitted_ = floor;
}

void FloorKeeper::Hold(const std::string& holder, base::Hlc hlc) {
  absl::MutexLock lock(&mutex_);
  holds_[holder] = hlc;
}

gossip::Floor FloorKeeper::Held(gossip::Floor offer) const {
  for (const auto& [holder, hlc] : holds_) offer.hlc = std::min(offer.hlc, hlc);
  return offer;
}

void FloorKeeper::ChangeCluster(absl::FunctionRef<bool()> enter) {
  absl::MutexLock step_lock(&step_mutex_);
  if (!enter()) return;
  stables_.clear();
  survey_.reset();
  absl::MutexLock lock(&mutex_);
  permitted_ = {};
  offer_.hlc = prompt_offer_.hlc = 0;
}

gossip::Floor FloorKeeper::floor() const {
  absl::MutexLock lock(&mutex_);
  return floor_;
}

gossip::Floor FloorKeeper::offer() const {
  absl::MutexLock lock(&mutex_);
  return Held(offer_);
}

gossip::Floor FloorKeeper::prompt_offer() const {
  absl::MutexLock lock(&mutex_);
  return Held(prompt_offer_);
}

bool FloorKeeper::is_behind() const {
  absl::MutexLock lock(&mutex_);
  return !heard_.IsLevelWith(floor_);
}

}  // namespace slipstream::node
