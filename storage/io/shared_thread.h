// The rule that a thread which serves many clients never waits for the disk, and its check. The
// threads and the exception: docs/internals/server.md, "Threads".
#ifndef SLIPSTREAM_STORAGE_IO_SHARED_THREAD_H_
#define SLIPSTREAM_STORAGE_IO_SHARED_THREAD_H_

#include "absl/strings/string_view.h"

namespace slipstream::storage {

// Marks the calling thread for as long as it lives. Not thread-safe; it belongs on the stack.
class SharedThread {
 public:
  // `name` is a literal, such as "the Redis port".
  explicit SharedThread(const char* name);
  ~SharedThread();
  SharedThread(const SharedThread&) = delete;
  SharedThread& operator=(const SharedThread&) = delete;

  // Whether the calling thread is marked.
  static bool IsOn();

 private:
  const char* const outer_name_;
};

// Lifts the mark for as long as it lives. Not thread-safe; it belongs on the stack.
class ExcusedWait {
 private:
  const SharedThread unmarked_{nullptr};
};

// From now on, NoteDiskWait on a marked thread ends the process. Tests call this; a node that
// serves had better be slow than dead.
void EnforceSharedThreads();

// The caller is about to do `what`, which may wait for the disk, or for a lock that is held across
// such a wait.
void NoteDiskWait(absl::string_view what);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_IO_SHARED_THREAD_H_
