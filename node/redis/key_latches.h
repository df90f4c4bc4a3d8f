// KeyLatches: keeps two loops from running updates of the same key at the same moment. Such an
// update takes microseconds. Were it to meet a conflict, it would move to its key's queue, and all
// later updates of a busy key would follow it there.
#ifndef SLIPSTREAM_NODE_REDIS_KEY_LATCHES_H_
#define SLIPSTREAM_NODE_REDIS_KEY_LATCHES_H_

#include <bitset>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/span.h"

namespace slipstream::node::redis {

// Thread-safe. Keys share the latches by their hashes.
class KeyLatches {
  using Latches = std::bitset<512>;

 public:
  // Waits until the latches of all `keys` are free, and holds them while it lives. Its thread must
  // not wait for the disk meanwhile, nor take a second one.
  class Hold {
   public:
    Hold(KeyLatches* owner, absl::Span<const std::string> keys);
    Hold(const Hold&) = delete;
    Hold& operator=(const Hold&) = delete;
    ~Hold();

   private:
    bool AreFree() const ABSL_SHARED_LOCKS_REQUIRED(owner_.mutex_);

    KeyLatches& owner_;
    Latches wanted_;
  };

 private:
  absl::Mutex mutex_;
  Latches held_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_KEY_LATCHES_H_
