// Reload: takes up a changed configuration while the node serves: all that can be, or nothing. What
// needs a restart is named.
//
// LivePartsOf is the whole list of what can change so. The help of these options says it.
#ifndef SLIPSTREAM_NODE_DAEMON_RELOAD_H_
#define SLIPSTREAM_NODE_DAEMON_RELOAD_H_

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "node/daemon/daemon_flags.h"
#include "node/daemon/daemon_options.h"
#include "node/daemon/log.h"
#include "node/daemon/state_report.h"
#include "node/replica/cluster_view.h"
#include "node/server.h"

namespace slipstream::node {

// A part of the running node that can take up other options.
struct LivePart {
  std::vector<std::string> options;  // By their names: "log-level".
  // Called at each reload, also if they are as they were. Cannot fail: what may be wrong with an
  // option is found when it is read.
  std::function<void(const DaemonOptions& wanted)> take_up;
};

// Returns the parts of the daemon, which must outlive them.
std::vector<LivePart> LivePartsOf(Server& server, Log& log);

// Puts the peers of `in_force` back into `wanted` if that has none while the node's epoch has other
// members. Returns what to log.
std::vector<StateEvent> KeepPeersIfEmptied(const ParsedFlags& in_force, const ClusterView& cluster,
                                           ParsedFlags& wanted);

// Not thread-safe.
class Reload {
 public:
  // `in_force`: as ParsedFlags::settings, of the start.
  Reload(std::vector<LivePart> parts, std::vector<DescribedSetting> in_force)
      : parts_(std::move(parts)), in_force_(std::move(in_force)) {}

  // Lets the parts take up `wanted`, what was read just now. Returns what to log.
  std::vector<StateEvent> TakeUp(const absl::StatusOr<ParsedFlags>& wanted);

 private:
  bool IsLive(absl::string_view option) const;

  const std::vector<LivePart> parts_;
  std::vector<DescribedSetting> in_force_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DAEMON_RELOAD_H_
