#include "node/rpc/list_calls.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "node/calls/method.h"
#include "node/replica/replica.h"
#include "node/rpc/operations.h"
#include "node/rpc/paged_stream.h"
#include "node/rpc/unary_call.h"
#include "node/service/list_request.h"
#include "node/service/range_delete.h"
#include "node/service/range_reads.h"
#include "node/service/step_size.h"
#include "node/threads/call_gate.h"
#include "node/threads/real_clock.h"
#include "node/wire/wire_values.h"
#include "storage/key_list.h"

namespace slipstream::node {
namespace {

class ListStream final : public PagedStream<v1::ListRequest, v1::ListResponse> {
 public:
  using PagedStream::PagedStream;

 private:
  absl::Status Prepare(const v1::ListRequest& message) override {
    SLIP_ASSIGN_OR_RETURN(const ListRequest request, ListRequestOf(message));
    SLIP_ASSIGN_OR_RETURN(ListRun list, ListRun::Open(&consistency(), request));
    list_.emplace(std::move(list));
    return absl::OkStatus();
  }

  absl::StatusOr<CallStep> Make(size_t visited_max, v1::ListResponse& response) override {
    SLIP_ASSIGN_OR_RETURN(ListRun::Page page, list_->Next(visited_max));
    for (ListItem& listed : page.items) {
      v1::ScanResponse::Item& item = *response.add_items();
      item.set_key(std::move(listed.key));
      if (list_->detail() == ListDetail::kKeys) continue;
      item.set_value(std::move(listed.value));
      *item.mutable_version() = ToProto(listed.version);
      item.set_expires_at_ms(listed.expires_at_ms);
    }
    response.set_next_page_token(std::move(page.next_page_token));
    return page.step;
  }

  size_t kept_bytes() const override { return list_->memory_bytes(); }

  absl::optional<ListRun> list_;
};

class DeleteRangeStream final
    : public PagedStream<v1::DeleteRangeRequest, v1::DeleteRangeResponse> {
 public:
  using PagedStream::PagedStream;

 private:
  absl::Status Prepare(const v1::DeleteRangeRequest& request) override {
    SLIP_ASSIGN_OR_RETURN(RangeDelete deletion,
                          RangeDelete::Open(&consistency(), RangeRequestOf(request.range())));
    deletion_.emplace(std::move(deletion));
    return absl::OkStatus();
  }

  absl::StatusOr<CallStep> Make(size_t visited_max, v1::DeleteRangeResponse& response) override {
    if (!std::exchange(has_begun_, true)) call().LogAction();
    SLIP_ASSIGN_OR_RETURN(const CallStep step, deletion_->Next(visited_max));
    response.set_deleted_count(deletion_->deleted_count());
    return step;
  }

  size_t kept_bytes() const override { return deletion_->memory_bytes(); }

  absl::optional<RangeDelete> deletion_;
  bool has_begun_ = false;
};

// A Count that is under way.
struct Counting {
  CountRun count;
  v1::CountResponse* response;
  StepSize step_size = {};
};

// Counts on, a step at a time: in between, others get their turn on the workers.
void CountOn(const Serving& serving, UnaryCall* call, std::unique_ptr<Counting> run) {
  Continue(*serving.workers, call, [&serving, run = std::move(run)](UnaryCall* counting) mutable {
    if (counting->is_cancelled()) {
      return counting->FinishWith(absl::CancelledError("the client is gone"));
    }
    if (serving.gate->draining()) return counting->FinishWith(DrainingError());
    const absl::Duration begin = SteadyNow();
    const absl::StatusOr<CallStep> step = run->count.Next(run->step_size.visited_max());
    run->step_size.Adapt(SteadyNow() - begin);
    if (!step.ok()) return counting->FinishWith(step.status());
    if (!step->is_last) return CountOn(serving, counting, std::move(run));
    run->response->set_count(run->count.count());
    counting->consistency().WhenAllReadReached(step->lsn, counting->Answer(run->response));
  });
}

template <typename Stream, typename Request>
Stream* StartStream(const Serving* serving, grpc::CallbackServerContext* context, Method method,
                    const Request& request) {
  auto* const stream = new Stream(serving, context, method);
  stream->Start(request);
  return stream;
}

}  // namespace

grpc::ServerWriteReactor<v1::ListResponse>* StartList(const Serving* serving,
                                                      grpc::CallbackServerContext* context,
                                                      const v1::ListRequest& request) {
  return StartStream<ListStream>(serving, context, Method::kList, request);
}

grpc::ServerUnaryReactor* StartCount(const Serving* serving, grpc::CallbackServerContext* context,
                                     const v1::CountRequest& request, v1::CountResponse* response) {
  return StartKeyCall(
      *serving, context, Method::kCount, request, 0,
      [serving, &request, response](UnaryCall* call) {
        absl::StatusOr<CountRun> count =
            CountRun::Open(&call->consistency(), RangeRequestOf(request.range()));
        if (!count.ok()) return call->FinishWith(count.status());
        auto run =
            std::make_unique<Counting>(Counting{.count = *std::move(count), .response = response});
        call->consistency().WhenMet([=, run = std::move(run)](const absl::Status& met) mutable {
          met.ok() ? CountOn(*serving, call, std::move(run)) : call->FinishWith(met);
        });
      });
}

grpc::ServerWriteReactor<v1::DeleteRangeResponse>* StartDeleteRange(
    const Serving* serving, grpc::CallbackServerContext* context,
    const v1::DeleteRangeRequest& request) {
  return StartStream<DeleteRangeStream>(serving, context, Method::kDeleteRange, request);
}

}  // namespace slipstream::node
