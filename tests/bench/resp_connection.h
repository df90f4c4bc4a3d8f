// RespConnection: a client's TCP connection to Redis, or to the Redis port.
#ifndef SLIPSTREAM_TESTS_BENCH_RESP_CONNECTION_H_
#define SLIPSTREAM_TESTS_BENCH_RESP_CONNECTION_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "tests/bench/resp.h"

namespace slipstream::bench {

// Returns UNAVAILABLE with the text of errno.
absl::Status SystemError(absl::string_view what);

// Not thread-safe; owned by a load.
class RespConnection {
 public:
  RespConnection() = default;
  ~RespConnection() { Close(); }
  RespConnection(const RespConnection&) = delete;
  RespConnection& operator=(const RespConnection&) = delete;

  // `address` is IP:PORT. An earlier connection ends, with what was received on it.
  absl::Status Connect(absl::string_view address);
  // Blocks until the kernel has taken all.
  absl::Status Send(absl::string_view bytes);
  // Gives reader() what has arrived, and blocks if nothing has.
  absl::Status Receive();

  int descriptor() const { return descriptor_; }
  RespReader& reader() { return reader_; }

 private:
  void Close();

  int descriptor_ = -1;
  RespReader reader_;
};

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_RESP_CONNECTION_H_
