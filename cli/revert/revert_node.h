// RevertNode: the one node that a revert compares with, and writes to.
//
// A new write wins over all that its node has seen. So a revert wins everywhere, also on a member
// that is away, if its node has seen the mistake. No other node goes on when this one fails: the
// plan is of this one.
#ifndef SLIPSTREAM_CLI_REVERT_REVERT_NODE_H_
#define SLIPSTREAM_CLI_REVERT_REVERT_NODE_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "cli/client/client.h"
#include "cli/client/consistency.h"
#include "cli/terminal/session.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

// Not thread-safe.
class RevertNode {
 public:
  // Takes the first endpoint that is not behind, and can serve at the level of `consistency`.
  static absl::StatusOr<RevertNode> Find(const Session& session, const Consistency& consistency);

  // Has the node fetch all that the other members have now, as far as slipctl can ask them. Returns
  // whether it is then known to have what a majority of the voters had.
  absl::StatusOr<bool> CatchUp(const Session& session);

  // Waits until all that the node has is at the level. That includes the writes of an earlier run
  // that was broken off, which this run has taken for equal. Else OUTCOME_UNKNOWN.
  absl::Status AwaitLevel(absl::Duration timeout);

  // Returns the names of the members that the node does not reach.
  absl::StatusOr<std::vector<std::string>> ListAway();

  Client& client() { return *client_; }
  // As it was when the node was found.
  const v1::StatusResponse& status() const { return status_; }

 private:
  RevertNode(std::unique_ptr<Client> client, v1::StatusResponse status);

  static absl::StatusOr<RevertNode> Connect(const std::string& endpoint, const Session& session,
                                            const Consistency& consistency);
  // Has the node fetch what the one at `endpoint` has, if that is among `unheard`, and takes it
  // out.
  void CatchUpWith(const std::string& endpoint, const Session& session,
                   std::vector<v1::Member>& unheard);

  std::unique_ptr<Client> client_;
  v1::StatusResponse status_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REVERT_REVERT_NODE_H_
