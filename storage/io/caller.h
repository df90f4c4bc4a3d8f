// Caller: whoever waits for a write. A caller that has given up may have saved a newer value at
// another node since, and its old write would get the greater version. So the engine asks once, at
// the moment at which it signs, after its last wait. This is the only such check.
#ifndef SLIPSTREAM_STORAGE_IO_CALLER_H_
#define SLIPSTREAM_STORAGE_IO_CALLER_H_

#include "absl/status/status.h"

namespace slipstream::storage {

// Thread-safe.
class Caller {
 public:
  virtual ~Caller() = default;

  // Whether nobody waits for the answer any more. It is asked under locks, and must not block.
  virtual bool is_gone() const = 0;
};

// While one lives, the writes of its thread are made for `caller`. Like Nonblocking, it leaves the
// engine's released interface as it is. Not thread-safe; it belongs on the stack.
class OnBehalfOf {
 public:
  // `caller` must outlive this object. It is null for the node's own writes.
  explicit OnBehalfOf(const Caller* caller);
  ~OnBehalfOf();
  OnBehalfOf(const OnBehalfOf&) = delete;
  OnBehalfOf& operator=(const OnBehalfOf&) = delete;

  // CallerGoneError if the calling thread writes for a caller that has gone.
  static absl::Status CheckCaller();

 private:
  const Caller* const outer_;
};

// CANCELLED. Nothing was written.
absl::Status CallerGoneError();
bool IsCallerGone(const absl::Status& status);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_IO_CALLER_H_
