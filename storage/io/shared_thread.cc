#include "storage/io/shared_thread.h"

#include <atomic>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace slipstream::storage {
namespace {

thread_local const char* shared_thread_name = nullptr;
std::atomic<bool> are_shared_threads_enforced = false;

}  // namespace

SharedThread::SharedThread(const char* name)
    : outer_name_(std::exchange(shared_thread_name, name)) {}

SharedThread::~SharedThread() { shared_thread_name = outer_name_; }

bool SharedThread::IsOn() { return shared_thread_name != nullptr; }

void EnforceSharedThreads() { are_shared_threads_enforced = true; }

void NoteDiskWait(absl::string_view what) {
  if (!SharedThread::IsOn() || !are_shared_threads_enforced) return;
  SLIP_CHECK_OK(absl::InternalError(
      absl::StrCat("a thread of ", shared_thread_name, " waits for the disk: ", what)));
}

}  // namespace slipstream::storage
