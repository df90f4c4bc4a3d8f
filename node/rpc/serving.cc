#include "node/rpc/serving.h"

#include <utility>

#include "node/messages/group_answer.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {

WorkerPool& Serving::WorkersFor(Method method) const {
  if (method == Method::kExchangeRoots) return *root_workers;
  const bool reads_much = method == Method::kReconcile || method == Method::kListChanges ||
                          method == Method::kFetchRecords;
  return reads_much ? *repair_workers : *workers;
}

absl::StatusOr<PeerResponse> Serving::Answer(PeerRequest request, const PeerCaller& caller,
                                             size_t request_bytes, storage::Lsn* lsn) const {
  const auto answer = [&](PeerRequest asked) {
    return replica->Answer(std::move(asked), service->host->Now(), lsn, caller);
  };
  absl::StatusOr<PeerResponse> response =
      AnswerWithNews(std::move(request), answer, *group_news, Uptime);
  commits->NoteAppended(request_bytes);
  if (replica->has_outgoing()) service->host->WakeProtocol();
  return response;
}

}  // namespace slipstream::node
