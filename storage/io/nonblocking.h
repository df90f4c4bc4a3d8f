// Nonblocking: is to the engine's writes what O_NONBLOCK is to a socket's. A thread that serves
// many clients writes under it, and hands a write that would block to a thread that may wait.
#ifndef SLIPSTREAM_STORAGE_IO_NONBLOCKING_H_
#define SLIPSTREAM_STORAGE_IO_NONBLOCKING_H_

#include "absl/status/status.h"

namespace slipstream::storage {

// While one lives, its thread's calls of Engine::Write and Engine::Transact wait neither for the
// disk nor for a lock that is held across it. They return WouldBlockError instead, and have then
// written nothing. Not thread-safe; it belongs on the stack.
class Nonblocking {
 public:
  Nonblocking();
  ~Nonblocking();
  Nonblocking(const Nonblocking&) = delete;
  Nonblocking& operator=(const Nonblocking&) = delete;

  // Whether the calling thread has one.
  static bool IsOn();
};

// UNAVAILABLE. It is for the owner of the Nonblocking, and never reaches a client.
absl::Status WouldBlockError();
bool IsWouldBlock(const absl::Status& status);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_IO_NONBLOCKING_H_
