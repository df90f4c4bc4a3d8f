#include "node/store/restore_watch.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/status_macros.h"

namespace slipstream::node {
namespace {

using Entries = std::vector<absl::optional<storage::Entry>>;

uint64_t EndAfter(absl::Time now) {
  return static_cast<uint64_t>(absl::ToUnixMillis(now + RestoreWatch::kWatchTime));
}

// Returns the keys of those `records` that are below `hlc`, each once.
std::vector<absl::string_view> KeysBelow(absl::Span<const storage::Record> records, base::Hlc hlc) {
  std::vector<absl::string_view> keys;
  for (const storage::Record& record : records) {
    if (record.version.hlc < hlc) keys.push_back(record.key);
  }
  std::sort(keys.begin(), keys.end());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  return keys;
}

}  // namespace

absl::Status RestoreWatch::Load() {
  const absl::StatusOr<RestoredFile> file = ReadRestoredFile(fs_, directory_);
  if (absl::IsNotFound(file.status()) || absl::IsDataLoss(file.status())) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(file.status());
  absl::MutexLock step_lock(&step_mutex_);
  absl::MutexLock lock(&mutex_);
  file_ = saved_ = *file;
  restored_hlc_ =
      base::HlcFromTime(absl::FromUnixMillis(static_cast<int64_t>(file->restored_at_ms)));
  return absl::OkStatus();
}

absl::StatusOr<storage::WriteResult> RestoreWatch::Watch(absl::Span<const storage::Record> records,
                                                         absl::Time now, Apply apply) {
  const base::Hlc restored_hlc = restored_hlc_.load(std::memory_order_relaxed);
  if (restored_hlc == 0) return apply();
  const std::vector<absl::string_view> keys = KeysBelow(records, restored_hlc);
  if (keys.empty()) return apply();

  absl::MutexLock applying_lock(&applying_mutex_);
  SLIP_ASSIGN_OR_RETURN(const Entries before, engine_.GetEntries(keys));
  absl::StatusOr<storage::WriteResult> result = apply();
  if (!result.ok() || result->applied_count == 0) return result;
  SLIP_ASSIGN_OR_RETURN(const Entries after, engine_.GetEntries(keys));

  absl::MutexLock lock(&mutex_);
  if (!file_.has_value()) return result;
  for (size_t index = 0; index < keys.size(); ++index) {
    const absl::optional<storage::Entry>& had = before[index];
    const absl::optional<storage::Entry>& has = after[index];
    const bool was_restored =
        had.has_value() && !storage::IsHidden(*had, now) && had->version.hlc <= file_->snapshot_hlc;
    if (!was_restored || (has.has_value() && has->version.hlc >= restored_hlc)) continue;
    // What a stale node discards leaves no entry.
    const bool is_deleted = !has.has_value() || storage::IsHidden(*has, now);
    if (!is_deleted && has->value_digest == had->value_digest) continue;
    ++(is_deleted ? file_->deleted_key_count : file_->replaced_key_count);
    file_->ends_at_ms = EndAfter(now);
  }
  return result;
}

void RestoreWatch::Step(absl::Time wall) {
  {
    absl::MutexLock lock(&mutex_);
    if (file_.has_value() && file_->ends_at_ms == 0) file_->ends_at_ms = EndAfter(wall);
    if (file_.has_value() && storage::IsExpired(file_->ends_at_ms, wall)) {
      file_.reset();
      restored_hlc_ = 0;
    }
  }
  Save();
}

void RestoreWatch::Save() {
  absl::MutexLock lock(&step_mutex_);
  const absl::optional<RestoredFile> file = report();
  // The directory of an engine that has failed may be another's by now.
  if (file == saved_ || !engine_.status().ok()) return;
  // If a crash takes the removal back, the time in the file ends the watch again.
  const absl::Status status = file.has_value()
                                  ? WriteRestoredFile(fs_, directory_, *file)
                                  : fs_->Remove(storage::JoinPath(directory_, kRestoredFileName));
  if (status.ok() || absl::IsNotFound(status)) saved_ = file;
}

absl::optional<RestoredFile> RestoreWatch::report() const {
  absl::MutexLock lock(&mutex_);
  return file_;
}

}  // namespace slipstream::node
