// FetchCall: one call of FetchSnapshot, on a connection of its own. For as long as it lasts, the
// node keeps the moment of its plan. gRPC stays behind this header.
#ifndef SLIPSTREAM_CLI_FETCH_FETCH_CALL_H_
#define SLIPSTREAM_CLI_FETCH_FETCH_CALL_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "node/backup/if_behind.h"
#include "storage/snapshot/snapshot_copy.h"
#include "storage/snapshot/snapshot_plan.h"

namespace slipstream::cli {

struct FetchCallOptions {
  std::string endpoint;
  std::string tls_directory;
  absl::Duration connect_timeout;
  absl::Duration timeout;  // The longest silence of the node.
  node::IfBehind if_behind = node::IfBehind::kRefuse;
};

// Thread-safe. Errors are as those of Client; DATA_LOSS if the node sends what it was not asked
// for. After an error the call is over, and destroying it cancels it.
class FetchCall : public storage::SegmentSender {
 public:
  // Returns when the plan has come, unchecked.
  static absl::StatusOr<std::unique_ptr<FetchCall>> Begin(const FetchCallOptions& options);

  virtual const storage::SnapshotPlan& plan() const = 0;

  // Tells the node that the client is still there, unless a Send is under way.
  virtual void KeepAlive() = 0;
  // Makes a Send that is under way fail soon.
  virtual void Cancel() = 0;
  // Tells the node that the snapshot is verified and durable, and ends the call.
  virtual absl::Status End() = 0;

  // The error of the node or of the connection that a Send has returned; else OK.
  virtual absl::Status failure() const = 0;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FETCH_FETCH_CALL_H_
