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
#include "node/replica/replica.h"
#include "node/rpc/method.h"
#include "node/rpc/node_report.h"
#include "node/rpc/operations.h"
#include "node/rpc/unary_call.h"
#include "node/rpc/wire_values.h"
#include "node/threads/real_clock.h"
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

// Asks the peers of one Root call; destroys itself when the last one has answered. Thread-safe.
class RootQuestion {
 public:
  RootQuestion(const Serving* serving, NodeSummary self, v1::RootResponse* response,
               UnaryCall* call)
      : serving_(*serving), self_(std::move(self)), response_(response), call_(call) {
    *response_->add_nodes() = ReportRoot(self_, serving_.listen_address);
  }

  void Ask(absl::Duration timeout) {
    const std::vector<MemberState> members = serving_.replica->members();
    {
      absl::MutexLock lock(&mutex_);
      left_ = 1;  // This function, so that no answer ends the call before all are asked.
      nodes_.resize(members.size());
      answers_.resize(members.size());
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
        }
      } else {
        SetError(response.status(), node);
      }
    }
    Leave();
  }

  void Leave() {
    {
      absl::MutexLock lock(&mutex_);
      if (--left_ > 0) return;
      LeaveOutStrangers();
      bool converged = true;
      for (v1::RootResponse::NodeRoot& node : nodes_) {
        if (node.endpoint().empty()) continue;  // This node.
        converged = converged && node.reachable() && node.root() == self_.root.view();
        *response_->add_nodes() = std::move(node);
      }
      response_->set_converged(converged);
    }
    call_->FinishWith(absl::OkStatus());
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
  v1::RootResponse* const response_;
  UnaryCall* const call_;
  absl::Mutex mutex_;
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
          NodeSummary self = SettledSummary(deadline - kPeerRootTimeout - kAnswerMargin, &lsn);
          if (request->local_only() || self.settling) {
            *response->add_nodes() = ReportRoot(self, serving_.listen_address);
            response->set_converged(!self.settling);
            if (self.settling) ReportSettling(serving_.replica->tree().progress(), *response);
            return call->FinishWhenDurable(lsn);
          }
          // The peers learn this node's root too: only when it is durable.
          serving_.commits->RunWhenDurable(
              lsn, [this, call, response, deadline,
                    self = std::move(self)](const absl::Status& durable) mutable {
                if (!durable.ok()) return call->FinishWith(durable);
                const absl::Duration left = deadline - WallNow() - kAnswerMargin;
                auto* const question = new RootQuestion(&serving_, std::move(self), response, call);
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
  // Returns the summary once the tree has settled, or is still settling at `end` or kSettlingMax
  // from now.
  NodeSummary SettledSummary(absl::Time end, storage::Lsn* lsn) const {
    const absl::Duration steady_end = SteadyNow() + std::min(end - WallNow(), kSettlingMax);
    NodeSummary summary = serving_.replica->Summary(lsn);
    while (summary.settling && SteadyNow() < steady_end) summary = serving_.replica->Summary(lsn);
    return summary;
  }

  const Serving& serving_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeAdminService(const Serving* serving) {
  return std::make_unique<AdminService>(serving);
}

}  // namespace slipstream::node
