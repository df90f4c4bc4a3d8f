// TransportSecurity: TLS for gRPC, with the credentials of a directory.
//
// Both sides of each connection are checked here, not by gRPC, which would close a connection
// without saying why. New files are taken up while connections stand, once they have been checked.
#ifndef SLIPSTREAM_NODE_TLS_TRANSPORT_SECURITY_H_
#define SLIPSTREAM_NODE_TLS_TRANSPORT_SECURITY_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "node/tls/credentials.h"
#include "node/tls/identity.h"
#include "node/tls/memory_path.h"

namespace grpc {
class ChannelCredentials;
class ServerCredentials;
}  // namespace grpc

namespace slipstream::node {

// Process-wide, before anything of gRPC's and before there are threads: takes TLS 1.2 away, for
// which gRPC has no option.
void AllowTls13Alone();

// The TLS of the channels to one peer. A connection goes on with the certificates of its handshake,
// whatever becomes of them, so somebody has to ask whether it may. Thread-safe.
class PeerSecurity {
 public:
  virtual ~PeerSecurity() = default;
  // Shows the own certificate of the moment at which this object was made.
  virtual const std::shared_ptr<grpc::ChannelCredentials>& credentials() const = 0;
  // Whether there is a new own certificate, or the one that the peer showed counts no more. Then
  // the next call needs a new channel with a new PeerSecurity. Cheap enough for each call.
  virtual bool IsOutdated(absl::Time now) = 0;
};

// Thread-safe, but for Refresh. What it returns may outlive it.
class TransportSecurity {
 public:
  // Errors as Credentials::Load.
  static absl::StatusOr<std::unique_ptr<TransportSecurity>> Open(const std::string& directory,
                                                                 absl::Time now);
  // Likewise, but `amend` may change the files each time that they were read.
  using Amend = std::function<void(CredentialFiles&)>;
  static absl::StatusOr<std::unique_ptr<TransportSecurity>> OpenAmended(
      const std::string& directory, absl::Time now, Amend amend);
  // As Open, and FAILED_PRECONDITION for the certificate of a client.
  static absl::StatusOr<std::unique_ptr<TransportSecurity>> OpenForNode(
      const std::string& directory, absl::Time now);

  std::shared_ptr<const Credentials> credentials() const { return current_->Get(); }

  // As Credentials::CheckClient, with the reason ACCESS_DENIED, and cheap enough for each call:
  // connections outlive certificates.
  absl::StatusOr<Verified> VerifyClient(absl::string_view pem, absl::string_view between_pem,
                                        absl::Time now) const ABSL_LOCKS_EXCLUDED(known_mutex_);
  absl::StatusOr<Identity> IdentifyClient(absl::string_view pem, absl::string_view between_pem,
                                          absl::Time now) const ABSL_LOCKS_EXCLUDED(known_mutex_);

  // Reads the directory again and takes up what is new: returns whether anything was. Errors as
  // Credentials::CheckNext; then all stays as it was. gRPC shows a new certificate up to a second
  // later.
  absl::StatusOr<bool> Refresh(absl::Time now) ABSL_LOCKS_EXCLUDED(refusal_mutex_);
  // What is wrong with the directory, and what follows from that; "" if nothing is. A refusal
  // counts once Refresh has failed twice in a row: before that, somebody may be copying the files.
  std::string DirectoryProblem() const ABSL_LOCKS_EXCLUDED(refusal_mutex_);

  // `on_refused` hears, on a thread of gRPC's, why a client was not let in; it must not block, and
  // may be empty.
  std::shared_ptr<grpc::ServerCredentials> ForServer(
      std::function<void(const absl::Status&)> on_refused) const;
  // `on_met` is called likewise whenever a handshake has got as far as the node's certificate.
  std::shared_ptr<grpc::ChannelCredentials> ForChannel(std::function<void()> on_met = {}) const;
  std::shared_ptr<PeerSecurity> ForPeer() const;

 private:
  // Shared with the checks that gRPC makes, which outlive this object.
  class Current {
   public:
    explicit Current(std::shared_ptr<const Credentials> credentials);
    std::string own_path() const { return own_.path(); }
    std::shared_ptr<const Credentials> Get() const ABSL_LOCKS_EXCLUDED(mutex_) {
      absl::ReaderMutexLock lock(&mutex_);
      return credentials_;
    }
    void Set(std::shared_ptr<const Credentials> credentials) ABSL_LOCKS_EXCLUDED(mutex_);

   private:
    // gRPC reads the own certificate and its key from here, in one piece, when it has changed.
    MemoryPath own_;
    mutable absl::Mutex mutex_;
    std::shared_ptr<const Credentials> credentials_ ABSL_GUARDED_BY(mutex_);
  };
  class ClientVerifier;
  class NodeVerifier;
  class Peer;
  // What a client's certificate has turned out to be.
  struct Known {
    Verified client;
    std::shared_ptr<const Credentials> checked_by;
  };

  TransportSecurity(std::string directory, std::shared_ptr<const Credentials> credentials);
  absl::StatusOr<bool> TakeUpFiles(absl::Time now);

  const std::string directory_;
  const std::shared_ptr<Current> current_;
  Amend amend_;  // May be empty.
  mutable absl::Mutex refusal_mutex_;
  absl::Status refusal_ ABSL_GUARDED_BY(refusal_mutex_);  // Of the last Refresh.
  bool is_refusal_repeated_ ABSL_GUARDED_BY(refusal_mutex_) = false;
  mutable absl::Mutex known_mutex_;
  mutable absl::flat_hash_map<std::string, Known> known_ ABSL_GUARDED_BY(known_mutex_);  // By PEM.
};

// Returns whether what listens at `endpoint` speaks TLS, whoever it is. Waits for at most
// `timeout`.
bool SpeaksTls(const std::string& endpoint, absl::Duration timeout);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_TLS_TRANSPORT_SECURITY_H_
