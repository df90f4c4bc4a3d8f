#include "node/peer/push_lanes.h"

#include <utility>

#include "absl/time/time.h"
#include "node/rpc/grpc_deadline.h"

namespace slipstream::node {
namespace {

// How long the stand-in waits at one lane before it looks at the next.
constexpr absl::Duration kStandInTurn = absl::Milliseconds(5);

void Drain(grpc::CompletionQueue& queue) {
  void* tag = nullptr;
  bool ok = false;
  while (queue.Next(&tag, &ok)) (*static_cast<LaneEvent*>(tag))(ok);
}

}  // namespace

PushLanes::PushLanes(const Serving* serving, grpc::ServerBuilder& builder) : serving_(serving) {
  for (Lane& lane : lanes_) {
    lane.queue = builder.AddCompletionQueue();
    lane.arrived = [this, &lane](bool ok) { OnArrived(lane, ok); };
  }
}

void PushLanes::Start() {
  for (Lane& lane : lanes_) {
    AwaitCall(lane);
    lane.thread = std::thread([&lane] { Drain(*lane.queue); });
  }
  stand_in_ = std::thread([this] { StandIn(); });
}

void PushLanes::AwaitCall(Lane& lane) {
  {
    absl::MutexLock lock(&mutex_);
    ++stream_count_;
  }
  lane.next = std::make_unique<IncomingPushes>(serving_, [this](IncomingPushes* ended) {
    delete ended;
    CountEnded();
  });
  request_(*lane.next, lane.queue.get(), &lane.arrived);
}

void PushLanes::OnArrived(Lane& lane, bool ok) {
  if (!ok) {  // The server shuts down.
    lane.next.reset();
    return CountEnded();
  }
  IncomingPushes* const pushes = lane.next.release();
  AwaitCall(lane);
  pushes->Start();
}

void PushLanes::CountEnded() {
  absl::MutexLock lock(&mutex_);
  --stream_count_;
}

void PushLanes::set_disk_hangs(bool hangs) {
  absl::MutexLock lock(&mutex_);
  disk_hangs_ = hangs;
}

void PushLanes::StandIn() {
  for (size_t turn = 0;; ++turn) {
    {
      absl::MutexLock lock(&mutex_, absl::Condition(this, &PushLanes::IsStandInWanted));
      if (stopping_) return;
    }
    void* tag = nullptr;
    bool ok = false;
    if (lanes_[turn % kLaneCount].queue->AsyncNext(&tag, &ok, DeadlineAfter(kStandInTurn)) ==
        grpc::CompletionQueue::GOT_EVENT) {
      (*static_cast<LaneEvent*>(tag))(ok);
    }
  }
}

void PushLanes::Stop() {
  {
    // A queue that is shut down takes no further operation.
    absl::MutexLock lock(&mutex_, absl::Condition(this, &PushLanes::IsIdle));
    if (std::exchange(stopping_, true)) return;
  }
  if (stand_in_.joinable()) stand_in_.join();
  for (Lane& lane : lanes_) {
    lane.queue->Shutdown();
    lane.thread.joinable() ? lane.thread.join() : Drain(*lane.queue);
  }
}

}  // namespace slipstream::node
