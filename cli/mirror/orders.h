// `mirror resume` at a hub: it leaves orders for the stopped mirrors of edges.
#ifndef SLIPSTREAM_CLI_MIRROR_ORDERS_H_
#define SLIPSTREAM_CLI_MIRROR_ORDERS_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/question.h"
#include "cli/terminal/session.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

struct ResumeWish {
  std::string edge;    // Its name or label; empty: all edges.
  std::string prefix;  // Empty: all that are stopped.
  v1::MirrorSide side = v1::MIRROR_SIDE_UNSPECIFIED;
  Consent consent = Consent::kAsked;
};

// Asks first if that deletes keys or stops another machine, and for a side where values differ.
// Waits until the connected edges have caught up.
absl::StatusOr<ExitCode> ResumeEdges(const ResumeWish& wish, Session& session);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_MIRROR_ORDERS_H_
