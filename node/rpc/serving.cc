#include "node/rpc/serving.h"

#include <utility>

#include "node/threads/real_clock.h"

namespace slipstream::node {

absl::StatusOr<PeerResponse> Serving::Answer(PeerRequest request, const PeerCaller& caller,
                                             size_t request_bytes, storage::Lsn* lsn) const {
  absl::StatusOr<PeerResponse> response =
      replica->Answer(std::move(request), WallNow(), lsn, caller);
  commits->NoteAppended(request_bytes);
  if (replica->has_outgoing()) service->host->WakeProtocol();
  return response;
}

}  // namespace slipstream::node
