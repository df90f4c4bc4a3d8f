// MirrorLog: what the log says of the mirrors of an edge. The events by name: docs/log.md.
#ifndef SLIPSTREAM_NODE_DAEMON_MIRROR_LOG_H_
#define SLIPSTREAM_NODE_DAEMON_MIRROR_LOG_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/daemon/certificate_watch.h"
#include "node/daemon/state_report.h"
#include "node/edge/edge.h"
#include "node/mirror/mirror_state.h"

namespace slipstream::node {

// Not thread-safe.
class MirrorLog {
 public:
  // Trouble is told once it has lasted for so long; and again, if its cause changes, after kPeriod.
  static constexpr absl::Duration kPatience = absl::Seconds(2);
  static constexpr absl::Duration kPeriod = absl::Minutes(1);

  // Returns what is new since the last look. `now` is of a clock that never goes back.
  std::vector<StateEvent> Look(const std::vector<MirrorReport>& reports, absl::Duration now);
  // As CertificateWatch::Look, of the certificate for the hub.
  std::vector<StateEvent> LookAtCertificate(const Edge& edge, absl::Time now);

 private:
  struct Told {
    absl::optional<MirrorPhase> phase;  // kConnecting stands for any trouble.
    absl::StatusCode code = absl::StatusCode::kOk;
    absl::Duration troubled_since = absl::InfiniteDuration();
    absl::Duration trouble_at;
    uint64_t pruned_count = 0;
    uint64_t undone_count = 0;
    uint64_t expired_count = 0;
    uint64_t fetched_count = 0;
    std::map<absl::string_view, absl::Duration> counted_at;  // By the name of the event.
  };

  static absl::optional<StateEvent> LookAtPhase(const MirrorReport& report, absl::Duration now,
                                                Told& told);
  static void LookAtCounts(const MirrorReport& report, absl::Duration now, Told& told,
                           std::vector<StateEvent>& events);

  std::map<std::string, Told> told_;  // By prefix.
  CertificateWatch certificate_{CertificateWatch::Use::kForHub};
  absl::Status renewal_error_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DAEMON_MIRROR_LOG_H_
