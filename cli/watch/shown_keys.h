// ShownKeys: the keys that the reader of a watch takes to be there. A node that starts a watch over
// may not know of their deletes any more. The file: docs/internals/slipctl.md.
#ifndef SLIPSTREAM_CLI_WATCH_SHOWN_KEYS_H_
#define SLIPSTREAM_CLI_WATCH_SHOWN_KEYS_H_

#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// A key counts with kShownKeyOverheadBytes more than its length.
inline constexpr size_t kShownKeysBytesMax = 64 << 20;
inline constexpr size_t kShownKeyOverheadBytes = 96;

// Not thread-safe.
class ShownKeys {
 public:
  // Without a `path` they are kept in memory alone.
  explicit ShownKeys(std::string path) : path_(std::move(path)) {}

  // Reads those keys of the file that `request` asks for.
  absl::Status Load(const v1::WatchRequest& request);

  // The first is called before the events are shown, and the second afterwards. So a crash leaves
  // too many keys in the file, and never too few.
  absl::Status NotePuts(const v1::WatchResponse& response);
  absl::Status NoteDeletes(const v1::WatchResponse& response);

  // All live keys are about to come again.
  void StartOver();
  // They have come. Returns a delete for each other key; nothing without a StartOver before.
  v1::WatchResponse TakeMissedDeletes();
  // Whether that would return any now.
  bool OwesDeletes() const;

  // Whether a key was left out for the bound.
  bool has_overflowed() const { return has_overflowed_; }

 private:
  // These return whether that has changed the set.
  bool Add(const std::string& key);
  bool Remove(const std::string& key);
  absl::Status Save(const std::string& lines);
  absl::Status Rewrite();

  const std::string path_;
  std::map<std::string, bool> has_come_;  // By key: since the last StartOver.
  size_t bytes_ = 0;
  size_t appended_bytes_ = 0;  // Since the file was written whole.
  bool is_starting_over_ = false;
  bool has_overflowed_ = false;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_WATCH_SHOWN_KEYS_H_
