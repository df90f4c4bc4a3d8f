#include "node/rpc/pipeline_stream.h"

#include <cstddef>
#include <cstdint>
#include <deque>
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
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "google/protobuf/arena.h"
#include "gossip/marks/level.h"
#include "node/calls/call_metrics.h"
#include "node/calls/method.h"
#include "node/rpc/grpc_consistency.h"
#include "node/rpc/grpc_served_call.h"
#include "node/rpc/operations.h"
#include "node/service/group_run.h"
#include "node/threads/call_gate.h"
#include "node/threads/open_streams.h"
#include "node/threads/real_clock.h"
#include "node/wire/wire_values.h"

namespace slipstream::node {
namespace {

// A request's memory is kept for the next one, as long as it is no more than this each time that so
// much was read into it: what many idle streams keep adds up.
constexpr size_t kKeptRequestBytesMax = 128 << 10;

void SetResultError(const absl::Status& status, v1::PipelineResponse::Result& message) {
  message.set_code(static_cast<int>(status.code()));
  message.set_message(std::string(status.message()));
  message.set_reason(base::ReasonOf(status));
}

void SetResults(std::vector<OperationResult> results, v1::PipelineResponse& response) {
  response.mutable_results()->Reserve(static_cast<int>(results.size()));
  for (OperationResult& result : results) {
    v1::PipelineResponse::Result& message = *response.add_results();
    if (!result.status.ok()) {
      SetResultError(result.status, message);
    } else if (result.is_absent) {
      message.set_code(static_cast<int>(absl::StatusCode::kNotFound));
      message.set_reason(std::string(base::kReasonKeyNotFound));
    } else {
      if (!result.value.empty()) message.set_value(std::move(result.value));
      *message.mutable_version() = ToProto(result.version);
    }
  }
}

// One stream. Thread-safe; destroys itself when gRPC is done with it, which is after Finish, which
// is when no group is being run or waits to be durable.
//
// Reads and writes are started under the lock: gRPC reports their end on another stack, never from
// inside the call. Finish is called after the lock is released, as the last thing that touches the
// stream: its end may come at once, on another thread.
class PipelineStream final : public grpc::ServerBidiReactor<v1::PipelineRequest,  //
                                                            v1::PipelineResponse>,
                             public DrainableStream {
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
        serving_.records->metrics.Add(
            Method::kPipeline,
            {.duration = SteadyNow() - answered.began_at,
             .operation_count = static_cast<uint64_t>(answered.response.results_size())});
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

    google::protobuf::Arena arena;  // Hundreds of small objects, which leave together.
    v1::PipelineResponse& response =
        *google::protobuf::Arena::CreateMessage<v1::PipelineResponse>(&arena);
    GrpcConsistency consistency;
    absl::optional<GroupRun> run;
    const absl::Duration began_at = SteadyNow();
    size_t bytes = 0;
    bool durable = false;
  };

  // A message is read into the memory of an earlier one.
  struct Request {
    v1::PipelineRequest message;
    std::vector<Operation> operations;  // Of the message, until they are run.
    size_t read_bytes = 0;              // As objects, about, since its memory was counted.
  };

  // Finds the operations of the group that was read. An error ends the stream.
  absl::Status ReadOperations() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const storage::Limits& limits = serving_.service->limits();
    std::vector<Operation>& operations = next_request_.operations;
    SLIP_ASSIGN_OR_RETURN(operations, OperationsOf(next_request_.message.operations(), limits));
    SLIP_RETURN_IF_ERROR(call_.Recheck(AccessFor(operations)));
    return GroupRun::Check(operations, *serving_.service, call_.grants());
  }

  // Makes the group that was read, if there is one and it shall be run, the one being run; returns
  // whether it did. A stream that will end with an error begins nothing more.
  bool TakeNext() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (!has_next_) return false;
    has_next_ = false;
    running_ = status_.ok();
    if (running_) {
      std::swap(request_, next_request_);
    } else {
      Forget(next_request_);
    }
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
          group->consistency.Read(request_.message, Consistency::Use::kWrite);
      GroupRun& run = group->run.emplace(&group->consistency, std::move(request_.operations));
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
    group->response.set_id(request_.message.id());
    SetResults(group->run->TakeResults(), group->response);
    group->bytes = group->response.ByteSizeLong();
    Forget(request_);
    bool has_more = false;
    {
      absl::MutexLock lock(&mutex_);
      // What was written stands: the answer is sent, but nothing more is run.
      if (const absl::Status status = call_.ticket().AddBytes(group->bytes); !status.ok()) {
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
      if (is_unknown) {
        for (const size_t index : added->run->written()) {
          SetResultError(reached, *added->response.mutable_results(static_cast<int>(index)));
        }
      }
      added->consistency.Tell(added->response);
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

  // Gives back what a request holds that is done with, if that is much.
  static void Forget(Request& request) {
    const v1::PipelineRequest& message = request.message;
    request.read_bytes +=
        message.ByteSizeLong() + message.operations_size() * sizeof(v1::Operation);
    if (request.read_bytes <= kKeptRequestBytesMax) return;
    request.read_bytes = 0;
    // This tells what was cleared and kept as well, but takes as long as to parse the message.
    if (request.message.SpaceUsedLong() > kKeptRequestBytesMax) request = Request();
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
        StartWrite(&groups_.front()->response);
      }
      if (!reading_ && !has_next_ && !input_ended_ && groups_.size() < kPipelineGroupsMax &&
          bytes_ < kPipelineBytesMax) {
        reading_ = true;
        StartRead(&next_request_.message);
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
  GrpcServedCall call_;   // Its ticket is used under the lock.
  Request request_;       // Of the thread that runs it.
  Request next_request_;  // Of gRPC while it is being read; else under the lock.

  absl::Mutex mutex_;
  std::deque<std::unique_ptr<Group>> groups_ ABSL_GUARDED_BY(mutex_);  // Not answered, in order.
  size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;                           // Theirs.
  size_t undurable_count_ ABSL_GUARDED_BY(mutex_) = 0;                 // Of them.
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

grpc::ServerBidiReactor<v1::PipelineRequest, v1::PipelineResponse>* StartPipeline(
    const Serving* serving, grpc::CallbackServerContext* context) {
  auto* const stream = new PipelineStream(serving, context);
  stream->Start();
  return stream;
}

}  // namespace slipstream::node
