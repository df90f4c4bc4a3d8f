#include "node/report/fetch_call.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/digest.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "node/calls/method.h"
#include "node/report/node_report.h"
#include "node/rpc/grpc_served_call.h"
#include "node/service/field_error.h"
#include "node/threads/real_clock.h"
#include "node/threads/snapshot_saver.h"
#include "storage/engine.h"
#include "storage/engine/snapshot_source.h"
#include "storage/io/aligned_buffer.h"
#include "storage/io/file_system.h"
#include "storage/snapshot/snapshot_plan.h"

namespace slipstream::node {
namespace {

// The writes of clients wait for the disk behind the read of a chunk.
constexpr size_t kChunkBytes = 128 << 10;

// Returns the node's root if that is certainly the one of `source`.
absl::optional<base::Digest> RootOf(Replica& replica, const storage::SnapshotSource& source) {
  const auto is_as_pinned = [&] {
    // This takes the lock of each shard, so it waits for a write that is in the log already and has
    // yet to tell the tree. Around damage, memory may know other records than the log yields.
    return replica.store().CheckUndamaged().ok() && source.damaged_count == 0 &&
           replica.engine().appended_lsn() == source.log.last_lsn &&
           replica.engine().floor() == source.floor;
  };
  if (!is_as_pinned()) return absl::nullopt;
  storage::Lsn lsn = 0;
  const NodeSummary summary = replica.Summary(&lsn);
  if (summary.settling || !is_as_pinned()) return absl::nullopt;
  return summary.root;
}

v1::SnapshotPlan PlanToProto(const storage::SnapshotPlan& plan) {
  v1::SnapshotPlan proto;
  proto.set_node_name(plan.node_name);
  proto.set_created_at_ms(plan.created_at_ms);
  proto.mutable_files()->insert(plan.files.begin(), plan.files.end());
  for (const storage::PlannedSegment& planned : plan.segments) {
    v1::SnapshotPlan::Segment& segment = *proto.add_segments();
    segment.set_number(planned.number);
    segment.set_incarnation(planned.incarnation);
    segment.set_file_bytes(planned.file_bytes);
    segment.set_used_bytes(planned.used_bytes);
    segment.set_is_open(planned.is_open);
  }
  proto.set_lost_record_count(plan.lost_record_count);
  if (plan.root.has_value()) proto.set_root(std::string(plan.root->view()));
  return proto;
}

// One call. Thread-safe; destroys itself when gRPC is done with it.
//
// It reads a request, works on a thread of the pool, or writes a response, one at a time; so a slow
// client costs one chunk. Only whoever has that turn touches what the lock does not guard. The end
// may be called for at any time, and comes when no work or write is under way.
class FetchCall final : public FetchReactor, public DrainableStream, public WatchedCall {
 public:
  FetchCall(const Serving* serving, grpc::CallbackServerContext* context,
            std::atomic<int>* pin_count)
      : serving_(*serving),
        call_(serving, context, Method::kFetchSnapshot),
        pin_count_(*pin_count) {}

  void Start() {
    const absl::Status status = Enter();
    serving_.streams->Add(this);
    Pass(Turn::kRead, status);
  }

  void OnReadDone(bool ok) override {
    if (!ok) return End(absl::CancelledError("the client is gone"));
    {
      absl::MutexLock lock(&mutex_);
      if (end_.has_value()) return;
      turn_ = Turn::kWork;
    }
    Submit(&FetchCall::TakeStep);
  }

  void OnWriteDone(bool ok) override {
    if (!ok) return Pass(Turn::kRead, absl::CancelledError("the client is gone"));
    Pass(segment_ == nullptr ? Turn::kRead : Turn::kWork, absl::OkStatus());
  }

  void OnCancel() override { End(absl::CancelledError("the client is gone")); }
  void Drain() override { End(DrainingError()); }

  void CheckCaller() override {
    if (const absl::Status status = call_.Recheck(); !status.ok()) End(status);
  }

  void HandleSilence(absl::Duration now, absl::Duration idle_timeout) override {
    {
      absl::MutexLock lock(&mutex_);
      if (turn_ == Turn::kWork || turn_ == Turn::kOver || now - turn_at_ < idle_timeout) return;
    }
    call_.context().TryCancel();
  }

  void OnDone() override {
    serving_.streams->Remove(this);
    serving_.listings->Remove(this);
    delete this;
  }

 private:
  enum class Turn { kRead, kWork, kWrite, kOver };
  // Does some work, and returns what follows it.
  using Work = absl::StatusOr<Turn> (FetchCall::*)();

  absl::Status Enter() {
    SLIP_RETURN_IF_ERROR(call_.Admit(*serving_.gate));
    return serving_.listings->Add(this);
  }

  void Submit(Work work) {
    const absl::Status status = serving_.workers->Submit([this, work] {
      const absl::Status access = call_.Recheck();
      const absl::StatusOr<Turn> next = access.ok() ? (this->*work)() : access;
      Pass(next.value_or(Turn::kOver), next.status());
    });
    if (!status.ok()) Pass(Turn::kOver, status);
  }

  absl::StatusOr<Turn> TakeStep() {
    if (request_.step_case() == v1::FetchSnapshotRequest::STEP_NOT_SET) {
      return InvalidField("step", "is missing");
    }
    if (request_.has_begin() == pinned_.has_value()) {
      return InvalidField("step", "begin must be the first, and the first alone");
    }
    if (request_.has_begin()) return Begin();
    if (request_.has_read()) return Seek(request_.read());
    serving_.snapshots->NoteBackup(*pinned_);
    return Turn::kOver;
  }

  absl::StatusOr<Turn> Begin() {
    is_counted_ = true;
    if (++pin_count_ > kFetchesMax) {
      return base::WithReason(absl::FailedPreconditionError(
                                  absl::StrCat(kFetchesMax, " other snapshots are being fetched")),
                              base::kReasonSnapshotBusy);
    }
    SLIP_ASSIGN_OR_RETURN(
        pinned_, serving_.snapshots->Pin(OrderSnapshot(serving_, request_.begin().force())));
    call_.LogAction();
    storage::SnapshotPlan plan =
        storage::PlanSnapshot(pinned_->source, {.node_name = serving_.replica->options().name,
                                                .now = pinned_->created_at,
                                                .attachments = pinned_->attachments});
    if (!pinned_->was_forced) plan.root = RootOf(*serving_.replica, pinned_->source);
    *response_.mutable_plan() = PlanToProto(plan);
    // A chunk is in the buffer, in the response, and on its way.
    SLIP_RETURN_IF_ERROR(
        call_.ticket().HoldBytes(std::max(response_.ByteSizeLong(), 3 * kChunkBytes)));
    buffer_.emplace(kChunkBytes);
    return Turn::kWrite;
  }

  absl::StatusOr<Turn> Seek(const v1::FetchSnapshotRequest::Read& read) {
    const storage::CutSegment* const segment =
        storage::FindSegment(pinned_->source, read.segment_number());
    if (segment == nullptr) return InvalidField("read.segment_number", "is not in the plan");
    if (read.offset() % storage::kDirectAlignment != 0 || read.offset() > segment->end_offset) {
      return InvalidField("read.offset", "is no multiple of 4096 up to used_bytes");
    }
    // So a client that is busy with something else says that it is still there.
    if (read.offset() == segment->end_offset) return Turn::kRead;
    segment_ = segment;
    offset_ = read.offset();
    return MakeChunk();
  }

  absl::StatusOr<Turn> MakeChunk() {
    const size_t count = std::min<uint64_t>(kChunkBytes, segment_->end_offset - offset_);
    if (const absl::Status read = segment_->file->Read(offset_, count, buffer_->data());
        !read.ok()) {
      // UNAVAILABLE without a reason would pass for a broken connection.
      return absl::DataLossError(absl::StrCat("the node cannot read its log: ", read.message()));
    }
    v1::FetchSnapshotResponse::Chunk& chunk = *response_.mutable_chunk();
    chunk.set_offset(offset_);
    chunk.mutable_content()->assign(buffer_->data(), count);
    offset_ += count;
    if (offset_ == segment_->end_offset) segment_ = nullptr;
    return Turn::kWrite;
  }

  // Of whoever has the turn: starts the `next` one, unless `status` or something else ends the
  // call.
  void Pass(Turn next, const absl::Status& status) ABSL_LOCKS_EXCLUDED(mutex_) {
    {
      absl::MutexLock lock(&mutex_);
      if (!end_.has_value() && (!status.ok() || next == Turn::kOver)) end_ = status;
      turn_ = next = end_.has_value() ? Turn::kOver : next;
      turn_at_ = SteadyNow();
      // Under the lock, or End could finish the call before the read has begun.
      if (next == Turn::kRead) StartRead(&request_);
    }
    if (next == Turn::kWork) Submit(&FetchCall::MakeChunk);
    if (next == Turn::kWrite) StartWrite(&response_);
    if (next == Turn::kOver) Conclude();
  }

  // Of anybody: ends the call at once if it waits for a request, else after the turn.
  void End(const absl::Status& status) ABSL_LOCKS_EXCLUDED(mutex_) {
    {
      absl::MutexLock lock(&mutex_);
      if (end_.has_value()) return;
      end_ = status;
      if (turn_ != Turn::kRead) return;
      turn_ = Turn::kOver;
    }
    Conclude();
  }

  // Lets go of the pin and finishes the call, which must not be touched afterwards.
  void Conclude() ABSL_LOCKS_EXCLUDED(mutex_) {
    pinned_.reset();
    if (is_counted_) --pin_count_;
    const absl::Status status = [this] {
      absl::MutexLock lock(&mutex_);
      return *end_;
    }();
    Finish(call_.Conclude(status, Timing::kDuration));
  }

  const Serving& serving_;
  GrpcServedCall call_;
  std::atomic<int>& pin_count_;

  // Of whoever has the turn.
  v1::FetchSnapshotRequest request_;
  v1::FetchSnapshotResponse response_;
  bool is_counted_ = false;  // In `pin_count_`.
  absl::optional<PinnedSnapshot> pinned_;
  absl::optional<storage::AlignedBuffer> buffer_;
  const storage::CutSegment* segment_ = nullptr;  // Of `pinned_`, while some of it is to be sent,
  uint64_t offset_ = 0;                           // from here on.

  absl::Mutex mutex_;
  Turn turn_ ABSL_GUARDED_BY(mutex_) = Turn::kWork;
  absl::Duration turn_at_ ABSL_GUARDED_BY(mutex_);            // When it began, on the steady clock.
  absl::optional<absl::Status> end_ ABSL_GUARDED_BY(mutex_);  // The first that was called for.
};

}  // namespace

FetchReactor* StartFetch(const Serving* serving, grpc::CallbackServerContext* context,
                         std::atomic<int>* pin_count) {
  auto* const call = new FetchCall(serving, context, pin_count);
  call->Start();
  return call;
}

}  // namespace slipstream::node
