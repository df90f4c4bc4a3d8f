// CertificateWatch: takes up new certificates while a node serves, and tells the daemon's log of
// them, of the own one's end, and of clients that were not let in. The events by name: docs/log.md.
#ifndef SLIPSTREAM_NODE_DAEMON_CERTIFICATE_WATCH_H_
#define SLIPSTREAM_NODE_DAEMON_CERTIFICATE_WATCH_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "node/daemon/state_report.h"
#include "node/tls/transport_security.h"

namespace slipstream::node {

// Not thread-safe, but for NoteRefused.
class CertificateWatch {
 public:
  // The end of the own certificate is told of from so long before it, once a day.
  static constexpr absl::Duration kExpiryNotice = absl::Hours(30 * 24);
  static constexpr absl::Duration kExpiryPeriod = absl::Hours(24);
  // The same refusal is told of once in this time.
  static constexpr absl::Duration kRefusalPeriod = absl::Minutes(1);
  static constexpr size_t kRefusalsMax = 100;

  // Whose certificate it watches: that of the node, or the one that an edge shows its hub.
  enum class Use { kNode, kForHub };
  explicit CertificateWatch(Use use = Use::kNode) : use_(use) {}

  // A client was not let in, because of `why`. Any thread.
  void NoteRefused(const absl::Status& why) ABSL_LOCKS_EXCLUDED(mutex_);

  // Looks for new files of `security`. Returns what is new since the last look.
  std::vector<StateEvent> Look(TransportSecurity& security, absl::Time now)
      ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Refusal {
    absl::Time told_at = absl::InfinitePast();
    uint64_t count = 0;  // Since then.
  };

  void LookAtFiles(TransportSecurity& security, absl::Time now, std::vector<StateEvent>& events);
  void LookAtOwn(const Credentials& credentials, absl::Time now, std::vector<StateEvent>& events);
  void LookAtRefusals(absl::Time now, std::vector<StateEvent>& events) ABSL_LOCKS_EXCLUDED(mutex_);

  const Use use_;
  std::string directory_problem_;  // At the last look,
  std::string own_problem_;        // and that of the own certificate.
  absl::Time expiry_told_at_ = absl::InfinitePast();
  absl::Mutex mutex_;
  std::map<std::string, Refusal> refusals_ ABSL_GUARDED_BY(mutex_);  // By why.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DAEMON_CERTIFICATE_WATCH_H_
