#include "node/service/current_keys.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/key_id.h"
#include "gossip/marks/ledger.h"
#include "gossip/peer_table.h"
#include "node/messages/peer_answer.h"
#include "node/replica/cluster_view.h"
#include "node/replica/replica.h"
#include "node/service/read_run.h"
#include "node/service/read_through.h"
#include "node/service/service.h"

namespace slipstream::node {
namespace {

// Gossip gives up on a silent member after as long.
constexpr absl::Duration kReadThroughTime = absl::Seconds(2);
// Between two tries, while the node meets its peers or follows them to a new epoch or floor.
constexpr absl::Duration kReadThroughPauseMin = absl::Milliseconds(5);
constexpr absl::Duration kReadThroughPauseMax = absl::Milliseconds(160);

// The tries of one call to repair its keys. Each step owns it, and hands it to the next.
struct KeyErrand {
  // Counts the time since `begin`, and at least `least`: the wall clock may be set back.
  void Charge(absl::Time begin, absl::Duration least) {
    time_left -= std::max(consistency.service().host->Now() - begin, least);
  }
  // Lets the call begin without a repair.
  void GiveUp() { is_met ? then(absl::OkStatus()) : consistency.WhenMetOnReader(std::move(then)); }

  const Consistency& consistency;
  Then then;
  bool is_met = true;  // Else this node lacks writes of the token, and a source must have them.
  std::vector<base::KeyId> key_ids = {};
  absl::Duration time_left = {};
  absl::Duration pause = kReadThroughPauseMin;
};

void AskSources(KeyErrand errand);

void AskSourcesAfterPause(KeyErrand errand) {
  const Service& service = errand.consistency.service();
  const absl::Duration pause = std::clamp(errand.time_left, absl::ZeroDuration(), errand.pause);
  errand.pause = std::min(2 * errand.pause, kReadThroughPauseMax);
  Then go_on = [errand = std::move(errand), pause,
                begin = service.host->Now()](const absl::Status& status) mutable {
    errand.Charge(begin, pause);
    status.ok() ? AskSources(std::move(errand)) : errand.then(status);
  };
  auto done = [&service, go_on = std::move(go_on)](const absl::Status&, auto) mutable {
    service.host->RunOnReader(std::move(go_on));
  };
  service.Await({.timeout = pause, .is_pause = true, .done = std::move(done)});
}

void AskSources(KeyErrand errand) {
  const Consistency& consistency = errand.consistency;
  Host* const host = consistency.service().host;
  Replica& replica = *consistency.service().replica;
  ReadSources sources = replica.view()->read_sources;
  if (sources.are_none() || errand.time_left <= absl::ZeroDuration() ||
      consistency.client().is_gone())
    return errand.GiveUp();
  errand.is_met = errand.is_met || consistency.IsMet();
  std::erase_if(sources.peers, [&](const ReadSources::Peer& peer) {
    return !errand.is_met && !replica.store().ledger().Implies(peer.marks, consistency.given());
  });
  if (sources.peers.empty()) return AskSourcesAfterPause(std::move(errand));

  auto read = std::make_unique<ReadThrough>(
      &replica.store(), sources,
      ReadThroughOptions{.key_ids = errand.key_ids, .timeout = errand.time_left},
      LimitsOf(replica.options()));
  auto conclude = [begin = host->Now(),
                   errand = std::move(errand)](const ReadThrough::Outcome& outcome) mutable {
    if (!outcome.ok() || *outcome == ReadThrough::Result::kRepaired)
      return errand.then(outcome.status());
    if (*outcome == ReadThrough::Result::kUnanswered) return errand.GiveUp();
    errand.Charge(begin, absl::ZeroDuration());
    AskSourcesAfterPause(std::move(errand));
  };
  ReadRun<ReadThrough>::Start(host, std::move(read), std::move(conclude));
}

}  // namespace

void WhenKeysAreCurrent(const Consistency& consistency, absl::Span<const absl::string_view> keys,
                        Consistency::Use use, Then then) {
  const Service& service = consistency.service();
  if (keys.empty() || !service.Read().reads_through())
    return consistency.WhenMetOnReader(std::move(then));
  const bool awaits_token = use == Consistency::Use::kWrite || keys.size() > kFetchKeyIdsMax;
  KeyErrand errand{.consistency = consistency, .then = std::move(then), .is_met = awaits_token};
  for (const absl::string_view key : keys.subspan(0, kFetchKeyIdsMax))
    errand.key_ids.push_back(base::KeyIdOf(key));
  Then begin = [&service, errand = std::move(errand)](const absl::Status& status) mutable {
    if (!status.ok()) return errand.then(status);
    // The other half of the client's time is left for the call itself.
    errand.time_left =
        std::min(errand.consistency.Patience() / 2,
                 gossip::TimeoutOver(service.replica->round_trip_max(), kReadThroughTime));
    AskSources(std::move(errand));
  };
  awaits_token ? consistency.WhenMetOnReader(std::move(begin))
               : service.host->RunOnReader(std::move(begin));
}

}  // namespace slipstream::node
