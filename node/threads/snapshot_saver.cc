#include "node/threads/snapshot_saver.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <system_error>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "gossip/condition.h"
#include "gossip/marks/level.h"
#include "node/backup/merkle_entry_hasher.h"
#include "node/backup/origin_file.h"
#include "node/files/marks_file.h"
#include "node/store/replica_store.h"
#include "storage/snapshot/snapshot_reader.h"

namespace slipstream::node {
namespace {

constexpr uint64_t kMemoryLimitDivisor = 16;
// With less, a large log would be read too often.
constexpr uint64_t kEntryBytesMin = 8 << 20;

absl::Status RefusePath(absl::string_view directory, absl::string_view why) {
  return base::WithReason(absl::InvalidArgumentError(
                              absl::StrCat("\"", absl::Utf8SafeCHexEscape(directory), "\" ", why)),
                          base::kReasonSnapshotPath);
}

// Returns `path` as far as the file system knows it, symbolic links resolved, the rest as it is.
std::filesystem::path Resolve(absl::string_view path) {
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(std::string(path), error);
  std::filesystem::path resolved = std::filesystem::weakly_canonical(absolute, error);
  if (error) resolved = absolute.lexically_normal();
  // "/a/" has an empty last part, which "/a" has not.
  return resolved.has_filename() ? resolved : resolved.parent_path();
}

bool IsWithin(const std::filesystem::path& inner, const std::filesystem::path& outer) {
  return std::mismatch(outer.begin(), outer.end(), inner.begin(), inner.end()).first == outer.end();
}

// What a save may take for entries, on top of the node's memory limit; 0: there is none.
uint64_t EntryBytesMax(uint64_t memory_limit_bytes) {
  const uint64_t most = storage::SnapshotReadOptions{}.entry_bytes_max;
  if (memory_limit_bytes == 0) return most;
  return std::clamp(memory_limit_bytes / kMemoryLimitDivisor, kEntryBytesMin, most);
}

// Says that nothing is being saved, at the end.
class BusyMark {
 public:
  explicit BusyMark(std::atomic<bool>& mark) : mark_(mark) {}
  ~BusyMark() { mark_ = false; }
  BusyMark(const BusyMark&) = delete;
  BusyMark& operator=(const BusyMark&) = delete;

 private:
  std::atomic<bool>& mark_;
};

}  // namespace

absl::Status CheckFitForBackup(const Replica& replica, absl::Time now) {
  const gossip::Fitness fitness = replica.FitnessAt(now);
  const gossip::Condition* const obstacle = fitness.Obstacle(gossip::Duty::kBackUp);
  if (obstacle == nullptr) return absl::OkStatus();
  const absl::Status refusal = RefusalFor(*obstacle);
  const bool is_stale = obstacle->kind == gossip::Condition::Kind::kStale;
  return is_stale ? refusal : base::WithReason(refusal, kReasonNodeBehind);
}

absl::StatusOr<PinnedSnapshot> SnapshotSaver::Pin(const SnapshotOrder& order) {
  ReplicaStore& store = replica_->store();
  const bool lacks_records = store.lacks_records();
  absl::Status fitness = CheckFitForBackup(*replica_, order.now);
  if (order.if_behind == IfBehind::kRefuse) SLIP_RETURN_IF_ERROR(fitness);
  // Before the snapshot is pinned, so that it has all that the marks cover. A key in quarantine is
  // covered and missing.
  PinnedSnapshot pinned{.created_at = order.now};
  pinned.attachments.emplace(kMarksFileName, store.keeper().MarksForSnapshot());
  if (!store.CheckUndamaged().ok()) pinned.attachments.clear();
  SLIP_ASSIGN_OR_RETURN(pinned.source, replica_->engine().PinSnapshot());
  // It may have heard of a floor meanwhile.
  if (store.floors().is_stale()) fitness = StaleError();
  if (order.if_behind == IfBehind::kRefuse) SLIP_RETURN_IF_ERROR(fitness);
  if (base::ReasonOf(fitness) == gossip::kReasonNodeStale || store.members().saved()->is_pooled ||
      lacks_records) {
    // They would vouch for which keys were deleted. Without them, a node that is restored from the
    // snapshot is stale in its turn.
    pinned.source.floor = {};
    pinned.attachments.clear();
  }
  pinned.was_forced = !fitness.ok();
  pinned.attachments.emplace(kOriginFileName,
                             EncodeOriginFile({.cluster_id = store.scope().cluster_id,
                                               .host_name = order.host_name,
                                               .endpoint = order.endpoint,
                                               .problem = std::string(fitness.message())}));
  return pinned;
}

void SnapshotSaver::NoteBackup(const PinnedSnapshot& pinned) {
  if (!pinned.was_forced) last_backup_at_ms_ = absl::ToUnixMillis(pinned.created_at);
}

absl::StatusOr<storage::SavedSnapshot> SnapshotSaver::Save(absl::string_view directory,
                                                           const SnapshotOrder& order) {
  if (!absl::StartsWith(directory, "/")) return RefusePath(directory, "is no absolute path");
  // The system would take it for the end of the path.
  if (absl::StrContains(directory, '\0')) return RefusePath(directory, "has a byte 0 in it");
  if (IsWithin(Resolve(directory), Resolve(data_directory_))) {
    return RefusePath(directory, "is in the data directory: a snapshot must be elsewhere");
  }
  if (is_busy_.exchange(true)) {
    return base::WithReason(absl::FailedPreconditionError("another snapshot is being saved"),
                            base::kReasonSnapshotBusy);
  }
  const BusyMark mark(is_busy_);
  SLIP_ASSIGN_OR_RETURN(const PinnedSnapshot pinned, Pin(order));
  MerkleEntryHasher hasher;
  absl::StatusOr<storage::SavedSnapshot> saved = storage::SaveSnapshot(
      fs_, pinned.source, directory,
      {.node_name = replica_->options().name,
       .now = pinned.created_at,
       .read = {.entry_bytes_max = EntryBytesMax(replica_->options().storage.memory_limit_bytes),
                .stopped = &is_stopped_},
       .attachments = pinned.attachments,
       .new_damage = storage::NewDamage::kAccept},
      hasher);
  if (saved.ok()) NoteBackup(pinned);
  if (!absl::IsCancelled(saved.status())) return saved;
  return base::WithReason(
      absl::UnavailableError("the node is shutting down, and the snapshot was not finished"),
      base::kReasonDraining);
}

}  // namespace slipstream::node
