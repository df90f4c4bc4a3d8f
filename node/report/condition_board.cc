#include "node/report/condition_board.h"

#include <memory>

#include "gossip/marks/troubles.h"
#include "node/edge/edge.h"
#include "node/redis/port/port.h"
#include "node/replica/own_conditions.h"
#include "node/tls/credentials.h"
#include "node/tls/transport_security.h"

namespace slipstream::node {
namespace {

using ConditionKind = gossip::Condition::Kind;

void AddCertificate(const TransportSecurity& security, absl::Time now, gossip::Fitness& fitness) {
  const std::shared_ptr<const Credentials> credentials = security.credentials();
  if (std::string problem = security.DirectoryProblem(); !problem.empty())
    fitness.conditions.push_back({ConditionKind::kCertificateFiles, std::move(problem)});
  const absl::Time end = credentials->first_to_end().expires_at();
  if (const absl::Status own = credentials->CheckOwn(now); !own.ok()) {
    fitness.conditions.push_back({ConditionKind::kCertificateInvalid, std::string(own.message())});
  } else if (end - now <= gossip::kRenewalNotice) {
    fitness.conditions.push_back(CertificateEnd(end, now));
  }
}

}  // namespace

NodeConditions ConditionBoard::Look() {
  const absl::Time now = serving_.service->host->Now();
  NodeConditions found{.own = serving_.replica->FitnessAt(now)};
  gossip::Fitness& own = found.own;
  // The disk's state follows only with its next look, and names a stall before a lack of space.
  if (!maintenance_.space_error().ok() && !own.Has(ConditionKind::kDiskFull))
    own.conditions.push_back({ConditionKind::kDiskFull});
  if (own.Has(ConditionKind::kDiskFull)) {
    std::erase_if(own.conditions,
                  [](const auto& each) { return each.kind == ConditionKind::kDiskNearlyFull; });
  }
  if (const TransportSecurity* const security = serving_.callers->security())
    AddCertificate(*security, now, own);
  if (serving_.edge != nullptr && serving_.edge->awaits_download())
    own.conditions.push_back({ConditionKind::kDownloading});
  if (serving_.redis != nullptr) serving_.redis->Complete(own);
  found.refuses_redis = serving_.redis != nullptr && !own.Can(gossip::Duty::kTakePinnedClients);
  const std::shared_ptr<const ClusterView> view = serving_.replica->view();
  for (const MemberState& member : view->members) {
    for (const gossip::Condition& each : member.conditions) {
      if (!each.member.empty()) found.of_peers.push_back(each);
    }
  }
  Date(found, now);
  return found;
}

void ConditionBoard::Date(NodeConditions& conditions, absl::Time now) {
  absl::MutexLock lock(&mutex_);
  std::map<Key, absl::Time> before = std::exchange(since_, {});
  for (auto* const list : {&conditions.own.conditions, &conditions.of_peers}) {
    for (gossip::Condition& each : *list) {
      const Key key(each.member, each.kind);
      each.since = since_[key] = before.try_emplace(key, now).first->second;
    }
  }
}

}  // namespace slipstream::node
