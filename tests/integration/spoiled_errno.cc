// A library to be loaded into a program before all others. The first SPOILED_ERRNO_COUNT
// connections that are on their way leave ENOENT in errno, as when a library looks for a file
// between connect(2) and the reading of its result.

#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdlib>

extern "C" int connect(int socket, const sockaddr* address, socklen_t address_bytes) {
  static std::atomic<int> left = std::atoi(std::getenv("SPOILED_ERRNO_COUNT"));
  const auto result = static_cast<int>(syscall(SYS_connect, socket, address, address_bytes));
  if (result != 0 && errno == EINPROGRESS && left-- > 0) errno = ENOENT;
  return result;
}
