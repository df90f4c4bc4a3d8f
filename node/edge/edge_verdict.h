// How an edge is, by its last check-in and by what the hub has itself. The rules are in
// docs/internals/mirrors.md.
#ifndef SLIPSTREAM_NODE_EDGE_EDGE_VERDICT_H_
#define SLIPSTREAM_NODE_EDGE_EDGE_VERDICT_H_

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "node/edge/prefix_roots.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

// Whether the root is needed, or only since when the prefix is quiet.
enum class RootNeed { kNone, kOfDownload, kOfUpload };
using FindRoot = absl::FunctionRef<PrefixRoot(const std::string& prefix, RootNeed need)>;

// Sets `state` and `agrees` of `edge`, and `agreed_at_ms` of its mirrors. Thread-safe.
void JudgeEdge(FindRoot find_root, absl::Time now, v1::EdgeStatus& edge);

// Returns for how long an edge that has sent `report` may be silent. Thread-safe.
absl::Duration SilenceMaxOf(const v1::EdgeReport& report);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_EDGE_VERDICT_H_
