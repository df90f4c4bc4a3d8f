// What `slipctl mirror` does at a hub: it keeps the anchors, and lists the edges.
#ifndef SLIPSTREAM_CLI_MIRROR_HUB_ACTIONS_H_
#define SLIPSTREAM_CLI_MIRROR_HUB_ACTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"
#include "node/mirror/state/prefixes.h"

namespace slipstream::cli {

// What `mirror add` asks of its uploads. What it does not ask stays as it is.
struct UploadTerms {
  bool keeps = false;
  absl::optional<uint64_t> bytes_max;  // 0: no limit.
};

// Keeps an anchor that is there, and switches one on again that was removed. Adds none if an upload
// overlaps another.
absl::StatusOr<ExitCode> AddAnchors(const std::vector<node::MirroredPrefix>& prefixes,
                                    const UploadTerms& terms, Session& session);
// Also forgets the edge `edge_name`, unless that is empty. The mirrored keys stay.
absl::StatusOr<ExitCode> RemoveAnchors(const std::vector<node::MirroredPrefix>& prefixes,
                                       const std::string& edge_name, Session& session);
absl::StatusOr<ExitCode> ListMirrors(Session& session);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_MIRROR_HUB_ACTIONS_H_
