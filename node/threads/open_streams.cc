#include "node/threads/open_streams.h"

namespace slipstream::node {

void OpenStreams::Add(DrainableStream* stream) {
  // Drain is called under the lock, here and below, so that the stream is there meanwhile.
  absl::MutexLock lock(&mutex_);
  streams_.insert(stream);
  if (draining_) stream->Drain();
}

void OpenStreams::Remove(DrainableStream* stream) {
  absl::MutexLock lock(&mutex_);
  streams_.erase(stream);
}

void OpenStreams::DrainAll() {
  absl::MutexLock lock(&mutex_);
  draining_ = true;
  for (DrainableStream* stream : streams_) stream->Drain();
}

void OpenStreams::CheckCallers() {
  absl::MutexLock lock(&mutex_);
  for (DrainableStream* const stream : streams_) stream->CheckCaller();
}

}  // namespace slipstream::node
