#include "node/read/quarantine.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/io/shared_thread.h"

namespace slipstream::node {
namespace {

absl::Status InheritedError() {
  return base::WithReason(
      absl::DataLossError(
          "the key's current record was damaged on the member that this node caught up from"),
      base::kReasonRecordDamaged);
}

}  // namespace

absl::Status Quarantine::Load(storage::Engine* engine) {
  engine_ = engine;
  absl::StatusOr<QuarantinedKeys> keys = ReadQuarantineFile(fs_, directory_);
  if (!keys.ok()) return absl::IsNotFound(keys.status()) ? absl::OkStatus() : keys.status();
  Inherited read;
  for (const storage::QuarantinedKey& each : *keys) read[each.key_id] = each;
  Set(std::move(read));
  return absl::OkStatus();
}

absl::Status Quarantine::Inherit(const QuarantinedKeys& keys) {
  if (keys.empty()) return absl::OkStatus();
  absl::MutexLock lock(&change_mutex_);
  Inherited next = inherited();
  for (const storage::QuarantinedKey& each : keys) {
    if (std::max(HeldVersion(each.key_id), InheritedVersion(each.key_id)) < each.version)
      next[each.key_id] = each;
  }
  if (next.size() > kQuarantinedMax)
    return absl::ResourceExhaustedError("too many keys are in quarantine");
  return Save(std::move(next));
}

absl::Status Quarantine::Release(base::Hlc hlc) {
  if (inherited_count() == 0) return absl::OkStatus();
  absl::MutexLock lock(&change_mutex_);
  Inherited next = inherited();
  const storage::Floor floor = engine_->floor();
  for (const auto& [key_id, each] : inherited()) {
    const bool is_healed = each.version <= HeldVersion(key_id);
    const bool is_collectable = floor.Forgets(each.version.hlc, each.ends_at_ms);
    if (is_collectable && !is_healed) SLIP_RETURN_IF_ERROR(DropHidden(key_id));
    if (is_healed || is_collectable || each.version.hlc <= hlc) next.erase(key_id);
  }
  return Save(std::move(next));
}

absl::Status Quarantine::DropHidden(const base::KeyId& key_id) {
  const absl::StatusOr<storage::Record> older = engine_->GetRecord(key_id, nullptr);
  if (absl::IsNotFound(older.status()) || absl::IsDataLoss(older.status())) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(older.status());
  // A client may have written the key a moment ago.
  if (!Hides(key_id, older->version)) return absl::OkStatus();
  const storage::Record tombstone{
      .key = older->key, .version = older->version, .sequence = older->sequence, .tombstone = true};
  return engine_->Fill({tombstone}, base::TimeFromHlc(engine_->last_hlc())).status();
}

absl::Status Quarantine::Save(Inherited next) {
  if (next == inherited()) return absl::OkStatus();
  // A record that has healed a key must be on disk before the file stops naming that key.
  SLIP_RETURN_IF_ERROR(engine_->Flush(storage::Engine::FlushMode::kSync).status());
  QuarantinedKeys keys;
  for (const auto& [key_id, each] : next) keys.push_back(each);
  SLIP_RETURN_IF_ERROR(WriteQuarantineFile(fs_, directory_, keys));
  Set(std::move(next));
  return absl::OkStatus();
}

void Quarantine::Set(Inherited next) {
  Inherited touched = next;
  {
    absl::MutexLock lock(&mutex_);
    touched.merge(std::exchange(inherited_, std::move(next)));
    inherited_count_ = inherited_.size();
    NoteArrival();
  }
  for (const auto& [key_id, each] : touched) observer_.OnChange(key_id);
}

absl::StatusOr<std::shared_ptr<const Quarantine::List>> Quarantine::Current() {
  storage::NoteDiskWait("the lock of the quarantine");
  absl::MutexLock lock(&change_mutex_);
  const uint64_t arrival_count = arrival_count_;
  const uint64_t count = engine_->stats().damaged_key_count;
  if (count == 0 || count > kQuarantinedMax) {
    damaged_.clear();
  } else if (arrival_count != listed_arrival_count_ || damaged_count_ > kQuarantinedMax) {
    SLIP_ASSIGN_OR_RETURN(damaged_, engine_->ListQuarantined(kQuarantinedMax));
  } else {
    std::erase_if(damaged_, [this](const auto& each) { return !IsDamaged(each.key_id); });
  }
  damaged_count_ = count;
  Inherited all = inherited();
  for (const storage::QuarantinedKey& each : damaged_) {
    if (all[each.key_id].version < each.version) all[each.key_id] = each;
  }
  List list;
  for (auto& [key_id, each] : all) list.keys.push_back(std::move(each));
  const bool is_whole = std::max<uint64_t>(count, all.size()) <= kQuarantinedMax;
  if (!is_whole || list.keys != last()->keys) ++stamp_;
  list.stamp = is_whole ? stamp_ : 0;
  absl::MutexLock last_lock(&mutex_);
  listed_arrival_count_ = arrival_count;
  listed_count_ = list.keys.size();
  return last_ = std::make_shared<const List>(std::move(list));
}

absl::StatusOr<std::shared_ptr<const Quarantine::List>> Quarantine::Recent() {
  if (arrival_count_ != listed_arrival_count_) return Current();
  std::shared_ptr<const List> list = last();
  return list->stamp == 0 ? Current() : list;
}

std::shared_ptr<const Quarantine::List> Quarantine::last() const {
  absl::MutexLock lock(&mutex_);
  return last_;
}

absl::Status Quarantine::Check(absl::string_view key, const base::Version& held) const {
  return inherited_count() != 0 && Hides(base::KeyIdOf(key), held) ? InheritedError()
                                                                   : absl::OkStatus();
}

absl::Status Quarantine::Check(const base::KeyId& key_id) const {
  return inherited_count() != 0 && Hides(key_id, HeldVersion(key_id)) ? InheritedError()
                                                                      : absl::OkStatus();
}

absl::Status Quarantine::CheckCondition(const base::KeyId& key_id, absl::Time now) const {
  const bool is_absent =
      ExpiredVersion(key_id, now) != base::Version() && HeldVersion(key_id) == base::Version();
  return is_absent ? absl::OkStatus() : Check(key_id);
}

base::Version Quarantine::ExpiredVersion(const base::KeyId& key_id, absl::Time now) const {
  if (listed_count_ == 0) return {};
  const std::shared_ptr<const List> list = last();
  const auto found =
      std::ranges::lower_bound(list->keys, key_id, {}, &storage::QuarantinedKey::key_id);
  const bool has_expired = found != list->keys.end() && found->key_id == key_id &&
                           found->ends_at_ms != 1 && storage::IsExpired(found->ends_at_ms, now);
  return has_expired && InheritedVersion(key_id) <= found->version ? found->version
                                                                   : base::Version();
}

Quarantine::Inherited Quarantine::inherited() const {
  absl::MutexLock lock(&mutex_);
  return inherited_;
}

base::Version Quarantine::InheritedVersion(const base::KeyId& key_id) const {
  absl::MutexLock lock(&mutex_);
  const auto found = inherited_.find(key_id);
  return found == inherited_.end() ? base::Version() : found->second.version;
}

bool Quarantine::IsDamaged(const base::KeyId& key_id) const {
  return absl::IsDataLoss(engine_->GetRecord(key_id, nullptr).status());
}

base::Version Quarantine::HeldVersion(const base::KeyId& key_id) const {
  base::Version version;
  const auto take = [&version](const storage::Entry& entry) {
    version = entry.version;
    return false;
  };
  // An error stops the engine, and the key counts as not held.
  engine_->VisitEntries({.first = key_id, .last = key_id}, take, 1).IgnoreError();
  return version;
}

}  // namespace slipstream::node
