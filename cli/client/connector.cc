#include "cli/client/connector.h"

#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <list>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "cli/client/client.h"
#include "cli/report/connection_error.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/endpoint.h"
#include "node/rpc/grpc_deadline.h"
#include "node/sockets/channel.h"
#include "node/sockets/name_lookup.h"
#include "node/threads/real_clock.h"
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
// gRPC waits for one channel at a time, so those that are connecting take turns.
constexpr absl::Duration kDialTurn = absl::Milliseconds(20);
constexpr absl::Duration kAddressHeadStart = absl::Milliseconds(250);

using node::DeadlineAfter;

using Target = node::ChannelRoute;

// Returns what to try for `endpoint`, in that order. gRPC 1.51 takes the addresses of a name in the
// same order each time, so it gets them one by one from the first turn on.
std::vector<Target> TargetsOf(const std::string& endpoint, size_t turn) {
  if (turn == 0 || IsUnixSocket(endpoint)) return {{.endpoint = endpoint}};
  const std::vector<std::string> uris = node::AddressesOf(endpoint);
  if (uris.size() < 2) return {{.endpoint = endpoint}};
  std::vector<Target> targets;
  for (size_t i = 0; i < uris.size(); ++i) {
    targets.push_back({.endpoint = endpoint, .address = uris[(turn + i) % uris.size()]});
  }
  return targets;
}

std::shared_ptr<grpc::Channel> ChannelTo(
    const Target& target, const std::shared_ptr<grpc::ChannelCredentials>& credentials) {
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(kMessageBytesMax);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, kKeepaliveTimeMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kKeepaliveTimeoutMs);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  return node::MakeChannel(
      target, IsUnixSocket(target.endpoint) ? grpc::InsecureChannelCredentials() : credentials,
      arguments);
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

// The attempt to reach one target. Not thread-safe.
class Dial {
 public:
  Dial(Target target, std::shared_ptr<grpc::ChannelCredentials> credentials, absl::Duration timeout)
      : target_(std::move(target)),
        credentials_(std::move(credentials)),
        timeout_(timeout),
        ends_at_(node::SteadyNow() + timeout),
        channel_(ChannelTo(target_, credentials_)) {}

  // Waits for `patience` at most, and returns whether the channel is ready. UNAVAILABLE with the
  // cause alone, in words, if it never will be.
  absl::StatusOr<bool> Await(absl::Duration patience) {
    const gpr_timespec deadline = DeadlineAfter(patience);
    grpc_connectivity_state state = channel_->GetState(/*try_to_connect=*/true);
    while (state != GRPC_CHANNEL_READY && state != GRPC_CHANNEL_TRANSIENT_FAILURE &&
           channel_->WaitForStateChange(state, deadline)) {
      state = channel_->GetState(/*try_to_connect=*/true);
    }
    if (state == GRPC_CHANNEL_READY) return true;
    if (left() <= absl::ZeroDuration())
      return absl::UnavailableError(absl::StrCat("no answer within ", DescribeDuration(timeout_)));
    if (state != GRPC_CHANNEL_TRANSIENT_FAILURE) return false;
    const grpc::Status failure = FailureOf(channel_, DeadlineAfter(left()));
    if (failure.ok()) return true;
    if (HasKnownCause(failure.error_message()) || ++failure_count_ == kConnectAttemptsMax)
      return absl::UnavailableError(ExplainConnectionFailure(failure.error_message()));
    channel_ = ChannelTo(target_, credentials_);
    return false;
  }

  // gRPC waits 20 s for a silent address of a name. Returns all of them, once, after such a wait.
  std::vector<std::string> TakeAddresses() {
    if (!is_whole_name_ || left() > timeout_ - kAddressHeadStart) return {};
    is_whole_name_ = lookup_.Addresses().empty();
    return lookup_.Addresses().size() < 2 ? std::vector<std::string>() : lookup_.Addresses();
  }

  absl::Duration left() const { return ends_at_ - node::SteadyNow(); }
  const std::string& endpoint() const { return target_.endpoint; }
  const std::shared_ptr<grpc::Channel>& channel() const { return channel_; }

 private:
  const Target target_;
  const std::shared_ptr<grpc::ChannelCredentials> credentials_;
  const absl::Duration timeout_;
  const absl::Duration ends_at_;  // On the steady clock.
  std::shared_ptr<grpc::Channel> channel_;
  int failure_count_ = 0;
  bool is_whole_name_ = target_.address.empty();
  node::NameLookup lookup_{target_.endpoint};
};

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
  const Reached reached = ConnectToFirst({endpoint}, {.timeout = timeout, .share = timeout});
  if (reached.channel != nullptr) return reached.channel;
  return absl::UnavailableError(reached.causes.at(endpoint));
}

Connector::Reached Connector::ConnectToFirst(const std::vector<std::string>& endpoints,
                                             const Pace& pace) {
  std::map<std::string, std::string> causes;
  std::list<Dial> dials;
  auto next_endpoint = endpoints.begin();
  std::vector<Target> targets;  // Of the endpoint before that.
  size_t next_target = 0;
  absl::Duration next_at = -absl::InfiniteDuration();
  const auto has_next = [&] {
    return next_target < targets.size() || next_endpoint != endpoints.end();
  };
  while (has_next() || !dials.empty()) {
    if (has_next() && node::SteadyNow() >= next_at) {
      if (next_target == targets.size()) {
        const std::string& endpoint = *next_endpoint++;
        targets = TargetsOf(endpoint, turns_[endpoint]);
        next_target = 0;
      }
      *has_met_ = false;
      dials.emplace_back(targets[next_target++], credentials_, pace.timeout);
      next_at = node::SteadyNow() + pace.share / static_cast<int64_t>(targets.size());
    }
    for (auto dial = dials.begin(); dial != dials.end();) {
      const absl::StatusOr<bool> is_ready = dial->Await(kDialTurn);
      if (is_ready.value_or(false)) return {dial->channel(), dial->endpoint(), std::move(causes)};
      if (is_ready.ok()) {
        for (const std::string& address : dial->TakeAddresses())
          dials.emplace_back(Target{dial->endpoint(), address}, credentials_, dial->left());
        ++dial;
        continue;
      }
      const std::string cause(is_ready.status().message());
      causes[dial->endpoint()] =
          cause == kClosedAtOnce ? WhyClosed(dial->endpoint(), pace.share) : cause;
      dial = dials.erase(dial);
      if (dial == dials.end()) next_at = -absl::InfiniteDuration();
    }
  }
  return {.causes = std::move(causes)};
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

absl::Duration ConnectTimeout(const Session& session) {
  // For each endpoint: TCP, TLS and HTTP/2 take a round trip each, which may be 1.5 s.
  constexpr absl::Duration kConnectTimeoutMax = absl::Seconds(6);
  constexpr absl::Duration kConnectTimeoutDefault = absl::Seconds(2);
  const auto count = static_cast<int64_t>(session.nodes.endpoints.size());
  return std::min(session.timeout,
                  session.is_timeout_given ? kConnectTimeoutMax * count : kConnectTimeoutDefault);
}

}  // namespace slipstream::cli
