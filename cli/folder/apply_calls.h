// ApplyCalls: what an apply asks of the cluster. The order of its writes, and why:
// docs/internals/folders.md. When to try again is for apply_run.h.
#ifndef SLIPSTREAM_CLI_FOLDER_APPLY_CALLS_H_
#define SLIPSTREAM_CLI_FOLDER_APPLY_CALLS_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "cli/client/behind.h"
#include "cli/client/client.h"
#include "cli/folder/apply_plan.h"
#include "cli/folder/turn.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

// Each method makes one attempt. Not thread-safe.
class ApplyCalls {
 public:
  // `session` must outlive the result.
  static absl::StatusOr<std::unique_ptr<ApplyCalls>> Connect(std::string prefix, Behind behind,
                                                             Session* session);

  // As Client::Retry, for the session's timeout.
  absl::Status Retry(absl::FunctionRef<absl::Status()> attempt);
  void DoubleTimeout();

  // Returns the keys as a majority has them. If that is allowed, it leaves damaged ones out with a
  // warning. Their files are then written anew, which heals them.
  absl::StatusOr<HeldKeys> Read();

  // Names the files of `plan`, and the manifest, if the node would refuse their size.
  absl::Status CheckSizes(const ApplyPlan& plan, const std::string& manifest);

  // Takes the lock, for as long as this object lives. ABORTED if another apply has it.
  absl::Status TakeTurn();

  // Needs the turn, and a plan that was made in it. ABORTED if the turn is lost.
  absl::Status Write(const ApplyPlan& plan, const std::string& manifest);

  bool is_limited() const { return client_->is_limited(); }
  bool is_interrupted() const { return turn_.has_value() && turn_->is_interrupted(); }

 private:
  using Paths = absl::Span<const std::string>;

  ApplyCalls(std::string prefix, std::unique_ptr<Client> client, Session* session);

  absl::StatusOr<HeldKeys> List();
  absl::Status CheckNoFolderAbove();
  absl::Status CheckInterrupt() const;
  absl::Status WriteFiles(Paths paths, const Files& files);
  // These two delete the key if `value` is null.
  void AddWrite(const std::string& path, const std::string* value,
                v1::TransactRequest& request) const;
  absl::Status WriteOne(const std::string& path, const std::string* value);
  absl::Status Send(v1::TransactRequest request);

  const std::string prefix_;
  Session& session_;
  absl::Duration call_timeout_;
  std::unique_ptr<Client> client_;  // At QUORUM.
  std::optional<Turn> turn_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_APPLY_CALLS_H_
