#include "node/tls/transport_security.h"

#include <atomic>
#include <cstddef>
#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "grpcpp/channel.h"
#include "grpcpp/create_channel.h"
#include "grpcpp/security/credentials.h"
#include "grpcpp/security/server_credentials.h"
#include "grpcpp/security/tls_certificate_provider.h"
#include "grpcpp/security/tls_certificate_verifier.h"
#include "grpcpp/security/tls_credentials_options.h"
#include "grpcpp/support/channel_arguments.h"
#include "node/threads/real_clock.h"
#include "node/tls/authority.h"

namespace slipstream::node {
namespace {

using grpc::experimental::ExternalCertificateVerifier;
using grpc::experimental::TlsCustomVerificationCheckRequest;

// How often gRPC looks for a new certificate, at least.
constexpr unsigned kLookPeriodSeconds = 1;
// A client's certificate is looked at again after this: it may have expired.
constexpr absl::Duration kRecheckPeriod = absl::Minutes(1);
constexpr size_t kKnownMax = 10'000;

absl::string_view TextOf(grpc::string_ref text) { return {text.data(), text.size()}; }

// Believes everybody, and remembers that there was somebody.
class AnyVerifier final : public ExternalCertificateVerifier {
 public:
  explicit AnyVerifier(std::shared_ptr<std::atomic<bool>> asked) : asked_(std::move(asked)) {}
  bool Verify(TlsCustomVerificationCheckRequest*, std::function<void(grpc::Status)>,
              grpc::Status*) override {
    *asked_ = true;
    return true;
  }
  void Cancel(TlsCustomVerificationCheckRequest*) override {}

 private:
  const std::shared_ptr<std::atomic<bool>> asked_;
};

std::string OwnPem(const Credentials& credentials) {
  return absl::StrCat(credentials.files().key_pem, "\n", credentials.files().certificate_pem);
}

// Returns the host of "host:port", "[::1]:port" or a host alone.
std::string HostOf(absl::string_view target) {
  if (absl::ConsumePrefix(&target, "[")) return std::string(target.substr(0, target.find(']')));
  return std::string(target.substr(0, target.rfind(':')));
}

}  // namespace

class TransportSecurity::ClientVerifier final : public ExternalCertificateVerifier {
 public:
  ClientVerifier(std::shared_ptr<const Current> current,
                 std::function<void(const absl::Status&)> on_refused)
      : current_(std::move(current)), on_refused_(std::move(on_refused)) {}

  bool Verify(TlsCustomVerificationCheckRequest* request, std::function<void(grpc::Status)>,
              grpc::Status* status) override {
    const absl::StatusOr<Identity> client = current_->Get()->CheckClient(
        TextOf(request->peer_cert()), TextOf(request->peer_cert_full_chain()), WallNow());
    if (client.ok()) return true;
    if (on_refused_) on_refused_(client.status());
    *status =
        grpc::Status(grpc::StatusCode::UNAUTHENTICATED, std::string(client.status().message()));
    return true;
  }
  void Cancel(TlsCustomVerificationCheckRequest*) override {}

 private:
  const std::shared_ptr<const Current> current_;
  const std::function<void(const absl::Status&)> on_refused_;
};

class TransportSecurity::NodeVerifier final : public ExternalCertificateVerifier {
 public:
  NodeVerifier(std::shared_ptr<const Current> current, std::function<void()> on_met)
      : current_(std::move(current)), on_met_(std::move(on_met)) {}

  bool Verify(TlsCustomVerificationCheckRequest* request, std::function<void(grpc::Status)>,
              grpc::Status* status) override {
    if (on_met_) on_met_();
    const absl::StatusOr<Identity> node = current_->Get()->CheckNode(
        TextOf(request->peer_cert()), TextOf(request->peer_cert_full_chain()),
        HostOf(TextOf(request->target_name())), WallNow());
    if (!node.ok()) {
      *status =
          grpc::Status(grpc::StatusCode::UNAUTHENTICATED, std::string(node.status().message()));
    }
    return true;
  }
  void Cancel(TlsCustomVerificationCheckRequest*) override {}

 private:
  const std::shared_ptr<const Current> current_;
  const std::function<void()> on_met_;
};

TransportSecurity::Current::Current(std::shared_ptr<const Credentials> credentials)
    : own_(OwnPem(*credentials)), credentials_(std::move(credentials)) {}

void TransportSecurity::Current::Set(std::shared_ptr<const Credentials> credentials) {
  own_.Replace(OwnPem(*credentials));
  absl::MutexLock lock(&mutex_);
  credentials_ = std::move(credentials);
}

void AllowTls13Alone() {
  // Of TLS 1.2 this leaves a suite that needs a secret which nobody has. Those of 1.3 are no part
  // of the list.
  setenv("GRPC_SSL_CIPHER_SUITES", "PSK-AES256-GCM-SHA384", /*replace=*/1);
}

absl::StatusOr<std::unique_ptr<TransportSecurity>> TransportSecurity::Open(
    const std::string& directory, absl::Time now) {
  SLIP_ASSIGN_OR_RETURN(std::shared_ptr<const Credentials> credentials,
                        Credentials::Load(directory, now));
  return std::unique_ptr<TransportSecurity>(
      new TransportSecurity(directory, std::move(credentials)));
}

absl::StatusOr<std::unique_ptr<TransportSecurity>> TransportSecurity::OpenForNode(
    const std::string& directory, absl::Time now) {
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<TransportSecurity> security, Open(directory, now));
  const Identity identity = security->credentials()->identity();
  if (identity.role == Role::kPeer) return security;
  return absl::FailedPreconditionError(absl::StrCat(directory, " holds the certificate of ",
                                                    InWords(identity),
                                                    "; a node's is made by: slipctl cert node"));
}

TransportSecurity::TransportSecurity(std::string directory,
                                     std::shared_ptr<const Credentials> credentials)
    : directory_(std::move(directory)),
      current_(std::make_shared<Current>(std::move(credentials))),
      provider_(std::make_shared<grpc::experimental::FileWatcherCertificateProvider>(
          current_->own_path(), current_->own_path(), current_->own_path(), kLookPeriodSeconds)) {}

absl::StatusOr<Identity> TransportSecurity::IdentifyClient(absl::string_view pem,
                                                           absl::string_view between_pem,
                                                           absl::Time now) const {
  std::shared_ptr<const Credentials> current = credentials();
  {
    absl::ReaderMutexLock lock(&known_mutex_);
    const auto found = known_.find(pem);
    if (found != known_.end() && found->second.checked_by == current &&
        now - found->second.checked_at < kRecheckPeriod) {
      return found->second.identity;
    }
  }
  absl::StatusOr<Identity> identity = current->CheckClient(pem, between_pem, now);
  if (!identity.ok()) return base::WithReason(identity.status(), base::kReasonAccessDenied);
  absl::MutexLock lock(&known_mutex_);
  if (known_.size() >= kKnownMax) known_.clear();
  known_.insert_or_assign(
      std::string(pem),
      Known{.identity = *identity, .checked_by = std::move(current), .checked_at = now});
  return identity;
}

absl::StatusOr<bool> TransportSecurity::Refresh(absl::Time now) {
  SLIP_ASSIGN_OR_RETURN(CredentialFiles files, ReadCredentialFiles(directory_));
  if (files == credentials()->files()) return false;
  SLIP_ASSIGN_OR_RETURN(std::shared_ptr<const Credentials> next,
                        Credentials::Check(directory_, std::move(files), now));
  current_->Set(std::move(next));
  return true;
}

std::shared_ptr<grpc::ServerCredentials> TransportSecurity::ForServer(
    std::function<void(const absl::Status&)> on_refused) const {
  grpc::experimental::TlsServerCredentialsOptions options(provider_);
  options.watch_identity_key_cert_pairs();
  options.set_cert_request_type(GRPC_SSL_REQUEST_CLIENT_CERTIFICATE_BUT_DONT_VERIFY);
  options.set_certificate_verifier(
      ExternalCertificateVerifier::Create<ClientVerifier>(current_, std::move(on_refused)));
  return grpc::experimental::TlsServerCredentials(options);
}

std::shared_ptr<grpc::ChannelCredentials> TransportSecurity::ForChannel(
    std::function<void()> on_met) const {
  grpc::experimental::TlsChannelCredentialsOptions options;
  options.set_certificate_provider(provider_);
  options.watch_identity_key_cert_pairs();
  // gRPC wants roots even where it checks nothing by them. Given none, it reads the system's, which
  // takes long and fails where there are none. The own certificate stands in.
  options.watch_root_certs();
  options.set_verify_server_certs(false);
  // The verifier looks at the host of the channel, the only one that calls have.
  options.set_check_call_host(false);
  options.set_certificate_verifier(
      ExternalCertificateVerifier::Create<NodeVerifier>(current_, std::move(on_met)));
  return grpc::experimental::TlsCredentials(options);
}

bool SpeaksTls(const std::string& endpoint, absl::Duration timeout) {
  // A handshake may outlive its channel.
  const auto asked = std::make_shared<std::atomic<bool>>(false);
  {
    grpc::experimental::TlsChannelCredentialsOptions options;
    // Any root will do, as in ForChannel.
    options.set_certificate_provider(
        std::make_shared<grpc::experimental::StaticDataCertificateProvider>(
            Authority::Create("none", WallNow(), absl::Hours(1)).certificate_pem));
    options.watch_root_certs();
    options.set_verify_server_certs(false);
    options.set_check_call_host(false);
    options.set_certificate_verifier(ExternalCertificateVerifier::Create<AnyVerifier>(asked));
    grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    const auto channel =
        grpc::CreateCustomChannel(endpoint, grpc::experimental::TlsCredentials(options), arguments);
    const auto deadline = absl::ToChronoTime(WallNow() + timeout);
    grpc_connectivity_state state = channel->GetState(/*try_to_connect=*/true);
    while (!*asked && state != GRPC_CHANNEL_TRANSIENT_FAILURE && state != GRPC_CHANNEL_READY &&
           channel->WaitForStateChange(state, deadline)) {
      state = channel->GetState(/*try_to_connect=*/true);
    }
  }
  return *asked;
}

}  // namespace slipstream::node
