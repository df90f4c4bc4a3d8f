// Finds the node to take a backup from. One that is recovering, stale or far behind refuses, and
// the next endpoint is asked. The rules: docs/slipctl.md, "A node that is behind".
#ifndef SLIPSTREAM_CLI_CLIENT_BACKUP_NODE_H_
#define SLIPSTREAM_CLI_CLIENT_BACKUP_NODE_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/client/client.h"
#include "cli/terminal/session.h"
#include "node/backup/if_behind.h"
#include "slipstream/v1/admin.pb.h"

namespace CLI {
class App;
}  // namespace CLI

namespace slipstream::cli {

// The flag --allow-behind of a command that makes a snapshot. Not thread-safe.
class AllowBehindFlag {
 public:
  // This object must outlive the command line.
  void AddTo(CLI::App& command);
  node::IfBehind value() const {
    return is_given_ ? node::IfBehind::kAllow : node::IfBehind::kRefuse;
  }

 private:
  bool is_given_ = false;
};

// Asks the node that the client speaks to for a backup.
using AskForBackup = absl::FunctionRef<absl::Status(node::IfBehind if_behind)>;

// Calls `ask` with kRefuse for one endpoint after the other, until it returns anything but a
// refusal (NODE_BEHIND, NODE_STALE), and returns that. Nodes that have just started get 2 s to meet
// their peers. If all refuse, so does this, with the reason of each and the way on; but with kAllow
// it asks the first again, with kAllow. Tells session.error whom it passes over, and whom it
// forces.
absl::Status AskNodesForBackup(Client& client, const Session& session, node::IfBehind if_behind,
                               AskForBackup ask);

// The same for a backup by calls that a removed node answers too, as an export is: moves `client`
// to a node whose status has no problem, and returns that status.
absl::StatusOr<v1::StatusResponse> MoveToNodeForBackup(Client& client, const Session& session,
                                                       node::IfBehind if_behind);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLIENT_BACKUP_NODE_H_
