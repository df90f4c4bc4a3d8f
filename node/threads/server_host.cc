#include "node/threads/server_host.h"

#include <cstddef>
#include <memory>
#include <utility>

#include "base/error_reason.h"
#include "gossip/marks/disk_state.h"
#include "gossip/marks/level.h"

namespace slipstream::node {
namespace {

void RunOn(WorkerPool& pool, Then then) {
  // Shared, as it is also needed when the pool refuses the task.
  const auto shared = std::make_shared<Then>(std::move(then));
  const absl::Status status = pool.Submit([shared] { (*shared)(absl::OkStatus()); });
  if (!status.ok()) (*shared)(status);
}

}  // namespace

absl::Time ServerHost::Now() {
  const absl::Time wall = WallNow();
  if (parts_.replica->clock().Observe(wall, SteadyNow(), TimeSuspended)) WakeProtocol();
  return wall;
}

void ServerHost::RunWhenDurable(storage::Lsn lsn, Then then) {
  if (lsn <= parts_.replica->engine().durable_lsn())
    return parts_.commits->RunWhenDurable(lsn, std::move(then));
  auto end = [then = std::move(then)](const absl::Status& status) mutable {
    if (status.ok() || base::ReasonOf(status) != gossip::kReasonDiskHangs) return then(status);
    then(base::WithReason(absl::DeadlineExceededError(
                              "the node's disk hangs, so its last writes may or may not last"),
                          gossip::kReasonOutcomeUnknown));
  };
  parts_.commits->RunWhenDurable(lsn, std::move(end), CommitQueue::OnHang::kRefuse);
}

void ServerHost::RunOnReader(Then then) { RunOn(*parts_.readers, std::move(then)); }

void ServerHost::RunOnWriter(Then then) { RunOn(*parts_.writers, std::move(then)); }

void ServerHost::CallPeer(PeerCall call,
                          absl::AnyInvocable<void(absl::StatusOr<PeerResponse>)> on_reply) {
  parts_.peers->Call(std::move(call),
                     [on_reply = std::move(on_reply)](absl::StatusOr<PeerResponse> response,
                                                      const WireBytes&) mutable {
                       on_reply(std::move(response));
                     });
}

void ServerHost::OnStreamed(uint64_t bytes) { parts_.commits->NoteAppended(bytes); }

void ServerHost::OnWritten(absl::Span<const storage::Mutation> mutations, storage::Atomicity,
                           const storage::WriteResult&) {
  size_t bytes = 0;
  for (const storage::Mutation& mutation : mutations) {
    bytes += mutation.key.size() + mutation.value.size();
  }
  parts_.commits->NoteAppended(bytes);
}

}  // namespace slipstream::node
