#include "cli/client/pipeline_loop.h"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "cli/client/call_events.h"
#include "cli/client/classify.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/text.h"
#include "node/threads/real_clock.h"

namespace slipstream::cli {
namespace {

// The window is how many groups may be under way. It grows with each prompt answer, up to what a
// node takes, so that a long round trip costs little. It shrinks with each late one: a group that
// waits behind too many others would run out of the time that a node waits for its level.
constexpr size_t kWindowMin = 2;
constexpr size_t kWindowMax = 16;
constexpr absl::Duration kPromptMax = absl::Seconds(2);

// Not thread-safe.
class PipelineLoop {
 public:
  using Stream = grpc::ClientAsyncReaderWriter<v1::PipelineRequest, v1::PipelineResponse>;
  using Next = absl::FunctionRef<bool(v1::PipelineRequest&)>;
  using Take = absl::FunctionRef<absl::Status(const v1::PipelineResponse&)>;

  // `events` are those of `stream`, which was started. All must outlive this object.
  PipelineLoop(Stream& stream, CallEvents& events, std::deque<v1::PipelineRequest>& unanswered)
      : stream_(stream), events_(events), unanswered_(unanswered) {}

  // Returns an error of `take`, as soon as no operation is pending. A broken stream is no
  // error here: finishing the call tells what broke it.
  absl::Status Run(Next next, Take take);
  // Whether all groups were sent and answered.
  bool is_complete() const { return all_sent_ && unanswered_.empty(); }

 private:
  // Sends the next group if there is room for one more.
  void StartWrite(Next next);
  void StartRead();
  // Waits for one operation; returns whether more answers may come.
  bool Advance(Take take, absl::Status& status);
  // Each operation's tag is the flag that says it is pending.
  void Settle(const CallEvents::Event& event) { *static_cast<bool*>(event.tag) = false; }

  Stream& stream_;
  CallEvents& events_;
  std::deque<v1::PipelineRequest>& unanswered_;
  v1::PipelineRequest spare_;  // An answered group, whose memory the next one takes.
  v1::PipelineResponse response_;
  std::deque<absl::Duration> sent_at_;  // Of each group under way, on the steady clock.
  size_t window_ = 2 * kWindowMin;
  bool writing_ = false;
  bool reading_ = false;
  bool all_sent_ = false;
  bool is_shut_ = false;  // A write has failed. Answers that came before are still read.
};

absl::Status PipelineLoop::Run(Next next, Take take) {
  bool ok = events_.Await().ok;
  absl::Status status;
  while (ok && status.ok()) {
    StartWrite(next);
    StartRead();
    if (!writing_ && !reading_) return absl::OkStatus();
    ok = Advance(take, status);
  }
  // What is pending uses this object; a cancelled or broken call ends it soon.
  if (!status.ok()) events_.Cancel();
  while (writing_ || reading_) Settle(events_.Await());
  return status;
}

void PipelineLoop::StartWrite(Next next) {
  if (writing_ || all_sent_ || is_shut_ || sent_at_.size() >= window_) return;
  writing_ = true;
  if (sent_at_.size() == unanswered_.size()) {
    spare_.Clear();
    all_sent_ = !next(spare_);
    if (all_sent_) return stream_.WritesDone(&writing_);
    unanswered_.push_back(std::move(spare_));
  }
  stream_.Write(unanswered_[sent_at_.size()], &writing_);
  sent_at_.push_back(node::SteadyNow());
}

void PipelineLoop::StartRead() {
  if (reading_ || sent_at_.empty()) return;
  reading_ = true;
  stream_.Read(&response_, &reading_);
}

bool PipelineLoop::Advance(Take take, absl::Status& status) {
  const CallEvents::Event event = events_.Await();
  Settle(event);
  if (event.tag == &writing_) {
    is_shut_ = !event.ok;
    return true;
  }
  if (event.ok) {
    const bool is_prompt = node::SteadyNow() - sent_at_.front() < kPromptMax;
    window_ = std::clamp(is_prompt ? window_ + 1 : window_ - 1, kWindowMin, kWindowMax);
    sent_at_.pop_front();
    status = take(response_);
  }
  if (event.ok && status.ok()) {
    spare_ = std::move(unanswered_.front());
    unanswered_.pop_front();
  }
  return event.ok;
}

}  // namespace

absl::Status RunPipeline(v1::KvService::Stub& kv, const CallOptions& call,
                         std::deque<v1::PipelineRequest>& unanswered, PipelineLoop::Next next,
                         PipelineLoop::Take take) {
  grpc::ClientContext context;
  CallEvents events(context, call.timeout);
  const auto stream = kv.AsyncPipeline(&context, events.queue(), nullptr);
  PipelineLoop loop(*stream, events, unanswered);
  absl::Status status = loop.Run(next, take);
  grpc::Status finished;
  stream->Finish(&finished, nullptr);
  events.Await();
  // Nothing depends on how a call ends that has answered all.
  if (loop.is_complete()) return status;
  status.Update(events.timed_out() ? NoAnswerError(call) : ErrorOf(finished, context, call));
  status.Update(
      MarkAsOfCall(absl::UnavailableError(absl::StrCat(call.endpoint, " ended the stream early"))));
  return status;
}

absl::Status FindTroubleOfNode(const v1::PipelineResponse& response) {
  for (const v1::PipelineResponse::Result& result : response.results()) {
    if (result.reason().empty()) continue;
    absl::Status status = base::WithReason(
        {static_cast<absl::StatusCode>(result.code()), Escape(result.message())}, result.reason());
    if (Classify(status).try_next) return status;
  }
  return absl::OkStatus();
}

}  // namespace slipstream::cli
