// What `slipctl wait --converged` waits for: every member has all that was written before the wait
// began, and counts for a level at every other one. Then any one of them may be stopped.
//
// At rest the roots are equal then. While clients write they hardly ever are, so the first look
// notes what the members hold, and the wait is for that.
#ifndef SLIPSTREAM_CLI_CONVERGENCE_H_
#define SLIPSTREAM_CLI_CONVERGENCE_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "cli/client/client.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

// Not thread-safe. Times are of the steady clock.
class Convergence {
 public:
  // `request` says which members count.
  Convergence(const v1::RootRequest& request, absl::Duration deadline)
      : request_(request), deadline_(deadline) {}

  // Asks the members once more. Returns whether they have converged; errors as Client::Root.
  absl::StatusOr<bool> Look(Client& client);

  // What the members answered last.
  const v1::RootResponse& roots() const { return roots_; }
  // Why they have not converged, in words.
  const std::string& obstacle() const { return obstacle_; }

 private:
  // Returns the obstacle that `roots_` and the marks of the members show; empty: there is none.
  absl::StatusOr<std::string> FindObstacle(const v1::RootResponse& before, absl::Duration began_at,
                                           Client& client);
  // Returns why not all members vote and have `token`, by the answering node; empty: they do.
  absl::StatusOr<std::string> AwaitAll(const std::string& token, Client& client) const;

  const v1::RootRequest request_;
  const absl::Duration deadline_;
  v1::RootResponse roots_;
  std::string obstacle_ = "no answer";
  bool has_looked_ = false;
  // What the members held at the first look that found writes under way, and when that was.
  std::string token_;
  absl::Duration token_noted_at_;
  // Every member has all that any had then.
  absl::optional<absl::Duration> agreed_at_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CONVERGENCE_H_
