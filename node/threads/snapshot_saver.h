// SnapshotSaver: gives snapshots of a running node to the operator: whether it is fit for one, what
// one carries, where it may be saved, and when the last was made. What they are:
// storage/snapshot/snapshot.h. Knows no gRPC.
#ifndef SLIPSTREAM_NODE_THREADS_SNAPSHOT_SAVER_H_
#define SLIPSTREAM_NODE_THREADS_SNAPSHOT_SAVER_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "node/backup/if_behind.h"
#include "node/replica/replica.h"
#include "storage/engine/snapshot_source.h"
#include "storage/io/file_system.h"
#include "storage/snapshot/snapshot.h"

namespace slipstream::node {

// Says why a copy of the data of `replica` would lack keys or hold deleted ones, at the wall
// clock's time `now`. UNAVAILABLE, with the reason NODE_STALE or NODE_BEHIND. Thread-safe.
absl::Status CheckFitForBackup(const Replica& replica, absl::Time now);

struct SnapshotOrder {
  absl::Time now;  // By the wall clock.
  IfBehind if_behind = IfBehind::kRefuse;
  std::string host_name = {};  // These two as in OriginFile.
  std::string endpoint = {};
};

// One moment of a node's data, and what a snapshot of it carries. The replica must outlive it.
struct PinnedSnapshot {
  // That of a stale node has no floor, so its root need not be the node's.
  storage::SnapshotSource source;
  std::map<std::string, std::string> attachments;  // As in storage::SnapshotOptions.
  absl::Time created_at;
  bool was_forced = false;  // The node was behind.
};

// Thread-safe.
class SnapshotSaver {
 public:
  // `fs` and `replica`, whose store is in `data_directory`, must outlive it.
  SnapshotSaver(storage::FileSystem* fs, Replica* replica, std::string data_directory)
      : fs_(fs), replica_(replica), data_directory_(std::move(data_directory)) {}

  // Pins the present moment. Errors as CheckFitForBackup, unless the order allows that, and as
  // Engine::PinSnapshot.
  absl::StatusOr<PinnedSnapshot> Pin(const SnapshotOrder& order);

  // Saves a snapshot below `directory`, an absolute path. Reads the whole log, on the caller's
  // thread, with a 16th of the memory limit for it; writes go on meanwhile. INVALID_ARGUMENT
  // (SNAPSHOT_PATH) if the path is not absolute or leads into the data directory;
  // FAILED_PRECONDITION (SNAPSHOT_BUSY) while another one is being saved; UNAVAILABLE (DRAINING) if
  // Stop was called; others as Pin and SaveSnapshot.
  absl::StatusOr<storage::SavedSnapshot> Save(absl::string_view directory,
                                              const SnapshotOrder& order);

  // A snapshot of `pinned` is whole and durable somewhere. One that was forced does not count: it
  // must not silence the alert for a cluster without a good backup.
  void NoteBackup(const PinnedSnapshot& pinned);
  // The moment of the last one that counted, in Unix milliseconds; 0: there was none.
  int64_t last_backup_at_ms() const { return last_backup_at_ms_.load(); }

  // Ends the save that is under way soon, and later ones at once.
  void Stop() { is_stopped_ = true; }

 private:
  storage::FileSystem* const fs_;
  Replica* const replica_;
  const std::string data_directory_;
  std::atomic<bool> is_busy_{false};
  std::atomic<bool> is_stopped_{false};
  std::atomic<int64_t> last_backup_at_ms_{0};
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_THREADS_SNAPSHOT_SAVER_H_
