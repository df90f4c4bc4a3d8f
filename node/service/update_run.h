// The attempts of an Update, until one commits.
//
// The waits for the disk and for the level are the caller's, so that a pipeline shares them. So is
// the check of grants, as only the caller knows which records belong to a key.
#ifndef SLIPSTREAM_NODE_SERVICE_UPDATE_RUN_H_
#define SLIPSTREAM_NODE_SERVICE_UPDATE_RUN_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/service/consistency.h"
#include "node/service/host.h"
#include "node/service/update.h"

namespace slipstream::node {

struct UpdateRequest {
  std::vector<std::string> keys;  // Those that it is known to use. One at the level SERIAL.
  std::function<void(Update&)> attempt;
  UpdateContext* context;                        // It must live until the update has ended.
  std::function<void(Then)> run_on_worker = {};  // If empty, attempts run on a reader or a writer.
  bool may_write = false;
  absl::Time deadline;  // No attempt begins later.
};

// The answer waits for Consistency::WhenReached(lsn).
struct UpdateResult {
  storage::Lsn lsn = 0;
  bool has_written = false;  // At this node. A leader has waited for all that it takes.
  // It has found its work done, perhaps by a write whose outcome was unknown. So what it has read
  // must reach the level, and the answer waits for Consistency::WhenTokenReached instead.
  bool adopts_reads = false;
  Spread spread = Spread::kNone;  // The answer then waits for AwaitSpread.
  // It has written, after reading what another node had written a moment before.
  bool follows_other_node = false;
};

// Makes one attempt that does not wait. If it returns nothing, it has written nothing, and the
// update needs ServeUpdate.
absl::optional<absl::StatusOr<UpdateResult>> TryUpdateAtOnce(
    Consistency& consistency, const UpdateContext& context,
    absl::FunctionRef<void(Update&)> attempt);

// Runs `done` as the calls of key_calls.h do. RESOURCE_EXHAUSTED (TOO_BUSY) after the deadline.
void ServeUpdate(Consistency& consistency, UpdateRequest request, Done<UpdateResult> done);

// Runs `then`, which must be short, when the writes of `consistency` up to `lsn` have spread so
// far, or after half a second and some round trips; two seconds during a change of epoch. They
// stand in either case.
void AwaitSpread(const Consistency& consistency, storage::Lsn lsn, Spread spread,
                 absl::AnyInvocable<void()> then);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_UPDATE_RUN_H_
