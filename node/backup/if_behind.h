// What node and client both know of the refusal of a backup: docs/backups.md.
#ifndef SLIPSTREAM_NODE_BACKUP_IF_BEHIND_H_
#define SLIPSTREAM_NODE_BACKUP_IF_BEHIND_H_

#include "absl/strings/string_view.h"

namespace slipstream::node {

inline constexpr absl::string_view kReasonNodeBehind = "NODE_BEHIND";

// What to do about a backup of a node that may lack keys, or hold deleted ones.
enum class IfBehind { kRefuse, kAllow };

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_BACKUP_IF_BEHIND_H_
