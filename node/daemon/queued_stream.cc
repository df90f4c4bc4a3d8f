#include "node/daemon/queued_stream.h"

#include <poll.h>
#include <sys/types.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <deque>
#include <string>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "node/threads/steady_condition.h"

namespace slipstream::node {
namespace {

constexpr size_t kQueuedBytesMax = size_t{1} << 20;
constexpr absl::Duration kReaderTimeout = absl::Seconds(2);

// Returns whether a write to `fd` would go on or fail within `timeout_ms`; -1 waits for that.
bool AwaitWritable(int fd, int timeout_ms) {
  pollfd request = {.fd = fd, .events = POLLOUT, .revents = 0};
  return poll(&request, 1, timeout_ms) > 0;
}

int64_t CountLineEnds(absl::string_view text) { return std::count(text.begin(), text.end(), '\n'); }

size_t QueuedBytesOf(const std::string& text) { return sizeof(std::string) + text.size(); }

}  // namespace

class QueuedStream::Queue {
 public:
  Queue(int fd, DescribeLoss describe_loss) : fd_(fd), describe_loss_(std::move(describe_loss)) {}

  void Add(absl::string_view text) ABSL_LOCKS_EXCLUDED(mutex_) {
    const bool has_room = AwaitWritable(fd_, 0);
    const absl::MutexLock lock(&mutex_);
    const bool reader_keeps_up = has_room && IsWritten();
    queued_bytes_ += QueuedBytesOf(texts_.emplace_back(text));
    while (queued_bytes_ > kQueuedBytesMax && texts_.size() > 1) {
      dropped_line_count_ += CountLineEnds(TakeOldest());
    }
    if (reader_keeps_up) AwaitWritten();
  }

  void Flush() ABSL_LOCKS_EXCLUDED(mutex_) {
    const absl::MutexLock lock(&mutex_);
    AwaitWritten();
  }

  [[noreturn]] void WriteForever() ABSL_LOCKS_EXCLUDED(mutex_) {
    int64_t untold_line_count = 0;
    while (true) {
      const std::string text = AwaitText(untold_line_count);
      if (untold_line_count > 0 && TellLoss(untold_line_count)) untold_line_count = 0;
      untold_line_count += CountLineEnds(Write(text));
    }
  }

 private:
  bool IsWritten() const ABSL_SHARED_LOCKS_REQUIRED(mutex_) {
    return texts_.empty() && !is_writing_;
  }
  bool HasText() const ABSL_SHARED_LOCKS_REQUIRED(mutex_) { return !texts_.empty(); }

  // After the timeout the text stays queued, so there is nothing to report.
  void AwaitWritten() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    written_.Await(&mutex_, absl::Condition(this, &Queue::IsWritten), kReaderTimeout);
  }

  std::string TakeOldest() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    std::string text = std::move(texts_.front());
    texts_.pop_front();
    queued_bytes_ -= QueuedBytesOf(text);
    return text;
  }

  // Returns the next text to write, and adds the lines that were dropped before it to `line_count`.
  std::string AwaitText(int64_t& line_count) ABSL_LOCKS_EXCLUDED(mutex_) {
    const absl::MutexLock lock(&mutex_);
    is_writing_ = false;
    written_.Notify();
    mutex_.Await(absl::Condition(this, &Queue::HasText));
    is_writing_ = true;
    line_count += std::exchange(dropped_line_count_, 0);
    return TakeOldest();
  }

  // Returns whether the reader has got the notice.
  bool TellLoss(int64_t line_count) {
    if (describe_loss_ == nullptr) return false;
    return Write((is_within_line_ ? "\n" : "") + describe_loss_(line_count)).empty();
  }

  // Returns the part of `text` that an error has kept from being written.
  absl::string_view Write(absl::string_view text) {
    while (!text.empty()) {
      const ssize_t bytes = write(fd_, text.data(), text.size());
      if (bytes > 0) {
        is_within_line_ = text[bytes - 1] != '\n';
        text.remove_prefix(bytes);
      } else if (bytes < 0 && (errno == EAGAIN || errno == EINTR)) {
        // Whoever shares the descriptor may have made it non-blocking.
        AwaitWritable(fd_, -1);
      } else {
        break;
      }
    }
    return text;
  }

  const int fd_;
  const DescribeLoss describe_loss_;
  bool is_within_line_ = false;  // Only the writing thread uses it.

  absl::Mutex mutex_;
  SteadyCondition written_;
  std::deque<std::string> texts_ ABSL_GUARDED_BY(mutex_);
  size_t queued_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t dropped_line_count_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_writing_ ABSL_GUARDED_BY(mutex_) = false;
};

QueuedStream::QueuedStream(FILE** stream, DescribeLoss describe_loss)
    : queue_(new Queue(fileno(*stream), std::move(describe_loss))) {
  cookie_io_functions_t functions = {};
  functions.write = [](void* queue, const char* text, size_t bytes) {
    static_cast<Queue*>(queue)->Add({text, bytes});
    return static_cast<ssize_t>(bytes);
  };
  FILE* const queued = fopencookie(queue_, "w", functions);
  SLIP_CHECK(queued != nullptr);
  // Each print is then one entry of the queue, and is dropped or written whole.
  SLIP_CHECK(std::setvbuf(queued, nullptr, _IONBF, 0) == 0);
  std::thread(&Queue::WriteForever, queue_).detach();
  // See "Standard Streams" in the manual of the GNU C library.
  *stream = queued;
}

QueuedStream::~QueuedStream() { queue_->Flush(); }

}  // namespace slipstream::node
