#include "cli/client/node_cursor.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/client/classify.h"
#include "cli/client/stub_calls.h"
#include "cli/report/connection_error.h"
#include "cli/terminal/error_message.h"
#include "node/sockets/stuck_connections.h"
#include "node/threads/real_clock.h"

namespace slipstream::cli {

// After new certificates were of no use, they are not tried for so long.
constexpr absl::Duration kRenewalPause = absl::Seconds(1);

absl::Status NodeCursor::ConnectAmong(size_t count) {
  if (!endpoint_.empty()) node::ResetStuckConnections(endpoint_);
  const std::vector<std::string>& all = nodes_.endpoints;
  const absl::Status refreshed = connector_->Refresh();
  std::vector<std::string> left;
  for (size_t i = 0; i < count; ++i) left.push_back(all[(next_ + i) % all.size()]);
  Connector::Reached reached;
  absl::Status refusal;
  while (!left.empty()) {
    reached = connector_->ConnectToFirst(
        left, {.timeout = timeout_, .share = timeout_ / static_cast<int64_t>(all.size())});
    if (reached.channel == nullptr) break;
    refusal = CheckConsistency(reached);
    if (refusal.ok()) {
      while (all[next_ %= all.size()] != reached.endpoint) ++next_;
      endpoint_ = all[next_++];
      Use(reached.channel);
      return absl::OkStatus();
    }
    std::erase(left, reached.endpoint);
  }
  next_ = all.size();
  std::vector<FailedEndpoint> failed;
  for (const std::string& endpoint : all) {
    if (reached.causes.contains(endpoint)) failed.push_back({endpoint, reached.causes[endpoint]});
  }
  if (refusal.ok() && refreshed.ok()) return UnreachableError(failed);
  if (refusal.ok()) {
    return absl::UnavailableError(
        absl::StrCat("the new files in --tls-dir are not used: ", refreshed.message(),
                     "; with the old ones, ", UnreachableError(failed).message()));
  }
  return WithMessage(refusal, absl::StrCat(refusal.message(), "; nothing was done"));
}

absl::Status NodeCursor::ConnectNext() { return ConnectAmong(nodes_.endpoints.size() - next_); }

absl::Status NodeCursor::StartOver() {
  next_ = 0;
  return ConnectNext();
}

absl::Status NodeCursor::MoveOn() {
  connector_->Rotate(endpoint_);
  return ConnectAmong(nodes_.endpoints.size());
}

absl::Status NodeCursor::Reconnect() {
  const absl::StatusOr<std::shared_ptr<grpc::Channel>> channel =
      connector_->Connect(endpoint_, timeout_);
  if (!channel.ok()) {
    return UnreachableError({{endpoint_, std::string(channel.status().message())}});
  }
  Use(*channel);
  return absl::OkStatus();
}

absl::StatusOr<bool> NodeCursor::Renew() {
  if (node::SteadyNow() < renew_at_) return false;
  absl::Status status = connector_->Refresh();
  if (status.ok() && generation_ == connector_->generation()) return false;
  if (status.ok()) status = Reconnect();
  if (status.ok()) return true;
  renew_at_ = node::SteadyNow() + kRenewalPause;
  return status;
}

bool NodeCursor::RenewAfter(const absl::Status& status) {
  return base::ReasonOf(status) == base::kReasonAccessDenied && Renew().value_or(false);
}

bool NodeCursor::Leave(const absl::Status& status, Effect effect) {
  return RenewAfter(status) ||
         (has_next() && IsForAnotherNode(status, effect) && ConnectNext().ok());
}

absl::Status NodeCursor::CheckConsistency(const Connector::Reached& node) const {
  if (!consistency_.is_binding()) return absl::OkStatus();
  const absl::StatusOr<v1::WaitResponse> waited =
      Call(&v1::KvService::Stub::Wait, *v1::KvService::NewStub(node.channel), v1::WaitRequest(),
           {node.endpoint, timeout_});
  SLIP_RETURN_IF_ERROR(waited.status());
  if (waited->edge() && nodes_.on_level_at_edge && consistency_.level() > v1::LEVEL_ONE)
    nodes_.on_level_at_edge(node.endpoint);
  return absl::OkStatus();
}

void NodeCursor::Use(const std::shared_ptr<grpc::Channel>& channel) {
  node::ResetConnectionsAtClose(endpoint_);
  generation_ = connector_->generation();
  kv_ = v1::KvService::NewStub(channel);
  admin_ = v1::AdminService::NewStub(channel);
}

}  // namespace slipstream::cli
