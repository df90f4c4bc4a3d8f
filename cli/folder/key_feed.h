// KeyFeed: hands the keys of a prefix from the thread that watches them to the one that installs
// them. So a slow command holds up no watch, and a silent node no command.
#ifndef SLIPSTREAM_CLI_FOLDER_KEY_FEED_H_
#define SLIPSTREAM_CLI_FOLDER_KEY_FEED_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "cli/client/behind.h"
#include "cli/folder/folder.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// The keys of a prefix that a sync goes by.
struct SyncedKeys {
  // Deletes the key if `value` is null. Returns whether anything has changed. RESOURCE_EXHAUSTED
  // far beyond what a folder may hold.
  absl::StatusOr<bool> Set(const std::string& prefix, absl::string_view key,
                           const std::string* value);

  Files files;
  std::string manifest;  // Empty if there is none.
  uint64_t bytes = 0;
  std::string lack;  // Says that the node may lack keys; empty if it lacks none.
};

// Thread-safe.
class KeyFeed {
 public:
  enum class News { kNone, kChange, kEnd };

  static absl::StatusOr<std::unique_ptr<KeyFeed>> Open(std::string prefix, Behind behind);
  ~KeyFeed();

  // These two are for the watch, which begins with the present state.
  absl::Status Take(const v1::WatchResponse& response) ABSL_LOCKS_EXCLUDED(mutex_);
  void End() ABSL_LOCKS_EXCLUDED(mutex_);

  // Returns what has happened since the last call. Waits for something until `deadline` on the boot
  // clock at most.
  News Await(absl::Duration deadline) ABSL_LOCKS_EXCLUDED(mutex_);
  // UNAVAILABLE until the watch has had all keys, and while its node may lack some, unless that is
  // allowed.
  absl::StatusOr<SyncedKeys> Read() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  KeyFeed(std::string prefix, Behind behind, int bell)
      : prefix_(std::move(prefix)), behind_(behind), bell_(bell) {}

  const std::string prefix_;
  const Behind behind_;
  const int bell_;  // An eventfd, which counts the news.
  absl::Mutex mutex_;
  SyncedKeys keys_ ABSL_GUARDED_BY(mutex_);
  bool is_complete_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_ended_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_KEY_FEED_H_
