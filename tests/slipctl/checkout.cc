// A library to be loaded into a program before all others. It plays a checkout that is under way:
// when the program has read the file CHECKOUT_TO, the file CHECKOUT_FROM takes its place.

#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>

extern "C" int close(int descriptor) {
  const char* const from = std::getenv("CHECKOUT_FROM");
  const char* const to = std::getenv("CHECKOUT_TO");
  struct stat opened = {};
  struct stat named = {};
  if (fstat(descriptor, &opened) == 0 && stat(to, &named) == 0 && opened.st_dev == named.st_dev &&
      opened.st_ino == named.st_ino && access(from, F_OK) == 0 && std::rename(from, to) != 0)
    std::abort();
  return static_cast<int>(syscall(SYS_close, descriptor));
}
