// Reporter: keeps the report of a sync, and tells its node.
#ifndef SLIPSTREAM_CLI_ROLLOUT_REPORTER_H_
#define SLIPSTREAM_CLI_ROLLOUT_REPORTER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "cli/client/client.h"
#include "cli/terminal/session.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

inline constexpr size_t kCheckOutputBytesMax = 1500;

struct VersionName {
  uint64_t number = 0;
  std::string id = {};  // As base::VersionIdOf; empty if it is not known.
};

// Thread-safe.
class Reporter {
 public:
  using Say = std::function<void(absl::string_view)>;

  // `session` must outlive this object.
  Reporter(const std::string& prefix, const std::string& directory, const Session* session,
           Say say);
  ~Reporter();

  // Sends each change from now on, and else now and then, on a thread of its own.
  void Start();
  // In place of that, for a sync that ends.
  void SendLast(Client& client) ABSL_LOCKS_EXCLUDED(mutex_);

  // Whatever has run is no longer in place.
  void NoteSwap() ABSL_LOCKS_EXCLUDED(mutex_);
  void NoteRunning(const VersionName& version) ABSL_LOCKS_EXCLUDED(mutex_);
  void NoteRefusal(const VersionName& version, const absl::Status& why, absl::string_view output)
      ABSL_LOCKS_EXCLUDED(mutex_);
  void ClearRefusal() ABSL_LOCKS_EXCLUDED(mutex_);
  void NoteWarning(absl::string_view warning) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  void Run() ABSL_LOCKS_EXCLUDED(mutex_);
  void Tell(const absl::Status& status);

  const Session& session_;
  const Say say_;
  const int bell_;  // An eventfd, which counts the changes.
  absl::Mutex mutex_;
  v1::FolderReport report_ ABSL_GUARDED_BY(mutex_);
  bool ends_ ABSL_GUARDED_BY(mutex_) = false;
  absl::StatusCode told_ = absl::StatusCode::kOk;  // Of the thread that sends.
  std::thread thread_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_ROLLOUT_REPORTER_H_
