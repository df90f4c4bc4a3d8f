#include "cli/client/connector.h"

#include <grpcpp/grpcpp.h>

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "cli/client/addresses.h"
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

// Where a channel leads.
struct Target {
  std::string uri;
  std::string endpoint;  // The node's certificate must have its host.
};

// Returns what to try for `endpoint`, in that order. gRPC 1.51 takes the addresses of a name in the
// same order each time, so it gets them one by one from the first turn on.
std::vector<Target> TargetsOf(const std::string& endpoint, size_t turn) {
  const std::vector<std::string> uris =
      turn == 0 ? std::vector<std::string>() : AddressesOf(endpoint);
  if (uris.size() < 2) return {{.uri = "dns:///" + endpoint, .endpoint = endpoint}};
  std::vector<Target> targets;
  for (size_t i = 0; i < uris.size(); ++i) {
    targets.push_back({.uri = uris[(turn + i) % uris.size()], .endpoint = endpoint});
  }
  return targets;
}

std::shared_ptr<grpc::Channel> MakeChannel(
    const Target& target, const std::shared_ptr<grpc::ChannelCredentials>& credentials) {
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(kMessageBytesMax);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, kKeepaliveTimeMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kKeepaliveTimeoutMs);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  // A proxy for the web that the environment names is no way to a database.
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  // A new channel is to make a new attempt, not to share the failure of the last.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY, target.endpoint);
  return grpc::CreateCustomChannel(target.uri, credentials, arguments);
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
    const Target& target, const std::shared_ptr<grpc::ChannelCredentials>& credentials,
    absl::Duration timeout) {
  const gpr_timespec deadline = DeadlineAfter(timeout);
  for (int attempt = 1;; ++attempt) {
    const std::shared_ptr<grpc::Channel> channel = MakeChannel(target, credentials);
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
  const std::vector<Target> targets = TargetsOf(endpoint, turns_[endpoint]);
  absl::StatusOr<std::shared_ptr<grpc::Channel>> channel;
  for (const Target& target : targets) {
    channel = Reach(target, credentials_, timeout / static_cast<int64_t>(targets.size()));
    if (channel.ok()) break;
  }
  if (channel.status().message() != kClosedAtOnce) return channel;
  return absl::UnavailableError(WhyClosed(endpoint, timeout));
}

bool Connector::is_limited() const {
  return security_ != nullptr && security_->credentials()->identity().grants.is_limited();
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
