#include "cli/fetch/fetch_call.h"

#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"
#include "base/digest.h"
#include "base/status_macros.h"
#include "cli/client/call_error.h"
#include "cli/client/call_events.h"
#include "cli/client/connector.h"
#include "cli/terminal/error_message.h"
#include "slipstream/v1/admin.grpc.pb.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {
namespace {

// The root must be empty, or as long as a digest.
storage::SnapshotPlan FromProto(const v1::SnapshotPlan& proto) {
  storage::SnapshotPlan plan{.node_name = proto.node_name(),
                             .created_at_ms = proto.created_at_ms(),
                             .files = {proto.files().begin(), proto.files().end()},
                             .lost_record_count = proto.lost_record_count()};
  for (const v1::SnapshotPlan::Segment& segment : proto.segments()) {
    plan.segments.push_back({.number = segment.number(),
                             .incarnation = segment.incarnation(),
                             .file_bytes = segment.file_bytes(),
                             .used_bytes = segment.used_bytes(),
                             .is_open = segment.is_open()});
  }
  if (!proto.root().empty()) {
    std::copy(proto.root().begin(), proto.root().end(), plan.root.emplace().bytes.begin());
  }
  return plan;
}

v1::FetchSnapshotRequest ReadRequest(const storage::PlannedSegment& segment, uint64_t offset) {
  v1::FetchSnapshotRequest request;
  request.mutable_read()->set_segment_number(segment.number);
  request.mutable_read()->set_offset(offset);
  return request;
}

// The lock is held while it waits for the node: the stream takes one operation at a time.
class GrpcFetchCall final : public FetchCall {
 public:
  GrpcFetchCall(const FetchCallOptions& options, std::unique_ptr<Connector> connector,
                const std::shared_ptr<grpc::Channel>& channel)
      : options_(options),
        connector_(std::move(connector)),
        stub_(v1::AdminService::NewStub(channel)),
        events_(context_, options.timeout) {}

  ~GrpcFetchCall() override {
    Cancel();
    absl::MutexLock lock(&mutex_);
    Finish().IgnoreError();  // That it was cancelled, or what was told already.
  }

  absl::Status Start() ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::MutexLock lock(&mutex_);
    stream_ = stub_->AsyncFetchSnapshot(&context_, events_.queue(), nullptr);
    if (!events_.Await().ok) return WhyEnded();
    v1::FetchSnapshotRequest request;
    request.mutable_begin()->set_force(options_.if_behind == node::IfBehind::kAllow);
    SLIP_RETURN_IF_ERROR(Write(request));
    SLIP_RETURN_IF_ERROR(Read());
    if (!response_.has_plan()) return Unasked("no plan");
    const std::string& root = response_.plan().root();
    if (!root.empty() && root.size() != sizeof(base::Digest)) {
      return Unasked(absl::StrCat("a root of ", root.size(), " bytes"));
    }
    plan_ = FromProto(response_.plan());
    return absl::OkStatus();
  }

  const storage::SnapshotPlan& plan() const override { return plan_; }

  absl::Status Send(const storage::PlannedSegment& segment, uint64_t offset, Take take) override {
    absl::MutexLock lock(&mutex_);
    SLIP_RETURN_IF_ERROR(failure_ = Write(ReadRequest(segment, offset)));
    while (offset < segment.used_bytes) {
      SLIP_RETURN_IF_ERROR(failure_ = ReadChunk(segment, offset));
      offset += response_.chunk().content().size();
      SLIP_RETURN_IF_ERROR(take(response_.chunk().content()));
    }
    return absl::OkStatus();
  }

  void KeepAlive() override {
    if (plan_.segments.empty() || !mutex_.TryLock()) return;
    const storage::PlannedSegment& last = plan_.segments.back();
    // It asks for no bytes. The next Send, or End, returns the error again.
    Write(ReadRequest(last, last.used_bytes)).IgnoreError();
    mutex_.Unlock();
  }

  void Cancel() override { context_.TryCancel(); }

  absl::Status End() override {
    absl::MutexLock lock(&mutex_);
    v1::FetchSnapshotRequest request;
    request.mutable_end();
    SLIP_RETURN_IF_ERROR(Write(request));
    return Finish();
  }

  absl::Status failure() const override {
    absl::MutexLock lock(&mutex_);
    return failure_;
  }

 private:
  absl::Status Write(const v1::FetchSnapshotRequest& request)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (end_.has_value()) return WhyEnded();
    stream_->Write(request, nullptr);
    return events_.Await().ok ? absl::OkStatus() : WhyEnded();
  }

  absl::Status Read() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    stream_->Read(&response_, nullptr);
    return events_.Await().ok ? absl::OkStatus() : WhyEnded();
  }

  absl::Status ReadChunk(const storage::PlannedSegment& segment, uint64_t offset)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    SLIP_RETURN_IF_ERROR(Read());
    const v1::FetchSnapshotResponse::Chunk& chunk = response_.chunk();
    const uint64_t bytes = chunk.content().size();
    if (chunk.offset() == offset && bytes != 0 && bytes <= segment.used_bytes - offset) {
      return absl::OkStatus();
    }
    return Unasked(absl::StrCat(bytes, " bytes at ", chunk.offset(), " when segment ",
                                segment.number, " was due from ", offset, " to ",
                                segment.used_bytes));
  }

  // Returns how the call has ended.
  absl::Status Finish() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (end_.has_value()) return *end_;
    grpc::Status status;
    stream_->Finish(&status, nullptr);
    events_.Await();
    const CallOptions call{options_.endpoint, options_.timeout};
    end_ = events_.timed_out() ? NoAnswerError(call) : ErrorOf(status, context_, call);
    return *end_;
  }

  // The same for a call that should have gone on.
  absl::Status WhyEnded() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    SLIP_RETURN_IF_ERROR(Finish());
    return Unasked("the end of the call too early");
  }

  absl::Status Unasked(absl::string_view what) const {
    return absl::DataLossError(absl::StrCat(options_.endpoint, " has sent ", what));
  }

  const FetchCallOptions options_;
  const std::unique_ptr<Connector> connector_;  // Has the certificates of the connection.
  const std::unique_ptr<v1::AdminService::Stub> stub_;
  grpc::ClientContext context_;
  storage::SnapshotPlan plan_;  // Constant after Start.

  mutable absl::Mutex mutex_;
  CallEvents events_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<
      grpc::ClientAsyncReaderWriter<v1::FetchSnapshotRequest, v1::FetchSnapshotResponse>>
      stream_ ABSL_GUARDED_BY(mutex_);
  v1::FetchSnapshotResponse response_ ABSL_GUARDED_BY(mutex_);
  absl::optional<absl::Status> end_ ABSL_GUARDED_BY(mutex_);
  absl::Status failure_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

absl::StatusOr<std::unique_ptr<FetchCall>> FetchCall::Begin(const FetchCallOptions& options) {
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<Connector> connector,
                        Connector::Open(options.tls_directory));
  const absl::StatusOr<std::shared_ptr<grpc::Channel>> channel =
      connector->Connect(options.endpoint, options.connect_timeout);
  if (!channel.ok()) {
    return WithMessage(
        MarkAsOfCall(channel.status()),
        absl::StrCat("cannot reach ", options.endpoint, ": ", channel.status().message()));
  }
  auto call = std::make_unique<GrpcFetchCall>(options, std::move(connector), *channel);
  SLIP_RETURN_IF_ERROR(call->Start());
  return call;
}

}  // namespace slipstream::cli
