// QueuedStream: keeps a reader of standard output or standard error that stops reading from holding
// up the daemon. It replaces the stream itself, so it also covers what libraries and failed checks
// print. What a line says does not belong here. Behaviour: docs/log.md.
#ifndef SLIPSTREAM_NODE_DAEMON_QUEUED_STREAM_H_
#define SLIPSTREAM_NODE_DAEMON_QUEUED_STREAM_H_

#include <cstdint>
#include <cstdio>
#include <functional>
#include <string>

namespace slipstream::node {

// A thread of its own writes the stream's text to its descriptor. While the reader keeps up, a
// print returns when the text is written, so a crash loses none. Otherwise the text waits in a
// queue of 1 MiB, which drops its oldest lines. Thread-safe.
class QueuedStream {
 public:
  // Returns the line that stands in the place of `line_count` lost ones. It must own what it uses,
  // as it may be called until the process ends.
  using DescribeLoss = std::function<std::string(int64_t line_count)>;

  // Replaces `*stream`, which is stdout or stderr, for the rest of the process. No other thread may
  // print meanwhile. The new thread takes over the caller's mask of signals.
  explicit QueuedStream(FILE** stream, DescribeLoss describe_loss = nullptr);
  // Waits for the reader to take what is queued, for two seconds at most.
  ~QueuedStream();
  QueuedStream(const QueuedStream&) = delete;
  QueuedStream& operator=(const QueuedStream&) = delete;

 private:
  class Queue;

  // It is never freed and its thread is never joined: that may be blocked in write() for good, and
  // libraries may print until the process ends.
  Queue* const queue_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DAEMON_QUEUED_STREAM_H_
