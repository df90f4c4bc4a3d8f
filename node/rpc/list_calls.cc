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
#include "node/service/caught_up.h"
#include "node/service/ranges/digest_run.h"
#include "node/service/ranges/list_request.h"
#include "node/service/ranges/range_delete.h"
#include "node/service/ranges/range_reads.h"
#include "node/service/ranges/step_size.h"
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
    TellShortfall(list_->shortfall(), response);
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

  void WhenReady(Then then) override { deletion_->WhenReady(std::move(then)); }

  absl::StatusOr<CallStep> Make(size_t visited_max, v1::DeleteRangeResponse& response) override {
    if (!std::exchange(has_begun_, true)) call().LogAction();
    SLIP_ASSIGN_OR_RETURN(const CallStep step, deletion_->Next(visited_max));
    response.set_deleted_count(deletion_->deleted_count());
    TellShortfall(deletion_->shortfall(), response);
    return step;
  }

  size_t kept_bytes() const override { return deletion_->memory_bytes(); }

  absl::optional<RangeDelete> deletion_;
  bool has_begun_ = false;
};

void TellResult(const CountRun& run, v1::CountResponse& response) {
  response.set_count(run.count());
  TellShortfall(run.shortfall(), response);
}

void TellResult(const DigestRun& run, v1::DigestsResponse& response) {
  const RangeDigests result = run.Result();
  for (const RangeDigest& digest : result.digests) *response.add_digests() = ToProto(digest);
  response.set_clock_ms(absl::ToUnixMillis(result.clock));
  response.set_cluster_id(result.cluster_id);
  response.set_damaged(result.has_damage);
}

// Takes the next step of `run`: in between, others get their turn on the workers.
template <typename Run, typename Response>
void StepOn(const Serving& serving, UnaryCall* call, Run run, Response* response, StepSize size) {
  Continue(*serving.workers, call, [=, &serving, run = std::move(run)](UnaryCall*) mutable {
    if (call->is_cancelled()) return call->FinishWith(absl::CancelledError("the client is gone"));
    if (serving.gate->draining()) return call->FinishWith(DrainingError());
    const absl::Duration begin = SteadyNow();
    const absl::StatusOr<CallStep> step = run.Next(size.visited_max());
    size.Adapt(SteadyNow() - begin);
    if (!step.ok()) return call->FinishWith(step.status());
    if (!step->is_last) return StepOn(serving, call, std::move(run), response, size);
    TellResult(run, *response);
    call->consistency().WhenAllReadReached(step->lsn, call->Answer(response));
  });
}

template <typename Run, typename Response>
void StartSteps(const Serving& serving, UnaryCall* call, absl::StatusOr<Run> run,
                Response* response) {
  if (!run.ok()) return call->FinishWith(run.status());
  WhenCaughtUp(
      call->consistency(), [=, &serving, run = *std::move(run)](const absl::Status& met) mutable {
        met.ok() ? StepOn(serving, call, std::move(run), response, {}) : call->FinishWith(met);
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
  return StartKeyCall(*serving, context, Method::kCount, request, 0, [&](UnaryCall* call) {
    const RangeRequest range = RangeRequestOf(request.range());
    StartSteps(*serving, call, CountRun::Open(&call->consistency(), range), response);
  });
}

grpc::ServerUnaryReactor* StartDigests(const Serving* serving, DigestPasses* passes,
                                       grpc::CallbackServerContext* context,
                                       const v1::DigestsRequest& request,
                                       v1::DigestsResponse* response) {
  const auto begin = [&](UnaryCall* call) {
    auto parts = PartsOf(request, serving->service->limits());
    if (!parts.ok()) return call->FinishWith(parts.status());
    StartSteps(*serving, call, DigestRun::Open(&call->consistency(), *std::move(parts), passes),
               response);
  };
  return StartKeyCall(*serving, context, Method::kDigests, request, request.SpaceUsedLong(), begin);
}

grpc::ServerWriteReactor<v1::DeleteRangeResponse>* StartDeleteRange(
    const Serving* serving, grpc::CallbackServerContext* context,
    const v1::DeleteRangeRequest& request) {
  return StartStream<DeleteRangeStream>(serving, context, Method::kDeleteRange, request);
}

}  // namespace slipstream::node
