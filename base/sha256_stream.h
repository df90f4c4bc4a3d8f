// Sha256Stream: the SHA-256 of bytes that come in pieces.
#ifndef SLIPSTREAM_BASE_SHA256_STREAM_H_
#define SLIPSTREAM_BASE_SHA256_STREAM_H_

#include <memory>

#include "absl/strings/string_view.h"
#include "base/digest.h"

namespace slipstream::base {

// Thread-compatible.
class Sha256Stream {
 public:
  Sha256Stream();
  Sha256Stream(Sha256Stream&&) noexcept;
  ~Sha256Stream();

  void Add(absl::string_view bytes);
  // Returns the digest of all that was added, and begins anew.
  Digest Finish();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace slipstream::base

#endif  // SLIPSTREAM_BASE_SHA256_STREAM_H_
