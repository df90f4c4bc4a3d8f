#include "node/report/root_call.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "gossip/gossip.h"
#include "gossip/marks/level.h"
#include "gossip/marks/standing.h"
#include "gossip/marks/token.h"
#include "gossip/marks/vote_check.h"
#include "gossip/node_check.h"
#include "node/replica/replica.h"
#include "node/report/node_report.h"
#include "node/rpc/own_address.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

// How long a peer may take for its answer, beside the way there and back.
constexpr absl::Duration kPeerWorkMax = absl::Seconds(1);
// How long Root lets the own tree settle, at most, before it says that it does.
constexpr absl::Duration kSettlingMax = absl::Seconds(5);
// How long Root waits until all members have what was under way, likewise.
constexpr absl::Duration kAgreementWaitMax = absl::Milliseconds(500);

// Asks the peers of one Root call; destroys itself when the last one has answered. Thread-safe.
class RootQuestion {
 public:
  RootQuestion(const Serving* serving, ExchangeRootsResponse self, absl::Duration began_at,
               v1::RootResponse* response, UnaryCall* call)
      : serving_(*serving),
        self_(std::move(self.responder)),
        standing_(*std::move(self.standing)),
        began_at_(began_at),
        response_(response),
        call_(call) {
    *response_->add_nodes() = ReportRoot(self_, OwnAddress(serving_));
  }

  void Ask(absl::Duration timeout) {
    const std::vector<MemberState> members = serving_.replica->cluster().members;
    {
      absl::MutexLock lock(&mutex_);
      left_ = 1;  // This function, so that no answer ends the call before all are asked.
      nodes_.resize(members.size());
      answers_.resize(members.size());
      cut_ = standing_.heads;
      cut_.Add(standing_.ahead);
      standings_.push_back({.name = self_.name, .standing = standing_});
    }
    for (size_t peer = 0; peer < members.size(); ++peer) {
      if (members[peer].self) continue;
      {
        absl::MutexLock lock(&mutex_);
        ++left_;
        nodes_[peer].set_endpoint(members[peer].endpoint);
        if (members[peer].summary.has_value()) {
          nodes_[peer].set_name(members[peer].summary->name);
        }
      }
      serving_.peers->Call(
          members[peer].endpoint,
          ExchangeRootsRequest{.sender = self_, .traceparent = call_->traceparent()}, timeout,
          [this, peer](absl::StatusOr<PeerResponse> response, const WireBytes&) {
            TakeAnswer(peer, std::move(response));
          });
    }
    Leave();
  }

 private:
  void TakeAnswer(size_t peer, absl::StatusOr<PeerResponse> response) {
    {
      absl::MutexLock lock(&mutex_);
      v1::RootResponse::NodeRoot& node = nodes_[peer];
      if (response.ok()) {
        const NodeSummary& summary = std::get<ExchangeRootsResponse>(*response).responder;
        // An address of this very node, which the replica has not found out yet.
        if (gossip::IsSameRun(summary, self_)) {
          node.clear_endpoint();
        } else {
          node = ReportRoot(summary, node.endpoint());
          answers_[peer] = summary;
          NoteStanding(std::get<ExchangeRootsResponse>(*response));
        }
      } else {
        SetError(response.status(), node);
        is_traffic_ = false;
      }
    }
    Leave();
  }

  void NoteStanding(const ExchangeRootsResponse& peer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (peer.standing.has_value()) {
      standings_.push_back({.name = peer.responder.name, .standing = *peer.standing});
    }
    if (!peer.standing.has_value() || peer.standing->needs_repair || standing_.needs_repair) {
      is_traffic_ = false;
      return;
    }
    const gossip::Standing& theirs = *peer.standing;
    const bool is_same_cut =
        theirs.heads == standing_.heads && theirs.ahead.empty() && standing_.ahead.empty();
    if (is_same_cut && (self_.settling || peer.responder.root != self_.root)) is_traffic_ = false;
    cut_.Add(theirs.heads);
    cut_.Add(theirs.ahead);
  }

  // Ends the call when all members cover `cut`, or that takes too long.
  void AwaitAgreement(gossip::Token cut) const {
    auto done = [call = call_, response = response_, began_at = began_at_](
                    const absl::Status& status, auto) {
      if (status.ok())
        response->set_agreed_ms_ago(absl::ToInt64Milliseconds(SteadyNow() - began_at));
      call->FinishWith(absl::OkStatus());
    };
    const absl::Duration wait_max = kAgreementWaitMax + 2 * serving_.replica->round_trip_max();
    serving_.Await({.token = std::move(cut),
                    .level = gossip::Level::kAll,
                    .timeout = std::min(call_->terms().Patience(), wait_max),
                    .done = std::move(done)});
  }

  void Leave() {
    gossip::Token cut;
    {
      absl::MutexLock lock(&mutex_);
      if (--left_ > 0) return;
      LeaveOutStrangers();
      bool converged = !self_.settling;
      for (v1::RootResponse::NodeRoot& node : nodes_) {
        if (node.endpoint().empty()) continue;  // This node.
        converged = converged && node.reachable() && node.root() == self_.root.view();
        *response_->add_nodes() = std::move(node);
      }
      response_->set_converged(converged);
      response_->set_writes_under_way(!converged && is_traffic_ &&
                                      serving_.replica->CheckLevel(gossip::Level::kAll).ok());
      cut = std::move(cut_);
      if (standings_.size() == static_cast<size_t>(response_->nodes_size())) {
        response_->set_vote_problem(absl::Utf8SafeCHexEscape(gossip::WhyNotAllCount(standings_)));
      }
    }
    if (response_->writes_under_way()) {
      response_->set_token(ToString(cut));
      AwaitAgreement(std::move(cut));
    } else {
      call_->FinishWith(absl::OkStatus());
    }
    delete this;
  }

  static void SetError(const absl::Status& error, v1::RootResponse::NodeRoot& node) {
    node.set_error(absl::Utf8SafeCHexEscape(error.ToString(absl::StatusToStringMode::kDefault)));
  }

  // Says of each node that answered but is no member beside the others why it is none: then the
  // members do not agree, whatever its root is.
  void LeaveOutStrangers() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    for (size_t peer = 0; peer < nodes_.size(); ++peer) {
      if (!answers_[peer].has_value()) continue;
      const absl::Status status = CheckMember(peer);
      if (status.ok()) continue;
      v1::RootResponse::NodeRoot& node = nodes_[peer];
      is_traffic_ = false;
      node.set_reachable(false);
      node.set_settling(false);
      node.clear_root();
      SetError(status, node);
    }
  }

  absl::Status CheckMember(size_t peer) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const NodeSummary& node = *answers_[peer];
    const std::string& endpoint = nodes_[peer].endpoint();
    SLIP_RETURN_IF_ERROR(gossip::CheckCluster(node.cluster_name, self_.cluster_name));
    if (node.node_id == self_.node_id) {
      return gossip::SharedIdError(endpoint, node, "this node", self_);
    }
    for (size_t other = 0; other < nodes_.size(); ++other) {
      const absl::optional<NodeSummary>& answer = answers_[other];
      if (!answer.has_value() || answer->node_id != node.node_id) continue;
      if (gossip::IsSameRun(*answer, node)) continue;
      return gossip::SharedIdError(endpoint, node, nodes_[other].endpoint(), *answer);
    }
    return absl::OkStatus();
  }

  const Serving& serving_;
  const NodeSummary self_;
  const gossip::Standing standing_;
  const absl::Duration began_at_;
  v1::RootResponse* const response_;
  UnaryCall* const call_;
  absl::Mutex mutex_;
  gossip::Token cut_ ABSL_GUARDED_BY(mutex_);       // All that the members held when they answered.
  bool is_traffic_ ABSL_GUARDED_BY(mutex_) = true;  // Marks say why roots differ, if they do.
  std::vector<gossip::NamedStanding> standings_ ABSL_GUARDED_BY(mutex_);  // Of those that told one.
  size_t left_ ABSL_GUARDED_BY(mutex_) = 0;
  std::vector<v1::RootResponse::NodeRoot> nodes_ ABSL_GUARDED_BY(mutex_);     // By peer.
  std::vector<absl::optional<NodeSummary>> answers_ ABSL_GUARDED_BY(mutex_);  // By peer.
};

// Whether writes came while its tree was hashed, and marks can say what the root does not.
bool IsBusyMember(const Replica& replica, const ExchangeRootsResponse& self) {
  return replica.has_peers() && !self.standing->ahead.empty();
}

// Describes the node once the tree has settled, or is still settling after `patience`.
ExchangeRootsResponse DescribeSettled(Replica& replica, absl::Duration patience,
                                      storage::Lsn* lsn) {
  const absl::Duration end = SteadyNow() + patience;
  ExchangeRootsResponse self = replica.Describe(lsn);
  while (self.responder.settling && !IsBusyMember(replica, self) && SteadyNow() < end)
    self = replica.Describe(lsn);
  return self;
}

}  // namespace

void AnswerRoot(const Serving& serving, const v1::RootRequest& request, UnaryCall* call,
                v1::RootResponse* response) {
  Replica& replica = *serving.replica;
  const absl::Duration began_at = SteadyNow();
  const absl::Duration spare = call->terms().Patience() - TimeoutOfPeers(serving, *call);
  storage::Lsn lsn = 0;
  ExchangeRootsResponse self = DescribeSettled(replica, std::min(spare, kSettlingMax), &lsn);
  const bool settling = self.responder.settling;
  if (settling) ReportSettling(replica.tree().progress(), *response);
  if (request.local_only() || (settling && !IsBusyMember(replica, self))) {
    *response->add_nodes() = ReportRoot(self.responder, OwnAddress(serving));
    response->set_converged(!settling);
    return call->FinishWhenDurable(lsn);
  }
  // The peers learn this node's root too: only when it is durable.
  serving.commits->RunWhenDurable(lsn, [&serving, call, response, began_at, self = std::move(self)](
                                           const absl::Status& durable) mutable {
    if (!durable.ok()) return call->FinishWith(durable);
    auto* const question = new RootQuestion(&serving, std::move(self), began_at, response, call);
    question->Ask(TimeoutOfPeers(serving, *call));
  });
}

absl::Duration TimeoutOfPeers(const Serving& serving, UnaryCall& call) {
  return std::min(call.terms().Patience(),
                  gossip::TimeoutOver(serving.replica->round_trip_max(), kPeerWorkMax));
}

}  // namespace slipstream::node
