#include "cli/convergence.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/report/verdict.h"
#include "gossip/marks/level.h"
#include "node/threads/real_clock.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {
namespace {

// With less time left, a member that does not answer may just not have been given the time.
constexpr absl::Duration kFairLookMin = absl::Seconds(3);
// How long the marks are waited for between two looks.
constexpr absl::Duration kMarksTimeout = absl::Seconds(5);

}  // namespace

absl::StatusOr<bool> Convergence::Look(Client& client) {
  const absl::Duration began_at = node::SteadyNow();
  SLIP_ASSIGN_OR_RETURN(v1::RootResponse roots, client.Root(deadline_ - began_at, request_));
  const v1::RootResponse before = std::exchange(roots_, std::move(roots));
  SLIP_ASSIGN_OR_RETURN(const std::string obstacle, FindObstacle(before, began_at, client));
  if (obstacle.empty()) return true;
  const bool was_first = !std::exchange(has_looked_, true);
  if (was_first || deadline_ - began_at >= kFairLookMin ||
      Judge(roots_).agreement != Agreement::kSilence) {
    obstacle_ = obstacle;
  }
  return false;
}

absl::StatusOr<std::string> Convergence::FindObstacle(const v1::RootResponse& before,
                                                      absl::Duration began_at, Client& client) {
  const Verdict verdict = Judge(roots_, before);
  const bool is_whole = verdict.agreement != Agreement::kSilence;
  if (is_whole && !roots_.vote_problem().empty()) {
    return absl::StrCat("not converged: ", roots_.vote_problem());
  }
  if (verdict.converged()) return AwaitAll(/*token=*/"", client);
  if (!roots_.writes_under_way()) return verdict.text;
  if (agreed_at_.has_value()) {
    if (!roots_.has_agreed_ms_ago()) {
      roots_.set_agreed_ms_ago(absl::ToInt64Milliseconds(node::SteadyNow() - *agreed_at_));
    }
    return "";
  }
  // Even when all has arrived there is one more look: if the writes have ended, it finds one root.
  if (roots_.has_agreed_ms_ago()) {
    agreed_at_ = began_at;
  } else if (!roots_.token().empty()) {
    if (token_.empty()) {
      token_ = roots_.token();
      token_noted_at_ = began_at;
    }
    SLIP_ASSIGN_OR_RETURN(const std::string missing, AwaitAll(token_, client));
    if (!missing.empty()) return missing;
    agreed_at_ = token_noted_at_;
  }
  return verdict.text;
}

absl::StatusOr<std::string> Convergence::AwaitAll(const std::string& token, Client& client) const {
  v1::WaitRequest request;
  request.set_token(token);
  request.set_level(v1::LEVEL_ALL);
  const absl::Status status =
      client.Wait(request, std::min(deadline_ - node::SteadyNow(), kMarksTimeout)).status();
  if (status.ok()) return "";
  if (base::ReasonOf(status) != gossip::kReasonOutcomeUnknown) return status;
  return token.empty() ? "not converged: the roots are equal, but not every member votes yet"
                       : "not converged: not every member has all that was written before the wait";
}

}  // namespace slipstream::cli
