#include "node/report/root_call.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "gossip/marks/level.h"
#include "gossip/marks/root_verdict.h"
#include "gossip/marks/token.h"
#include "gossip/node_check.h"
#include "gossip/peer_table.h"
#include "node/peer/own_address.h"
#include "node/replica/cluster_view.h"
#include "node/replica/replica.h"
#include "node/replica/replica_types.h"
#include "node/report/node_report.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

// How long a peer may take for its answer, beside the way there and back.
constexpr absl::Duration kPeerWorkMax = absl::Seconds(1);
// How long Root lets the own tree settle, at most, before it says that it does.
constexpr absl::Duration kSettlingMax = absl::Seconds(5);
// How long Root waits until all members have what was under way, likewise.
constexpr absl::Duration kAgreementWaitMax = absl::Milliseconds(500);

// Gathers the answers to one Root call. Shared by the calls to the peers, each of which fills in
// its own answer: when the last lets go, the client is answered. So it needs no lock.
class RootQuestion {
 public:
  RootQuestion(const Serving* serving, ExchangeRootsResponse self, absl::Duration began_at,
               v1::RootResponse* response, UnaryCall* call)
      : serving_(*serving),
        own_{.summary = std::move(self.responder), .heartbeat = std::move(self.heartbeat)},
        began_at_(began_at),
        response_(response),
        call_(call) {}
  ~RootQuestion();

  static void Ask(const std::shared_ptr<RootQuestion>& question, const v1::RootRequest& asked,
                  absl::Duration timeout);

 private:
  void Report(const gossip::RootAnswer& peer, const absl::Status& error);
  // Ends the call when all members cover `held`, or that takes too long.
  void AwaitAgreement(gossip::Token held) const;

  const Serving& serving_;
  gossip::RootAnswer own_;
  const absl::Duration began_at_;
  v1::RootResponse* const response_;
  UnaryCall* const call_;
  std::vector<gossip::RootAnswer> peers_;
};

void RootQuestion::Ask(const std::shared_ptr<RootQuestion>& question, const v1::RootRequest& asked,
                       absl::Duration timeout) {
  const ClusterView cluster = question->serving_.replica->cluster();
  question->own_.role = cluster.epoch.role;
  for (const MemberState& member : cluster.members) {
    if (member.self || (asked.voters_only() && member.role == gossip::MemberRole::kNonVoter))
      continue;
    // The name is for a peer that does not answer.
    question->peers_.push_back(
        {.endpoint = member.endpoint,
         .summary = {.name = member.summary.value_or(NodeSummary{.name = member.member_name}).name},
         .role = member.role});
  }
  const ExchangeRootsRequest request{.sender = question->own_.summary,
                                     .traceparent = question->call_->traceparent()};
  for (gossip::RootAnswer& peer : question->peers_) {
    auto take = [question, &peer](absl::StatusOr<PeerResponse> response, const WireBytes&) {
      peer.error = response.status();
      if (!response.ok()) return;
      auto& told = std::get<ExchangeRootsResponse>(*response);
      peer.summary = std::move(told.responder);
      peer.heartbeat = std::move(told.heartbeat);
    };
    question->serving_.peers->Call(
        {.endpoint = peer.endpoint, .request = request, .timeout = timeout}, std::move(take));
  }
}

RootQuestion::~RootQuestion() {
  // An address of this very node, which the replica has not found out yet.
  std::erase_if(peers_, [this](const gossip::RootAnswer& peer) {
    return peer.error.ok() && gossip::IsSameRun(peer.summary, own_.summary);
  });
  gossip::RootVerdict verdict = gossip::JudgeRoots(own_, peers_);
  *response_->add_nodes() = ReportRoot(own_.summary, OwnAddress(serving_));
  for (size_t index = 0; index < peers_.size(); ++index)
    Report(peers_[index], verdict.errors[index]);
  response_->set_converged(verdict.is_converged);
  response_->set_vote_problem(absl::Utf8SafeCHexEscape(verdict.vote_problem));
  if (verdict.is_traffic && serving_.replica->CheckLevel(gossip::Level::kAll).ok()) {
    response_->set_writes_under_way(true);
    response_->set_token(ToString(verdict.held));
    AwaitAgreement(std::move(verdict.held));
  } else {
    call_->FinishWith(absl::OkStatus());
  }
}

void RootQuestion::Report(const gossip::RootAnswer& peer, const absl::Status& error) {
  v1::RootResponse::NodeRoot& node = *response_->add_nodes();
  node = ReportRoot(peer.summary, peer.endpoint);
  if (error.ok()) return;
  node.set_reachable(false);
  node.set_settling(false);
  node.clear_root();
  node.set_error(absl::Utf8SafeCHexEscape(error.ToString(absl::StatusToStringMode::kDefault)));
}

void RootQuestion::AwaitAgreement(gossip::Token held) const {
  auto done = [call = call_, response = response_, began_at = began_at_](const absl::Status& status,
                                                                         auto) {
    if (status.ok()) response->set_agreed_ms_ago(absl::ToInt64Milliseconds(SteadyNow() - began_at));
    call->FinishWith(absl::OkStatus());
  };
  const absl::Duration wait_max = kAgreementWaitMax + 2 * serving_.replica->round_trip_max();
  serving_.service->Await({.token = std::move(held),
                           .level = gossip::Level::kAll,
                           .timeout = std::min(call_->consistency().Patience(), wait_max),
                           .done = std::move(done)});
}

// Whether writes came while its tree was hashed, so that marks can say what the root does not.
bool IsBusy(const ExchangeRootsResponse& self) { return !self.heartbeat.ahead.empty(); }

// Describes the node once the tree has settled, or is still settling after `patience`.
ExchangeRootsResponse DescribeSettled(Replica& replica, absl::Duration patience,
                                      storage::Lsn* lsn) {
  const absl::Duration began_at = SteadyNow();
  // A lone node has nothing to tell but its root, so it tries for longer.
  const absl::Duration busy_patience = replica.has_peers() ? absl::ZeroDuration() : kPeerWorkMax;
  while (true) {
    ExchangeRootsResponse self = replica.Describe(lsn);
    const absl::Duration took = SteadyNow() - began_at;
    if (!self.responder.settling || took >= patience || (IsBusy(self) && took >= busy_patience))
      return self;
  }
}

}  // namespace

void AnswerRoot(const Serving& serving, const v1::RootRequest& request, UnaryCall* call,
                v1::RootResponse* response) {
  Replica& replica = *serving.replica;
  const absl::Duration began_at = SteadyNow();
  const absl::Duration spare = call->consistency().Patience() - TimeoutOfPeers(serving, *call);
  storage::Lsn lsn = 0;
  ExchangeRootsResponse self = DescribeSettled(replica, std::min(spare, kSettlingMax), &lsn);
  const bool settling = self.responder.settling;
  if (settling) ReportSettling(replica.tree().progress(), *response);
  if (request.local_only() || (settling && !IsBusy(self))) {
    *response->add_nodes() = ReportRoot(self.responder, OwnAddress(serving));
    response->set_converged(!settling);
    return call->FinishWhenDurable(lsn);
  }
  // The peers learn this node's root too: only when it is durable.
  serving.commits->RunWhenDurable(
      lsn, [&serving, request, call, response, began_at,
            self = std::move(self)](const absl::Status& durable) mutable {
        if (!durable.ok()) return call->FinishWith(durable);
        RootQuestion::Ask(
            std::make_shared<RootQuestion>(&serving, std::move(self), began_at, response, call),
            request, TimeoutOfPeers(serving, *call));
      });
}

absl::Duration TimeoutOfPeers(const Serving& serving, UnaryCall& call) {
  return std::min(call.consistency().Patience(),
                  gossip::TimeoutOver(serving.replica->round_trip_max(), kPeerWorkMax));
}

}  // namespace slipstream::node
