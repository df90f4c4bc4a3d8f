#include "node/rpc/list_calls.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "node/replica/replica.h"
#include "node/rpc/list_request.h"
#include "node/rpc/paged_stream.h"
#include "node/rpc/unary_call.h"
#include "node/service/method.h"
#include "node/service/range_delete.h"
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
  absl::Status Prepare(const v1::ListRequest& request) override {
    SLIP_ASSIGN_OR_RETURN(options_, ListOptionsOf(request, limits()));
    if (request.limit() != 0) items_left_ = request.limit();
    list_.emplace(serving().replica->List(options_));
    return absl::OkStatus();
  }

  absl::StatusOr<CallStep> Make(size_t visited_max, v1::ListResponse& response) override {
    ListBounds bounds;
    bounds.items_max = std::min<uint64_t>(items_left_, bounds.items_max);
    bounds.visited_max = visited_max;
    SLIP_ASSIGN_OR_RETURN(ListPage page, list_->Next(bounds, WallNow()));
    for (ListItem& listed : page.items) {
      v1::ScanResponse::Item& item = *response.add_items();
      item.set_key(std::move(listed.key));
      if (options_.detail == ListDetail::kKeys) continue;
      item.set_value(std::move(listed.value));
      *item.mutable_version() = ToProto(listed.version);
      item.set_expires_at_ms(listed.expires_at_ms);
    }
    items_left_ -= page.items.size();
    if (!page.is_last) response.set_next_page_token(ListTokenOf(options_, page.last_key));
    return CallStep{.lsn = page.lsn, .is_last = page.is_last || items_left_ == 0};
  }

  size_t kept_bytes() const override { return list_->memory_bytes(); }

  ListOptions options_;
  absl::optional<ReplicaList> list_;
  uint64_t items_left_ = std::numeric_limits<uint64_t>::max();
};

class DeleteRangeStream final
    : public PagedStream<v1::DeleteRangeRequest, v1::DeleteRangeResponse> {
 public:
  using PagedStream::PagedStream;

 private:
  absl::Status Prepare(const v1::DeleteRangeRequest& request) override {
    SLIP_ASSIGN_OR_RETURN(storage::ListRange range, DeletedRangeOf(request.range(), limits()));
    deletion_.emplace(&consistency(), std::move(range));
    return absl::OkStatus();
  }

  absl::StatusOr<CallStep> Make(size_t visited_max, v1::DeleteRangeResponse& response) override {
    SLIP_ASSIGN_OR_RETURN(const CallStep step, deletion_->Next(visited_max));
    response.set_deleted_count(deletion_->deleted_count());
    return step;
  }

  size_t kept_bytes() const override { return deletion_->memory_bytes(); }

  absl::optional<RangeDelete> deletion_;
};

// A Count that is under way.
struct CountRun {
  KeyCount count;
  v1::CountResponse* response;
  StepSize step_size = {};
};

// Counts on, a step at a time: in between, others get their turn on the workers.
void CountOn(const Serving& serving, UnaryCall* call, std::unique_ptr<CountRun> run) {
  Continue(*serving.workers, call, [&serving, run = std::move(run)](UnaryCall* counting) mutable {
    if (counting->is_cancelled()) {
      return counting->FinishWith(absl::CancelledError("the client is gone"));
    }
    if (serving.gate->draining()) return counting->FinishWith(DrainingError());
    const absl::Duration begin = SteadyNow();
    const absl::StatusOr<bool> is_over = run->count.Step(run->step_size.visited_max(), WallNow());
    run->step_size.Adapt(SteadyNow() - begin);
    if (!is_over.ok()) return counting->FinishWith(is_over.status());
    if (!*is_over) return CountOn(serving, counting, std::move(run));
    run->response->set_count(run->count.count());
    counting->consistency().WhenAllReadReached(run->count.lsn(), counting->Answer(run->response));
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
        absl::StatusOr<storage::ListRange> range =
            ListRangeOf(request.range(), serving->replica->options().storage.limits);
        if (!range.ok()) return call->FinishWith(range.status());
        auto run = std::make_unique<CountRun>(
            CountRun{.count = serving->replica->Count(*std::move(range)), .response = response});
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
