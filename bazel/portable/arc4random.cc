// Debian's static libraries call these two functions, which came with glibc 2.36. With them defined
// here, a program needs no more than glibc 2.34.

#include <sys/random.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstdlib>

extern "C" void arc4random_buf(void* buffer, size_t bytes) noexcept {
  for (size_t filled = 0; filled < bytes;) {
    const ssize_t count = getrandom(static_cast<char*>(buffer) + filled, bytes - filled, 0);
    if (count >= 0) {
      filled += static_cast<size_t>(count);
    } else if (errno != EINTR) {
      // The caller cannot be told, and must not go on with bytes that can be guessed.
      std::perror("getrandom");
      std::abort();
    }
  }
}

extern "C" uint32_t arc4random() noexcept {
  uint32_t value = 0;
  arc4random_buf(&value, sizeof(value));
  return value;
}
