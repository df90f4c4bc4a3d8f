#include "node/service/current_keys.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/key_id.h"
#include "gossip/peer_table.h"
#include "node/replica/cluster_view.h"
#include "node/replica/peer_answer.h"
#include "node/replica/read_through.h"
#include "node/service/read_run.h"
#include "node/service/service.h"

namespace slipstream::node {
namespace {

// Gossip gives up on a silent member after as long.
constexpr absl::Duration kReadThroughTime = absl::Seconds(2);
// Between two tries, while the node meets its peers or follows them to a new epoch or floor.
constexpr absl::Duration kReadThroughPause = absl::Milliseconds(10);

// What a call carries from one try to the next.
struct KeyErrand {
  const Service& service;
  std::vector<base::KeyId> key_ids = {};
  absl::Duration time_left = {};
  Then then;
};

void AskSources(KeyErrand errand);

void AskSourcesAfterPause(KeyErrand errand) {
  const Service& service = errand.service;
  errand.time_left -= kReadThroughPause;
  auto go_on = [errand = std::move(errand)](const absl::Status&, auto) mutable {
    Host& host = *errand.service.host;
    host.RunOnReader([errand = std::move(errand)](const absl::Status& status) mutable {
      status.ok() ? AskSources(std::move(errand)) : errand.then(status);
    });
  };
  service.Await({.timeout = kReadThroughPause, .is_pause = true, .done = std::move(go_on)});
}

void AskSources(KeyErrand errand) {
  Host* const host = errand.service.host;
  Replica& replica = *errand.service.replica;
  const ReadSources sources = replica.read_sources();
  if (sources.are_none() || errand.time_left <= absl::ZeroDuration())
    return errand.then(absl::OkStatus());
  if (sources.peers.empty()) return AskSourcesAfterPause(std::move(errand));
  auto read = std::make_unique<ReadThrough>(
      &replica.store(), sources,
      ReadThroughOptions{.key_ids = errand.key_ids, .timeout = errand.time_left},
      LimitsOf(replica.options()));
  auto conclude = [host, begun_at = host->Now(),
                   errand = std::move(errand)](const ReadThrough::Outcome& outcome) mutable {
    if (!outcome.ok() || *outcome != ReadThrough::Result::kScopeChanged)
      return errand.then(outcome.status());
    errand.time_left -= std::max(host->Now() - begun_at, absl::ZeroDuration());
    AskSourcesAfterPause(std::move(errand));
  };
  ReadRun<ReadThrough>::Start(host, std::move(read), std::move(conclude));
}

}  // namespace

Then AfterReadThrough(const Consistency& consistency, absl::Span<const absl::string_view> keys,
                      Then then) {
  const Service& service = consistency.service();
  if (keys.empty() || !service.replica->reads_through()) return then;
  KeyErrand errand{.service = service, .then = std::move(then)};
  for (const absl::string_view key : keys.subspan(0, kFetchKeyIdsMax))
    errand.key_ids.push_back(base::KeyIdOf(key));
  return [&consistency, errand = std::move(errand)](const absl::Status& status) mutable {
    if (!status.ok()) return errand.then(status);
    const absl::Duration round_trip = errand.service.replica->round_trip_max();
    // The other half of the client's time is left for the call itself.
    errand.time_left =
        std::min(consistency.Patience() / 2, gossip::TimeoutOver(round_trip, kReadThroughTime));
    AskSources(std::move(errand));
  };
}

}  // namespace slipstream::node
