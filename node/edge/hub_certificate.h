// HubCertificate: what an edge shows its hub. That is the certificate in --hub-tls-dir, or one that
// the hub has handed over for the same key, which is kept both there and in the data
// directory. The first may be read-only, and the second may be emptied or restored.
//
// A certificate that is missing or does not count holds up the mirrors, and never the node.
#ifndef SLIPSTREAM_NODE_EDGE_HUB_CERTIFICATE_H_
#define SLIPSTREAM_NODE_EDGE_HUB_CERTIFICATE_H_

#include <map>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "node/tls/transport_security.h"
#include "storage/io/file_system.h"

namespace slipstream::node {

inline constexpr absl::string_view kRenewedCertificateFile = "hub.crt";

// Thread-safe.
class HubCertificate {
 public:
  // `fs` must outlive this object.
  HubCertificate(std::string directory, storage::FileSystem* fs, const std::string& data_directory);

  // Reads the directory, until that has succeeded once. UNAVAILABLE, with the reason in words,
  // unless the certificate counts at `now`.
  absl::StatusOr<TransportSecurity*> Open(absl::Time now) ABSL_LOCKS_EXCLUDED(open_mutex_);
  // Null before that. Its owner has to call Refresh, which also takes up a renewal.
  TransportSecurity* security() const ABSL_LOCKS_EXCLUDED(open_mutex_);

  // Keeps `pem` durably. INVALID_ARGUMENT unless the authority has made it for this edge's key and
  // name, and it ends later. After an error of the file system it is in use all the same.
  absl::Status TakeRenewal(const std::string& pem, absl::Time now)
      ABSL_LOCKS_EXCLUDED(open_mutex_, mutex_);
  // Stores the renewal in each directory that lacks it, and returns the first error.
  absl::Status Save() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  void Amend(CredentialFiles& files) ABSL_LOCKS_EXCLUDED(mutex_);

  const std::string directory_;
  storage::FileSystem* const fs_;

  absl::Mutex mutex_;  // Held while the renewal is stored, which is rare.
  std::string renewed_pem_ ABSL_GUARDED_BY(mutex_);  // Empty if there is none that fits.
  std::map<std::string, std::string> stored_pems_ ABSL_GUARDED_BY(mutex_);  // By directories.
  // The directory's certificate at the last look.
  std::string compared_pem_ ABSL_GUARDED_BY(mutex_);

  mutable absl::Mutex open_mutex_;  // Held while the directory is read.
  std::unique_ptr<TransportSecurity> security_ ABSL_GUARDED_BY(open_mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_HUB_CERTIFICATE_H_
