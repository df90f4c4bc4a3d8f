#include "cli/client/connector.h"

#include <grpcpp/grpcpp.h>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "cli/report/connection_error.h"
#include "cli/terminal/duration.h"
#include "node/rpc/grpc_deadline.h"
#include "node/tls/transport_security.h"
#include "slipstream/v1/admin.grpc.pb.h"

namespace slipstream::cli {
namespace {

// Above the greatest value, 8 MiB, with its key.
constexpr int kMessageBytesMax = 16 << 20;
// A node whose machine is gone is found out while a call waits long for it, as for a snapshot.
constexpr int kKeepaliveTimeMs = 10'000;
constexpr int kKeepaliveTimeoutMs = 10'000;
// gRPC 1.51 reads errno long after connect(2). Whatever has set it in between then passes for the
// failure of a connection that was well on its way, so an unknown cause is not believed at once.
constexpr int kConnectAttemptsMax = 3;

using node::DeadlineAfter;

std::shared_ptr<grpc::Channel> MakeChannel(
    const std::string& endpoint, const std::shared_ptr<grpc::ChannelCredentials>& credentials) {
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(kMessageBytesMax);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, kKeepaliveTimeMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kKeepaliveTimeoutMs);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  // A proxy for the web that the environment names is no way to a database.
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  // A new channel is to make a new attempt, not to share the failure of the last.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  return grpc::CreateCustomChannel("dns:///" + endpoint, credentials, arguments);
}

// Returns why a channel that has failed has done so; OK if it has recovered. gRPC tells only
// calls, so one is made.
grpc::Status FailureOf(const std::shared_ptr<grpc::Channel>& channel,
                       const gpr_timespec& deadline) {
  grpc::ClientContext context;
  context.set_deadline(deadline);
  v1::StatusResponse response;
  return v1::AdminService::NewStub(channel)->Status(&context, v1::StatusRequest(), &response);
}

// Waits until `channel` is ready, or has failed. Returns its state then, or at `deadline`.
grpc_connectivity_state AwaitConnection(grpc::Channel& channel, const gpr_timespec& deadline) {
  grpc_connectivity_state state = channel.GetState(/*try_to_connect=*/true);
  while (state != GRPC_CHANNEL_READY && state != GRPC_CHANNEL_TRANSIENT_FAILURE &&
         channel.WaitForStateChange(state, deadline)) {
    state = channel.GetState(/*try_to_connect=*/true);
  }
  return state;
}

// Returns a channel that is ready, or UNAVAILABLE with the cause alone, in words.
absl::StatusOr<std::shared_ptr<grpc::Channel>> Reach(
    const std::string& endpoint, const std::shared_ptr<grpc::ChannelCredentials>& credentials,
    absl::Duration timeout) {
  const gpr_timespec deadline = DeadlineAfter(timeout);
  for (int attempt = 1;; ++attempt) {
    const std::shared_ptr<grpc::Channel> channel = MakeChannel(endpoint, credentials);
    const grpc_connectivity_state state = AwaitConnection(*channel, deadline);
    if (state == GRPC_CHANNEL_READY) return channel;
    if (state != GRPC_CHANNEL_TRANSIENT_FAILURE) {
      return absl::UnavailableError(absl::StrCat("no answer within ", DescribeDuration(timeout)));
    }
    const grpc::Status failure = FailureOf(channel, deadline);
    if (failure.ok()) return channel;
    if (HasKnownCause(failure.error_message()) || attempt == kConnectAttemptsMax) {
      return absl::UnavailableError(ExplainConnectionFailure(failure.error_message()));
    }
  }
}

}  // namespace

absl::StatusOr<std::unique_ptr<Connector>> Connector::Open(const std::string& tls_directory) {
  std::unique_ptr<Connector> connector(new Connector);
  if (tls_directory.empty()) return connector;
  SLIP_ASSIGN_OR_RETURN(connector->security_,
                        node::TransportSecurity::Open(tls_directory, absl::Now()));
  connector->UseFiles();
  return connector;
}

Connector::Connector() : credentials_(grpc::InsecureChannelCredentials()) {}

Connector::~Connector() = default;

absl::StatusOr<std::shared_ptr<grpc::Channel>> Connector::Connect(const std::string& endpoint,
                                                                  absl::Duration timeout) {
  *has_met_ = false;
  absl::StatusOr<std::shared_ptr<grpc::Channel>> channel = Reach(endpoint, credentials_, timeout);
  if (channel.status().message() != kClosedAtOnce) return channel;
  return absl::UnavailableError(WhyClosed(endpoint, timeout));
}

absl::Status Connector::Refresh() {
  if (security_ == nullptr) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const bool is_new, security_->Refresh(absl::Now()));
  if (is_new) UseFiles();
  return absl::OkStatus();
}

void Connector::UseFiles() {
  // The credentials that there are would show the old certificate for another second.
  credentials_ = security_->ForChannel([has_met = has_met_] { *has_met = true; });
  ++generation_;
}

std::string Connector::WhyClosed(const std::string& endpoint, absl::Duration timeout) const {
  if (*has_met_) return RefusedCertificate(InWords(security_->credentials()->identity()));
  const bool needs_tls = security_ == nullptr && node::SpeaksTls(endpoint, timeout);
  return std::string(needs_tls ? kNeedsTls : kClosedAtOnce);
}

}  // namespace slipstream::cli
