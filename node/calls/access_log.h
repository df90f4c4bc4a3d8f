// AccessLog: who has done something far-reaching, and who was refused, kept until the daemon's log
// takes it. It holds no key.
#ifndef SLIPSTREAM_NODE_CALLS_ACCESS_LOG_H_
#define SLIPSTREAM_NODE_CALLS_ACCESS_LOG_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

namespace slipstream::node {

// Equal entries are counted, so a client does not decide how long the log gets. Thread-safe.
class AccessLog {
 public:
  struct Entry {
    std::string client;  // In words.
    std::string call;    // Mostly the name of a method.

    friend auto operator<=>(const Entry&, const Entry&) = default;
  };
  struct Entries {
    std::map<Entry, uint64_t> actions;  // With how often each came.
    std::map<Entry, uint64_t> refusals;
    uint64_t other_refusal_count = 0;  // Beyond kRefusalsMax different ones.
  };

  static constexpr size_t kRefusalsMax = 8;

  // None is left out. There are at most a few different ones for each certificate.
  void AddAction(Entry entry) ABSL_LOCKS_EXCLUDED(mutex_);
  void AddRefusal(Entry entry) ABSL_LOCKS_EXCLUDED(mutex_);
  Entries Take() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  absl::Mutex mutex_;
  Entries entries_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_CALLS_ACCESS_LOG_H_
