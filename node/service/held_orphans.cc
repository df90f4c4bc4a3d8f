#include "node/service/held_orphans.h"

#include <cstdint>
#include <memory>
#include <utility>

#include "base/version.h"
#include "gossip/marks/ledger.h"
#include "node/replica/cluster_view.h"

namespace slipstream::node {
namespace {

// Both ids are random, so the result is no actor's. A second call with `holder` undoes the first.
base::Version WithHolder(const base::Version& version, gossip::NodeId holder) {
  return {.hlc = version.hlc, .actor = base::ActorId{std::to_underlying(version.actor) ^ holder}};
}

// Returns the write that `named` stands for, if another member has held it and the marks cover it.
// Else it returns `named`.
base::Version CoveredFormOf(const base::Version& named, const ClusterView& view,
                            const gossip::Ledger& ledger) {
  for (const gossip::NodeId holder : view.writers) {
    const base::Version orphan = WithHolder(named, holder);
    if (ledger.Of(orphan.actor) >= orphan.hlc) return orphan;
  }
  return named;
}

}  // namespace

gossip::Token NameHolder(Replica& replica, gossip::Token token, const gossip::Token& given) {
  for (const base::Version& orphan : replica.OrphansOf(token)) {
    if (given.Covers(orphan)) continue;
    token.RemoveThrough(orphan);
    token.Add(base::Version{given.Of(orphan.actor), orphan.actor});
    token.Add(WithHolder(orphan, replica.store().node_id()));
  }
  return token;
}

ResolvedToken ResolveHolders(Replica& replica, const gossip::Token& token) {
  const gossip::Ledger& ledger = replica.store().ledger();
  if (token.empty() || ledger.Covers(token)) return {token, token};
  const std::shared_ptr<const ClusterView> view = replica.view();
  const gossip::Token ahead = ledger.ahead();
  ResolvedToken resolved;
  for (const base::Version& named : token) {
    const base::Version own = WithHolder(named, replica.store().node_id());
    if (ahead.Covers(own)) {
      resolved.writes.Add(own);
      continue;
    }
    const base::Version version = CoveredFormOf(named, *view, ledger);
    resolved.writes.Add(version);
    resolved.awaited.Add(version);
  }
  return resolved;
}

}  // namespace slipstream::node
