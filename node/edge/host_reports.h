// HostReports: what the runs of `slipctl sync` have told a cluster. The node that a sync asks keeps
// its report in an ordinary key, so every member can list it. Format: docs/internals/folders.md.
#ifndef SLIPSTREAM_NODE_EDGE_HOST_REPORTS_H_
#define SLIPSTREAM_NODE_EDGE_HOST_REPORTS_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "base/version.h"
#include "node/edge/task_loop.h"
#include "node/service/service.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

inline constexpr absl::string_view kHostRecordPrefix = "folder-host:";
inline constexpr size_t kFolderReportBytesMax = 4 << 10;

struct HostReportOptions {
  size_t folders_max = 10'000;  // That are reported at this node.
  size_t of_one_caller_max = 2'000;
  bool is_of_one_machine = false;  // As at an edge. Then the names of hosts tell nothing apart.
  absl::Duration silence_max = absl::Seconds(35);
  absl::Duration sweep_period = absl::Milliseconds(500);
};

// Thread-safe.
class HostReports {
 public:
  // Both must outlive this object, and the loop must stop before it goes.
  HostReports(const Service* service, TaskLoop* loop, const HostReportOptions& options)
      : service_(*service), loop_(*loop), options_(options) {}

  // Notes a report of the certificate `caller`, and may wait for the disk. INVALID_ARGUMENT
  // (MESSAGE_INVALID) if it is too long; RESOURCE_EXHAUSTED (TOO_BUSY) for a folder too many.
  absl::Status Take(const std::string& caller, const v1::FolderReport& report)
      ABSL_LOCKS_EXCLUDED(mutex_);

  // Returns the hosts of all members. Their only state is SILENT. It may wait for the disk. Errors
  // as EdgeRoster::Read.
  absl::StatusOr<std::vector<v1::FolderHost>> Read() const;

  // For an edge that starts: takes the stored hosts for its own, and silent, so that none is
  // forgotten. Errors as Read.
  absl::Status Recall() ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns those of this node, without waiting.
  std::vector<v1::FolderHost> Own() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Guest {
    std::string caller;
    v1::FolderHost host;
    absl::Duration heard_at;  // Both by the steady clock.
    absl::Duration stored_at = -absl::InfiniteDuration();
    base::Version stored = {};
  };
  struct Record {
    v1::FolderHost host;
    base::Version version;
  };

  absl::StatusOr<std::vector<Record>> ReadRecords() const;
  absl::StatusOr<std::string> ChooseKey(const std::string& caller, const v1::FolderReport& report)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(turn_) ABSL_LOCKS_EXCLUDED(mutex_);
  absl::Status CheckRoom(const std::string& caller) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool IsOwn(const std::string& key, const Guest& guest) const;
  absl::Status Store(const std::string& key, Guest guest) ABSL_EXCLUSIVE_LOCKS_REQUIRED(turn_)
      ABSL_LOCKS_EXCLUDED(mutex_);
  void SweepLater() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Sweep() ABSL_LOCKS_EXCLUDED(turn_, mutex_);

  const Service& service_;
  TaskLoop& loop_;
  const HostReportOptions options_;
  absl::Mutex turn_ ABSL_ACQUIRED_BEFORE(mutex_);  // Held while a record is written.
  mutable absl::Mutex mutex_;
  std::map<std::string, Guest> guests_ ABSL_GUARDED_BY(mutex_);  // By their keys.
  bool is_sweeping_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_HOST_REPORTS_H_
