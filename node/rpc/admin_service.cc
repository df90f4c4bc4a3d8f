#include "node/rpc/admin_service.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "gossip/node_check.h"
#include "merkle/tree.h"
#include "node/marks/level.h"
#include "node/marks/standing.h"
#include "node/marks/token.h"
#include "node/replica/replica.h"
#include "node/rpc/explain_call.h"
#include "node/rpc/method.h"
#include "node/rpc/node_report.h"
#include "node/rpc/operations.h"
#include "node/rpc/unary_call.h"
#include "node/threads/real_clock.h"
#include "node/wire/wire_values.h"
#include "slipstream/v1/admin.grpc.pb.h"
#include "slipstream/v1/admin.pb.h"
#include "storage/snapshot/snapshot.h"

namespace slipstream::node {
namespace {

// How long Root waits for a peer, at most, and how much of the caller's time it leaves for the way
// back, so that the caller hears of the peers that did answer.
constexpr absl::Duration kPeerRootTimeout = absl::Seconds(1);
constexpr absl::Duration kAnswerMargin = absl::Milliseconds(200);
constexpr absl::Duration kPeerRootTimeoutMin = absl::Milliseconds(20);
// How long Root lets the own tree settle, at most, before it says that it does.
constexpr absl::Duration kSettlingMax = absl::Seconds(5);
// How long Root waits until all members have what was under way.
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
    *response_->add_nodes() = ReportRoot(self_, serving_.listen_address);
  }

  void Ask(absl::Duration timeout) {
    const std::vector<MemberState> members = serving_.replica->members();
    {
      absl::MutexLock lock(&mutex_);
      left_ = 1;  // This function, so that no answer ends the call before all are asked.
      nodes_.resize(members.size());
      answers_.resize(members.size());
      cut_ = standing_.heads;
      cut_.Add(standing_.ahead);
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
    if (!peer.standing.has_value() || peer.standing->needs_repair || standing_.needs_repair) {
      is_traffic_ = false;
      return;
    }
    const Standing& theirs = *peer.standing;
    const bool is_same_cut =
        theirs.heads == standing_.heads && theirs.ahead.empty() && standing_.ahead.empty();
    if (is_same_cut && (self_.settling || peer.responder.root != self_.root)) is_traffic_ = false;
    cut_.Add(theirs.heads);
    cut_.Add(theirs.ahead);
  }

  // Ends the call when all members cover `cut`, or that takes too long.
  void AwaitAgreement(Token cut) const {
    auto done = [call = call_, response = response_, began_at = began_at_](
                    const absl::Status& status, auto) {
      if (status.ok())
        response->set_agreed_ms_ago(absl::ToInt64Milliseconds(SteadyNow() - began_at));
      call->FinishWith(absl::OkStatus());
    };
    serving_.Await({.token = std::move(cut),
                    .level = Level::kAll,
                    .timeout = std::min(call_->terms().Patience(), kAgreementWaitMax),
                    .done = std::move(done)});
  }

  void Leave() {
    Token cut;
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
                                      serving_.replica->CheckLevel(Level::kAll).ok());
      cut = std::move(cut_);
    }
    if (response_->writes_under_way()) {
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
  const Standing standing_;
  const absl::Duration began_at_;
  v1::RootResponse* const response_;
  UnaryCall* const call_;
  absl::Mutex mutex_;
  Token cut_ ABSL_GUARDED_BY(mutex_);               // All that the members held when they answered.
  bool is_traffic_ ABSL_GUARDED_BY(mutex_) = true;  // Marks say why roots differ, if they do.
  size_t left_ ABSL_GUARDED_BY(mutex_) = 0;
  std::vector<v1::RootResponse::NodeRoot> nodes_ ABSL_GUARDED_BY(mutex_);     // By peer.
  std::vector<absl::optional<NodeSummary>> answers_ ABSL_GUARDED_BY(mutex_);  // By peer.
};

// Thread-safe.
class AdminService final : public v1::AdminService::CallbackService {
 public:
  explicit AdminService(const Serving* serving) : serving_(*serving) {}

  grpc::ServerUnaryReactor* Status(grpc::CallbackServerContext* context, const v1::StatusRequest*,
                                   v1::StatusResponse* response) override {
    return StartCall(serving_, context, Method::kStatus, 0, [this, response](UnaryCall* call) {
      *response = ReportStatus(serving_);
      call->FinishWith(absl::OkStatus());
    });
  }

  grpc::ServerUnaryReactor* Members(grpc::CallbackServerContext* context, const v1::MembersRequest*,
                                    v1::MembersResponse* response) override {
    return StartSlowCall(serving_, context, Method::kMembers, 0, [this, response](UnaryCall* call) {
      storage::Lsn lsn = 0;
      const NodeSummary self = serving_.replica->Summary(&lsn);
      *response = ReportMembers(serving_, self);
      call->FinishWhenDurable(lsn);
    });
  }

  grpc::ServerUnaryReactor* Root(grpc::CallbackServerContext* context,
                                 const v1::RootRequest* request,
                                 v1::RootResponse* response) override {
    const absl::Time deadline = absl::FromChrono(context->deadline());
    return StartSlowCall(
        serving_, context, Method::kRoot, 0, [this, request, response, deadline](UnaryCall* call) {
          storage::Lsn lsn = 0;
          const absl::Duration began_at = SteadyNow();
          ExchangeRootsResponse self =
              DescribeSettled(deadline - kPeerRootTimeout - kAnswerMargin, &lsn);
          const bool settling = self.responder.settling;
          if (settling) ReportSettling(serving_.replica->tree().progress(), *response);
          if (request->local_only() || (settling && !IsBusyMember(self))) {
            *response->add_nodes() = ReportRoot(self.responder, serving_.listen_address);
            response->set_converged(!settling);
            return call->FinishWhenDurable(lsn);
          }
          // The peers learn this node's root too: only when it is durable.
          serving_.commits->RunWhenDurable(
              lsn, [this, call, response, deadline, began_at,
                    self = std::move(self)](const absl::Status& durable) mutable {
                if (!durable.ok()) return call->FinishWith(durable);
                const absl::Duration left = deadline - WallNow() - kAnswerMargin;
                auto* const question =
                    new RootQuestion(&serving_, std::move(self), began_at, response, call);
                question->Ask(std::clamp(left, kPeerRootTimeoutMin, kPeerRootTimeout));
              });
        });
  }

  grpc::ServerUnaryReactor* Prove(grpc::CallbackServerContext* context,
                                  const v1::ProveRequest* request,
                                  v1::ProveResponse* response) override {
    return StartSlowCall(
        serving_, context, Method::kProve, 0, [this, request, response](UnaryCall* call) {
          const absl::Status key_status =
              CheckKeySize(request->key(), serving_.replica->options().storage.limits);
          if (!key_status.ok()) return call->FinishWith(key_status);
          storage::Lsn lsn = 0;
          const absl::StatusOr<merkle::Tree::RootedProof> proof =
              serving_.replica->Prove(request->key(), &lsn);
          if (!proof.ok()) return call->FinishWith(proof.status());
          *response = ToProto(*proof);
          call->FinishWhenDurable(lsn);
        });
  }

  grpc::ServerUnaryReactor* Explain(grpc::CallbackServerContext* context,
                                    const v1::ExplainRequest* request,
                                    v1::ExplainResponse* response) override {
    return StartSlowCall(serving_, context, Method::kExplain, 0, [=, this](UnaryCall* call) {
      node::Explain(serving_, request->key(), std::min(call->terms().Patience(), kPeerRootTimeout),
                    call, response);
    });
  }

  grpc::ServerUnaryReactor* SaveSnapshot(grpc::CallbackServerContext* context,
                                         const v1::SaveSnapshotRequest* request,
                                         v1::SaveSnapshotResponse* response) override {
    return StartSlowCall(serving_, context, Method::kSaveSnapshot, 0,
                         [this, request, response](UnaryCall* call) {
                           const absl::StatusOr<storage::SavedSnapshot> saved =
                               serving_.snapshots->Save(request->directory(), WallNow());
                           if (saved.ok()) *response = ReportSnapshot(*saved);
                           // What it tells of is durable already.
                           call->FinishWith(saved.status());
                         });
  }

 private:
  // Whether writes came while its tree was hashed, and marks can say what the root does not.
  bool IsBusyMember(const ExchangeRootsResponse& self) const {
    return serving_.replica->has_peers() && !self.standing->ahead.empty();
  }

  // Describes the node once the tree has settled, or is still settling at `end` or kSettlingMax
  // from now.
  ExchangeRootsResponse DescribeSettled(absl::Time end, storage::Lsn* lsn) const {
    const absl::Duration steady_end = SteadyNow() + std::min(end - WallNow(), kSettlingMax);
    ExchangeRootsResponse self = serving_.replica->Describe(lsn);
    while (self.responder.settling && !IsBusyMember(self) && SteadyNow() < steady_end)
      self = serving_.replica->Describe(lsn);
    return self;
  }

  const Serving& serving_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeAdminService(const Serving* serving) {
  return std::make_unique<AdminService>(serving);
}

}  // namespace slipstream::node
