#include "node/rpc/pipeline_stream.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "gossip/marks/level.h"
#include "node/calls/call_metrics.h"
#include "node/calls/method.h"
#include "node/rpc/grpc_consistency.h"
#include "node/rpc/grpc_served_call.h"
#include "node/rpc/pipeline_coding.h"
#include "node/service/field_error.h"
#include "node/service/group_run.h"
#include "node/threads/call_gate.h"
#include "node/threads/open_streams.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

// Hands `bytes` to gRPC without a copy.
grpc::Slice SliceOf(std::string bytes) {
  auto* const owned = new std::string(std::move(bytes));
  return {owned->data(), owned->size(), [](void* text) { delete static_cast<std::string*>(text); },
          owned};
}

// Returns the encoded `results`, of which those at the indexes `written` now have `error`.
std::string WithError(const std::string& results, absl::Span<const size_t> written,
                      const absl::Status& error) {
  v1::PipelineResponse response;
  SLIP_CHECK(response.ParseFromString(results));
  for (const size_t index : written) {
    v1::PipelineResponse::Result& result = *response.mutable_results(static_cast<int>(index));
    result.set_code(static_cast<int>(error.code()));
    result.set_message(std::string(error.message()));
    result.set_reason(base::ReasonOf(error));
  }
  return response.SerializeAsString();
}

// Returns the encoded `results`, with `error` in place of each value.
std::string WithoutValues(std::vector<OperationResult> results, const absl::Status& error) {
  for (OperationResult& result : results) {
    if (!result.value.empty()) result = {.status = error};
  }
  return EncodeResults(results);
}

// One stream. Thread-safe; destroys itself when gRPC is done with it, which is after Finish, which
// is when no group is being run or waits to be durable.
//
// Reads and writes are started under the lock: gRPC reports their end on another stack, never from
// inside the call. Finish is called after the lock is released, as the last thing that touches the
// stream: its end may come at once, on another thread.
class PipelineStream final : public PipelineReactor, public DrainableStream {
 public:
  PipelineStream(const Serving* serving, grpc::CallbackServerContext* context)
      : serving_(*serving), call_(serving, context, Method::kPipeline) {}

  void Start() {
    if (const absl::Status status = call_.Admit(*serving_.gate); !status.ok()) {
      absl::MutexLock lock(&mutex_);
      EndInput(status);
    }
    serving_.streams->Add(this);
    Advance();
  }

  // One group is read while another is run, by two threads. It is run by whoever ran that one, so
  // that groups stay in order.
  void OnReadDone(bool ok) override {
    {
      absl::MutexLock lock(&mutex_);
      reading_ = false;
      if (!ok) EndInput(absl::OkStatus());
      has_next_ = ok;
      if (has_next_) {
        if (const absl::Status status = ReadOperations(); !status.ok()) EndInput(status);
      }
      ok = !running_ && TakeNext();
    }
    Advance();
    if (ok) RunGroups();
  }

  void OnWriteDone(bool ok) override {
    {
      absl::MutexLock lock(&mutex_);
      writing_ = false;
      if (ok) {
        const Group& answered = *groups_.front();
        serving_.records->metrics.Add(Method::kPipeline,
                                      {.duration = SteadyNow() - answered.began_at,
                                       .operation_count = answered.result_count});
        call_.ticket().RemoveBytes(groups_.front()->bytes);
        bytes_ -= groups_.front()->bytes;
        groups_.pop_front();
      } else {
        Break(absl::CancelledError("the client is gone"));
      }
    }
    Advance();
  }

  void OnCancel() override {
    {
      absl::MutexLock lock(&mutex_);
      Break(absl::CancelledError("the client is gone"));
    }
    Advance();
  }

  void Drain() override {
    {
      absl::MutexLock lock(&mutex_);
      EndInput(DrainingError());
    }
    Advance();
  }

  void CheckCaller() override {
    {
      absl::MutexLock lock(&mutex_);
      const absl::Status status = call_.Recheck();
      if (status.ok()) return;
      EndInput(status);
    }
    Advance();
  }

  void OnDone() override {
    serving_.streams->Remove(this);
    delete this;
  }

 private:
  struct Group {
    Group(const Service* service, const GrpcServedCall* call) : consistency(service, call) {}

    v1::PipelineResponse response;  // Without its results,
    std::string results;            // which are encoded at once.
    uint64_t result_count = 0;
    grpc::ByteBuffer encoded;  // Both, when it is durable.
    GrpcConsistency consistency;
    absl::optional<GroupRun> run;
    const absl::Duration began_at = SteadyNow();
    size_t bytes = 0;
    bool durable = false;
  };

  // Its operations view its other parts, so it stays where it is.
  struct Request {
    grpc::Slice bytes;
    v1::PipelineRequest message;
    std::vector<Operation> operations;  // Until they are run.
  };

  // Finds the operations of the group that was read. An error ends the stream.
  absl::Status ReadOperations() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    next_request_ = std::make_unique<Request>();
    auto& [bytes, message, operations] = *next_request_;
    const grpc::Status dumped = buffer_.DumpToSingleSlice(&bytes);
    buffer_.Clear();
    if (!dumped.ok()) return InvalidField("message", dumped.error_message());
    SLIP_ASSIGN_OR_RETURN(operations,
                          ReadGroup({reinterpret_cast<const char*>(bytes.begin()), bytes.size()},
                                    serving_.service->limits(), message));
    SLIP_RETURN_IF_ERROR(call_.Recheck(AccessFor(operations)));
    return GroupRun::Check(operations, *serving_.service, call_.grants());
  }

  // Makes the group that was read, if there is one and it shall be run, the one being run; returns
  // whether it did. A stream that will end with an error begins nothing more.
  bool TakeNext() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (!has_next_) return false;
    has_next_ = false;
    running_ = status_.ok();
    if (running_) request_ = std::move(next_request_);
    next_request_.reset();
    return running_;
  }

  // Runs the group in `request_` and those that follow, not under the lock, so that answers to
  // earlier groups leave meanwhile: `running_` keeps the stream from ending. What waits for the
  // disk goes on on another thread.
  void RunGroups() {
    bool has_more = true;
    while (has_more) {
      auto group = std::make_unique<Group>(serving_.service, &call_);
      const absl::Status status =
          group->consistency.ReadRequest(request_->message, Consistency::Use::kWrite);
      GroupRun& run = group->run.emplace(&group->consistency, std::move(request_->operations));
      if (!status.ok()) {
        run.Refuse(status);
      } else if (!run.RunAtOnce()) {
        return run.RunRest([this, group = std::move(group)](const absl::Status& ran) mutable {
          OnRestRun(ran, std::move(group));
        });
      }
      has_more = Place(std::move(group));
    }
  }

  void OnRestRun(const absl::Status& status, std::unique_ptr<Group> group) {
    if (status.ok()) {
      // In turn with those who wait for a reader, or else at once.
      if (Place(std::move(group)))
        serving_.service->host->RunOnReader([this](auto) { RunGroups(); });
      return;
    }
    {
      absl::MutexLock lock(&mutex_);
      running_ = false;
      EndInput(status);
    }
    Advance();
  }

  // Puts a group that was run at the end of those to be answered; returns whether there is another
  // one in `request_` now.
  bool Place(std::unique_ptr<Group> group) {
    Group* const added = group.get();
    group->response.set_id(request_->message.id());
    std::vector<OperationResult> results = group->run->TakeResults();
    group->results = EncodeResults(results);
    group->result_count = results.size();
    group->bytes = group->results.size();
    request_.reset();
    bool has_more = false;
    {
      absl::MutexLock lock(&mutex_);
      // What was written stands: the answer is sent, but nothing more is run. Values are left out,
      // as a client that reads nothing would hold them beyond the limit.
      if (const absl::Status status = call_.ticket().AddBytes(group->bytes); !status.ok()) {
        WithoutValues(std::move(results), status).swap(group->results);
        group->bytes = 0;
        EndInput(status);
      }
      bytes_ += group->bytes;
      groups_.push_back(std::move(group));
      ++undurable_count_;
      running_ = false;
      has_more = TakeNext();
    }
    // Counted above, so that the stream is there until this has run.
    added->run->WhenReached([this, added](const absl::Status& reached) {
      const bool is_unknown = base::ReasonOf(reached) == gossip::kReasonOutcomeUnknown;
      if (is_unknown) added->results = WithError(added->results, added->run->written(), reached);
      added->consistency.Tell(added->response);
      const grpc::Slice parts[] = {SliceOf(std::move(added->results)),
                                   grpc::Slice(added->response.SerializeAsString())};
      added->encoded = grpc::ByteBuffer(parts, std::size(parts));
      {
        absl::MutexLock lock(&mutex_);
        --undurable_count_;
        added->durable = true;
        if (!reached.ok() && !is_unknown) Break(reached);
      }
      Advance();
    });
    if (has_more) Advance();  // Reads on.
    return has_more;
  }

  // Reads no more; the stream ends with `status` when all is answered. The first status stays.
  void EndInput(const absl::Status& status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    input_ended_ = true;
    if (status_.ok()) status_ = status;
  }

  // Answers no more either.
  void Break(const absl::Status& status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    EndInput(status);
    broken_ = true;
  }

  // Starts what can be started now.
  void Advance() ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::Status status;
    {
      absl::MutexLock lock(&mutex_);
      if (!writing_ && !broken_ && !groups_.empty() && groups_.front()->durable) {
        writing_ = true;
        StartWrite(&groups_.front()->encoded);
      }
      if (!reading_ && !has_next_ && !input_ended_ && groups_.size() < kPipelineGroupsMax &&
          bytes_ < kPipelineBytesMax) {
        reading_ = true;
        StartRead(&buffer_);
      }
      const bool answered = broken_ ? undurable_count_ == 0 : groups_.empty();
      if (finished_ || !input_ended_ || running_ || writing_ || !answered) return;
      finished_ = true;
      status = status_;
    }
    // A stream is no call: each group is one.
    Finish(status.ok() ? grpc::Status::OK : call_.Conclude(status, Timing::kNone));
  }

  const Serving& serving_;
  GrpcServedCall call_;               // Its ticket is used under the lock.
  grpc::ByteBuffer buffer_;           // Of gRPC while it is being read.
  std::unique_ptr<Request> request_;  // Of the thread that runs it.

  absl::Mutex mutex_;
  std::deque<std::unique_ptr<Group>> groups_ ABSL_GUARDED_BY(mutex_);  // Not answered, in order.
  size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;                           // Theirs.
  size_t undurable_count_ ABSL_GUARDED_BY(mutex_) = 0;                 // Of them.
  std::unique_ptr<Request> next_request_ ABSL_GUARDED_BY(mutex_);
  bool reading_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_next_ ABSL_GUARDED_BY(mutex_) = false;  // A group was read, and waits to be run.
  bool running_ ABSL_GUARDED_BY(mutex_) = false;   // A group, until it has its place.
  bool writing_ ABSL_GUARDED_BY(mutex_) = false;
  bool input_ended_ ABSL_GUARDED_BY(mutex_) = false;
  bool broken_ ABSL_GUARDED_BY(mutex_) = false;
  bool finished_ ABSL_GUARDED_BY(mutex_) = false;
  absl::Status status_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

PipelineReactor* StartPipeline(const Serving* serving, grpc::CallbackServerContext* context) {
  auto* const stream = new PipelineStream(serving, context);
  stream->Start();
  return stream;
}

}  // namespace slipstream::node
