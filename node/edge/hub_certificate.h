// HubCertificate: what an edge shows its hub. That is the certificate in --hub-tls-dir, or one that
// the hub has handed over for the same key, which is kept both there and in the data
// directory. The first may be read-only, and the second may be emptied or restored.
//
// It keeps a new authority in the same way: node/tls/handed_over.h.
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
#include "node/tls/handed_over.h"
#include "node/tls/transport_security.h"
#include "storage/io/file_system.h"

namespace slipstream::node {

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

  // Keeps `offer` durably. INVALID_ARGUMENT unless its certificate is for this edge's key and name,
  // and all of it counts. After an error of the file system it is in use all the same.
  absl::Status Take(const HandedOver& offer, absl::Time now)
      ABSL_LOCKS_EXCLUDED(open_mutex_, mutex_);

  // Stores what is in use in each directory that lacks it, and returns the first error.
  absl::Status Save() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  void Amend(CredentialFiles& files) ABSL_LOCKS_EXCLUDED(mutex_);

  const std::string directory_;
  storage::FileSystem* const fs_;

  absl::Mutex mutex_;  // Held while the files are stored, which is rare.
  HandedOver in_use_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, HandedOver> stored_ ABSL_GUARDED_BY(mutex_);  // By directories.
  // The directory's files at the last look, and what became of them.
  CredentialFiles given_ ABSL_GUARDED_BY(mutex_);
  CredentialFiles amended_ ABSL_GUARDED_BY(mutex_);

  mutable absl::Mutex open_mutex_;  // Held while the directory is read.
  std::unique_ptr<TransportSecurity> security_ ABSL_GUARDED_BY(open_mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_HUB_CERTIFICATE_H_
