// Whether the members agree, judged from what each has told of itself at about one moment. This is
// the verdict of `slipctl root`.
#ifndef SLIPSTREAM_GOSSIP_MARKS_ROOT_VERDICT_H_
#define SLIPSTREAM_GOSSIP_MARKS_ROOT_VERDICT_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "gossip/contact.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/token.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

// What a node has answered.
struct RootAnswer {
  std::string endpoint = {};
  absl::Status error = {};  // If OK, the next two fields are set.
  NodeSummary summary = {};
  Heartbeat heartbeat = {};
  MemberRole role = MemberRole::kVoter;
};

struct RootVerdict {
  // For each peer: its error, or why it is no member beside the others, whatever its root is.
  std::vector<absl::Status> errors;
  bool is_converged = false;  // All members have answered with the same root.
  bool is_traffic = false;    // The roots differ, but writes in flight may explain that.
  Token held;                 // All that the members held when they answered.
  std::string vote_problem;   // As WhyNotAllCount; empty unless all have answered.
};

// None of `peers` is the node of `own`.
RootVerdict JudgeRoots(const RootAnswer& own, absl::Span<const RootAnswer> peers);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_ROOT_VERDICT_H_
