// Notices: what the clients of a port have met, kept for the operator. Many clients turn an error
// into `false`, so only the node can tell.
#ifndef SLIPSTREAM_NODE_REDIS_COMMANDS_NOTICES_H_
#define SLIPSTREAM_NODE_REDIS_COMMANDS_NOTICES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"

namespace slipstream::node::redis {

struct Notice {
  std::string text;  // A sentence without its full stop. It names no key.
  uint64_t count = 0;
  absl::Duration age = {};  // Of the last time.
};

// Thread-safe. Equal texts are counted, so no client decides how much it holds.
class Notices {
 public:
  static constexpr size_t kKindsMax = 32;  // One more stands for all further ones.
  static constexpr absl::Duration kLifetime = absl::Hours(1);

  void Add(absl::string_view text, absl::Time now) ABSL_LOCKS_EXCLUDED(mutex_);
  // An update has built on what another node wrote a moment before. That is normal at a failover,
  // so it becomes a notice only if it goes on.
  void NoteOtherWriter(absl::Time now) ABSL_LOCKS_EXCLUDED(mutex_);

  // Another node has written the collection `key` while this one was active.
  void NoteSharedCollection(absl::string_view key, absl::Time now) ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns the last such key as the text of a notice, unless that is older than kLifetime.
  absl::optional<Notice> FindSharedCollection(absl::Time now) const ABSL_LOCKS_EXCLUDED(mutex_);

  // Returns those of the last kLifetime, in the order of their texts.
  std::vector<Notice> List(absl::Time now) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Tally {
    absl::Duration AgeAt(absl::Time now) const { return absl::AbsDuration(now - last_at); }

    uint64_t count = 0;
    absl::Time last_at = absl::InfinitePast();
  };

  mutable absl::Mutex mutex_;
  std::map<std::string, Tally, std::less<>> tallies_ ABSL_GUARDED_BY(mutex_);
  Tally other_writer_seconds_ ABSL_GUARDED_BY(mutex_);
  Tally shared_collections_ ABSL_GUARDED_BY(mutex_);
  std::string shared_collection_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_COMMANDS_NOTICES_H_
