// In a program with this file, gRPC pauses before each lock that it takes to end a use of a
// certificate provider. That widens a race of microseconds, so that a test meets it. The symbols
// are those of Debian 12; with other libraries nothing changes.

#include <dlfcn.h>
#include <unistd.h>

#include <cstdint>

namespace {

constexpr char kUnwatch[] =
    "_ZN32grpc_tls_certificate_distributor26CancelTlsCertificatesWatch"
    "EPNS_31TlsCertificatesWatcherInterfaceE";
constexpr uintptr_t kUnwatchCodeBytes = 2048;
constexpr useconds_t kPauseMicroseconds = 5000;

}  // namespace

// absl::Mutex::Lock.
extern "C" void _ZN4absl7debian35Mutex4LockEv(void* mutex) {
  static const auto lock = reinterpret_cast<void (*)(void*)>(::dlsym(RTLD_NEXT, __func__));
  static const auto unwatch = reinterpret_cast<uintptr_t>(::dlsym(RTLD_NEXT, kUnwatch));
  const auto caller = reinterpret_cast<uintptr_t>(__builtin_return_address(0));
  if (caller - unwatch < kUnwatchCodeBytes) ::usleep(kPauseMicroseconds);
  lock(mutex);
}
