#include "cli/folder/output_tap.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <thread>

#include "cli/folder/folder_io.h"

namespace slipstream::cli {

absl::StatusOr<std::string> TapOutput(absl::FunctionRef<void(int descriptor)> run,
                                      absl::FunctionRef<void(absl::string_view)> print,
                                      size_t tail_bytes) {
  constexpr int kLookPeriodMs = 50;
  constexpr size_t kPipeBytes = 64 << 10;
  std::array<int, 2> ends = {};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return DiskError("make", "a pipe");
  std::string tail;
  std::atomic<bool> has_ended = false;
  std::thread reader([&] {
    std::string buffer(kPipeBytes, '\0');
    for (bool is_last = false; !is_last;) {
      is_last = has_ended;  // One read then takes all that the pipe holds.
      pollfd event = {.fd = ends[0], .events = POLLIN, .revents = 0};
      if (::poll(&event, 1, is_last ? 0 : kLookPeriodMs) <= 0) continue;
      const ssize_t count = ::read(ends[0], buffer.data(), buffer.size());
      if (count == 0) return;
      if (count < 0) continue;
      const absl::string_view bytes(buffer.data(), static_cast<size_t>(count));
      print(bytes);
      tail.append(bytes.data(), bytes.size());
      if (tail.size() > tail_bytes) tail.erase(0, tail.size() - tail_bytes);
    }
  });
  run(ends[1]);
  ::close(ends[1]);
  has_ended = true;
  reader.join();
  ::close(ends[0]);
  return tail;
}

}  // namespace slipstream::cli
