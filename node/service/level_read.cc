#include "node/service/level_read.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "gossip/marks/level.h"
#include "gossip/peer_table.h"
#include "node/service/read_run.h"
#include "node/store/scope.h"

namespace slipstream::node {
namespace {

// While the members enter a new epoch, a read is made anew so often.
constexpr int kReadTriesMax = 64;

void Try(const Consistency& consistency, std::vector<std::string> keys, int tries_left,
         ReadRun<QuorumRead>::Done done) {
  Replica& replica = *consistency.service().replica;
  const bool misses_voter = !replica.CheckLevel(gossip::Level::kAll).ok();
  auto conclude = [&consistency, &replica, misses_voter, keys, tries_left,
                   done = std::move(done)](QuorumRead::Outcome outcome) mutable {
    // A voter that was not asked, as it was not ready, may stand in for one that has failed.
    const bool has_stand_in =
        misses_voter && base::ReasonOf(outcome.status()) == gossip::kReasonLevelUnreachable &&
        (replica.cluster().is_changing || replica.CheckLevel(gossip::Level::kAll).ok());
    if (!IsScopeChange(outcome.status()) && !has_stand_in) return done(std::move(outcome));
    if (tries_left == 0) {
      return done(base::WithReason(absl::UnavailableError(outcome.status().message()),
                                   gossip::kReasonLevelUnreachable));
    }
    consistency.AwaitMet([&consistency, keys = std::move(keys), tries_left,
                          done = std::move(done)](const absl::Status& met) mutable {
      met.ok() ? Try(consistency, std::move(keys), tries_left - 1, std::move(done)) : done(met);
    });
  };
  ReadOnce(consistency.service(), std::move(keys), consistency.level(), consistency.Patience(),
           std::move(conclude), consistency.behind());
}

}  // namespace

void ReadAtLevel(const Consistency& consistency, std::vector<std::string> keys,
                 absl::AnyInvocable<void(QuorumRead::Outcome)> done) {
  // The voters vouch for the keys, but not for those of a mirror.
  const ReadView view =
      consistency.service().Read(std::max(consistency.behind(), Behind::kVouched));
  for (const std::string& key : keys) {
    if (const absl::Status known = view.CheckKnown(key); !known.ok()) return done(known);
  }
  Try(consistency, std::move(keys), kReadTriesMax, std::move(done));
}

void ReadOnce(const Service& service, std::vector<std::string> keys, gossip::Level level,
              absl::Duration timeout, absl::AnyInvocable<void(QuorumRead::Outcome)> done,
              Behind behind) {
  Replica& replica = *service.replica;
  const absl::Duration timeout_max =
      gossip::TimeoutOver(replica.round_trip_max(), replica.options().call_timeout);
  absl::StatusOr<std::unique_ptr<QuorumRead>> begun =
      QuorumRead::Begin(replica, {.keys = std::move(keys),
                                  .level = level,
                                  .bytes_max = kAnswerBytesMax,
                                  .timeout = std::min(timeout, timeout_max),
                                  .behind = behind});
  if (!begun.ok()) return done(begun.status());
  ReadRun<QuorumRead>::Start(service.host, *std::move(begun), std::move(done));
}

}  // namespace slipstream::node
