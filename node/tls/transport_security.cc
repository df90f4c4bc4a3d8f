#include "node/tls/transport_security.h"

#include <sys/stat.h>

#include <atomic>
#include <cstddef>
#include <cstdlib>
#include <limits>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/types/optional.h"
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
#include "node/sockets/channel.h"
#include "node/threads/real_clock.h"
#include "node/tls/authority.h"

namespace slipstream::node {
namespace {

using grpc::experimental::CertificateProviderInterface;
using grpc::experimental::CertificateVerifier;
using grpc::experimental::ExternalCertificateVerifier;
using grpc::experimental::TlsCustomVerificationCheckRequest;

// How often gRPC looks for a new certificate, at least.
constexpr unsigned kLookPeriodSeconds = 1;
constexpr size_t kKnownMax = 10'000;
// Files are replaced one by one. That may take so long, and is looked at so often meanwhile.
constexpr absl::Duration kReplacingTime = absl::Seconds(2);
constexpr absl::Duration kReplacingLookPeriod = absl::Milliseconds(20);

bool WasJustChanged(const std::string& directory) {
  // The directory itself tells of a file that is gone.
  for (const absl::string_view file :
       {absl::string_view("."), kAuthorityFile, kCertificateFile, kKeyFile, kRevokedFile}) {
    struct stat facts;
    if (stat(absl::StrCat(directory, "/", file).c_str(), &facts) != 0) continue;
    const absl::Duration age = WallNow() - absl::TimeFromTimespec(facts.st_ctim);
    if (absl::AbsDuration(age) < kReplacingTime) return true;
  }
  return false;
}

// Credentials::Load, which gives a replacement that is under way the time to end.
absl::StatusOr<std::shared_ptr<const Credentials>> LoadWhenReplaced(const std::string& directory,
                                                                    absl::Time now) {
  for (absl::Duration waited;; waited += kReplacingLookPeriod) {
    absl::StatusOr<std::shared_ptr<const Credentials>> credentials =
        Credentials::Load(directory, now + waited);
    if (credentials.ok() || waited >= kReplacingTime || !WasJustChanged(directory)) {
      return credentials;
    }
    absl::SleepFor(kReplacingLookPeriod);
  }
}

absl::string_view ViewOf(grpc::string_ref text) { return {text.data(), text.size()}; }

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

// Returns a provider of what is at `path`, now and later. A server must not share one with a
// channel: when a channel asks for roots and the own certificate, and the server has asked for the
// latter before, gRPC tells the provider that only roots are wanted, and it never hands out a new
// certificate again.
std::shared_ptr<CertificateProviderInterface> NewProvider(const std::string& path) {
  return std::make_shared<grpc::experimental::FileWatcherCertificateProvider>(path, path, path,
                                                                              kLookPeriodSeconds);
}

// Returns `credentials` with a channel that uses their provider for as long as the result lives.
//
// gRPC forgets a provider's certificates when their last user ends, and tells the provider so under
// another lock. A connection that begins in between gets none, nor does any later one that overlaps
// with it. So there must never be a last user. This one fails to connect once, and then waits.
std::shared_ptr<grpc::ChannelCredentials> KeptInUse(
    std::shared_ptr<grpc::ChannelCredentials> credentials) {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  for (const char* time : {GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, GRPC_ARG_MAX_RECONNECT_BACKOFF_MS,
                           GRPC_ARG_CLIENT_IDLE_TIMEOUT_MS}) {
    arguments.SetInt(time, std::numeric_limits<int>::max());
  }
  const auto user = grpc::CreateCustomChannel("unix:/dev/null", credentials, arguments);
  user->GetState(/*try_to_connect=*/true);
  return {credentials.get(), [credentials, user](grpc::ChannelCredentials*) {}};
}

std::shared_ptr<grpc::ChannelCredentials> ChannelCredentialsOf(
    std::shared_ptr<CertificateProviderInterface> provider,
    std::shared_ptr<CertificateVerifier> verifier) {
  grpc::experimental::TlsChannelCredentialsOptions options;
  options.set_certificate_provider(std::move(provider));
  options.watch_identity_key_cert_pairs();
  // gRPC wants roots even where it checks nothing by them. Given none, it reads the system's, which
  // takes long and fails where there are none. The own certificate stands in.
  options.watch_root_certs();
  options.set_verify_server_certs(false);
  // The verifier looks at the host of the channel, the only one that calls have.
  options.set_check_call_host(false);
  options.set_certificate_verifier(std::move(verifier));
  return KeptInUse(grpc::experimental::TlsCredentials(options));
}

// A node in a handshake, and what was made of it.
struct Meeting {
  // Looks at the node again, by `credentials`.
  void Check(std::shared_ptr<const Credentials> credentials, absl::Time now) {
    checked_by = std::move(credentials);
    node = checked_by->CheckNode(pem, between_pem, host, now);
  }

  std::string pem;
  std::string between_pem;
  std::string host;
  std::shared_ptr<const Credentials> checked_by;
  absl::StatusOr<Verified> node;
};

}  // namespace

class TransportSecurity::ClientVerifier final : public ExternalCertificateVerifier {
 public:
  ClientVerifier(std::shared_ptr<const Current> current,
                 std::function<void(const absl::Status&)> on_refused)
      : current_(std::move(current)), on_refused_(std::move(on_refused)) {}

  bool Verify(TlsCustomVerificationCheckRequest* request, std::function<void(grpc::Status)>,
              grpc::Status* status) override {
    const absl::StatusOr<Verified> client = current_->Get()->CheckClient(
        ViewOf(request->peer_cert()), ViewOf(request->peer_cert_full_chain()), WallNow());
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
  NodeVerifier(std::shared_ptr<const Current> current, std::function<void(const Meeting&)> on_met)
      : current_(std::move(current)), on_met_(std::move(on_met)) {}

  bool Verify(TlsCustomVerificationCheckRequest* request, std::function<void(grpc::Status)>,
              grpc::Status* status) override {
    Meeting meeting;
    meeting.pem = std::string(ViewOf(request->peer_cert()));
    meeting.between_pem = std::string(ViewOf(request->peer_cert_full_chain()));
    meeting.host = std::string(ViewOf(request->target_name()));  // gRPC has taken the port off.
    meeting.Check(current_->Get(), WallNow());
    on_met_(meeting);
    if (!meeting.node.ok()) {
      *status = grpc::Status(grpc::StatusCode::UNAUTHENTICATED,
                             std::string(meeting.node.status().message()));
    }
    return true;
  }
  void Cancel(TlsCustomVerificationCheckRequest*) override {}

 private:
  const std::shared_ptr<const Current> current_;
  const std::function<void(const Meeting&)> on_met_;
};

class TransportSecurity::Peer final : public PeerSecurity {
 public:
  explicit Peer(std::shared_ptr<const Current> current)
      : current_(std::move(current)), own_(current_->Get()) {
    const CredentialFiles& files = own_->files();
    const auto on_met = [last = last_](const Meeting& meeting) {
      absl::MutexLock lock(&last->mutex);
      if (meeting.node.ok()) last->meeting = meeting;
    };
    credentials_ = ChannelCredentialsOf(
        std::make_shared<grpc::experimental::StaticDataCertificateProvider>(
            files.certificate_pem,
            std::vector<grpc::experimental::IdentityKeyCertPair>{
                {.private_key = files.key_pem, .certificate_chain = files.certificate_pem}}),
        ExternalCertificateVerifier::Create<NodeVerifier>(current_, on_met));
  }

  const std::shared_ptr<grpc::ChannelCredentials>& credentials() const override {
    return credentials_;
  }

  bool IsOutdated(absl::Time now) override {
    std::shared_ptr<const Credentials> current = current_->Get();
    if (current != own_ && current->files().certificate_pem != own_->files().certificate_pem) {
      return true;
    }
    absl::MutexLock lock(&last_->mutex);
    if (!last_->meeting.has_value()) return false;
    Meeting& meeting = *last_->meeting;
    if (meeting.node.ok() && (meeting.checked_by != current || now >= meeting.node->ends_at)) {
      meeting.Check(std::move(current), now);
    }
    return !meeting.node.ok();
  }

 private:
  // The last handshake that succeeded: new calls go over its connection.
  struct Last {
    absl::Mutex mutex;
    absl::optional<Meeting> meeting ABSL_GUARDED_BY(mutex);
  };

  const std::shared_ptr<const Current> current_;
  const std::shared_ptr<const Credentials> own_;
  const std::shared_ptr<Last> last_ = std::make_shared<Last>();  // Shared with the verifier.
  std::shared_ptr<grpc::ChannelCredentials> credentials_;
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
                        LoadWhenReplaced(directory, now));
  return std::unique_ptr<TransportSecurity>(
      new TransportSecurity(directory, std::move(credentials)));
}

absl::StatusOr<std::unique_ptr<TransportSecurity>> TransportSecurity::OpenAmended(
    const std::string& directory, absl::Time now, Amend amend) {
  SLIP_ASSIGN_OR_RETURN(CredentialFiles files, ReadCredentialFiles(directory));
  amend(files);
  SLIP_ASSIGN_OR_RETURN(std::shared_ptr<const Credentials> credentials,
                        Credentials::Check(directory, std::move(files), now));
  std::unique_ptr<TransportSecurity> security(
      new TransportSecurity(directory, std::move(credentials)));
  security->amend_ = std::move(amend);
  return security;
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
      current_(std::make_shared<Current>(std::move(credentials))) {}

absl::StatusOr<Verified> TransportSecurity::VerifyClient(absl::string_view pem,
                                                         absl::string_view between_pem,
                                                         absl::Time now) const {
  std::shared_ptr<const Credentials> current = credentials();
  {
    absl::ReaderMutexLock lock(&known_mutex_);
    const auto found = known_.find(pem);
    if (found != known_.end() && found->second.checked_by == current &&
        now < found->second.client.ends_at) {
      return found->second.client;
    }
  }
  const absl::StatusOr<Verified> client = current->CheckClient(pem, between_pem, now);
  if (!client.ok()) return base::WithReason(client.status(), base::kReasonAccessDenied);
  absl::MutexLock lock(&known_mutex_);
  if (known_.size() >= kKnownMax) known_.clear();
  known_.insert_or_assign(std::string(pem),
                          Known{.client = *client, .checked_by = std::move(current)});
  return client;
}

absl::StatusOr<Identity> TransportSecurity::IdentifyClient(absl::string_view pem,
                                                           absl::string_view between_pem,
                                                           absl::Time now) const {
  SLIP_ASSIGN_OR_RETURN(Verified client, VerifyClient(pem, between_pem, now));
  return std::move(client.identity);
}

absl::StatusOr<bool> TransportSecurity::Refresh(absl::Time now) {
  absl::StatusOr<bool> is_new = TakeUpFiles(now);
  absl::MutexLock lock(&refusal_mutex_);
  is_refusal_repeated_ = !is_new.ok() && !refusal_.ok();
  refusal_ = is_new.status();
  return is_new;
}

std::string TransportSecurity::DirectoryProblem() const {
  {
    absl::MutexLock lock(&refusal_mutex_);
    if (is_refusal_repeated_) {
      return absl::StrCat("the files are refused, and earlier ones stay in use: ",
                          refusal_.message());
    }
  }
  const std::string stray_list = credentials()->stray_list();
  return stray_list.empty() ? "" : absl::StrCat(directory_, "/", stray_list);
}

absl::StatusOr<bool> TransportSecurity::TakeUpFiles(absl::Time now) {
  SLIP_ASSIGN_OR_RETURN(CredentialFiles files, ReadCredentialFiles(directory_));
  if (amend_) amend_(files);
  if (files == credentials()->files()) return false;
  SLIP_ASSIGN_OR_RETURN(std::shared_ptr<const Credentials> next,
                        credentials()->CheckNext(directory_, std::move(files), now));
  current_->Set(std::move(next));
  return true;
}

std::shared_ptr<grpc::ServerCredentials> TransportSecurity::ForServer(
    std::function<void(const absl::Status&)> on_refused) const {
  grpc::experimental::TlsServerCredentialsOptions options(NewProvider(current_->own_path()));
  options.watch_identity_key_cert_pairs();
  options.set_cert_request_type(GRPC_SSL_REQUEST_CLIENT_CERTIFICATE_BUT_DONT_VERIFY);
  options.set_certificate_verifier(
      ExternalCertificateVerifier::Create<ClientVerifier>(current_, std::move(on_refused)));
  return grpc::experimental::TlsServerCredentials(options);
}

std::shared_ptr<grpc::ChannelCredentials> TransportSecurity::ForChannel(
    std::function<void()> on_met) const {
  const auto tell = [on_met = std::move(on_met)](const Meeting&) {
    if (on_met) on_met();
  };
  return ChannelCredentialsOf(NewProvider(current_->own_path()),
                              ExternalCertificateVerifier::Create<NodeVerifier>(current_, tell));
}

std::shared_ptr<PeerSecurity> TransportSecurity::ForPeer() const {
  return std::make_shared<Peer>(current_);
}

bool SpeaksTls(const std::string& endpoint, absl::Duration timeout) {
  // A handshake may outlive its channel.
  const auto asked = std::make_shared<std::atomic<bool>>(false);
  {
    grpc::experimental::TlsChannelCredentialsOptions options;
    // Any root will do, as in ChannelCredentialsOf.
    options.set_certificate_provider(
        std::make_shared<grpc::experimental::StaticDataCertificateProvider>(
            Authority::Create("none", WallNow(), absl::Hours(1)).certificate_pem));
    options.watch_root_certs();
    options.set_verify_server_certs(false);
    options.set_check_call_host(false);
    options.set_certificate_verifier(ExternalCertificateVerifier::Create<AnyVerifier>(asked));
    const auto channel =
        MakeChannel({.endpoint = endpoint}, grpc::experimental::TlsCredentials(options));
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
