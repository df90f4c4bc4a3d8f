// Whether a node should be sent clients, and why not: what /readyz answers.
//
// A full or slow disk is a reason only while the other voters can do without the node. All members
// hold the same data, so all would be taken from their clients at once, and from the deletes that
// free them. Certificate files that the node refuses are no reason: it works with those before, and
// all members tend to get the same files.
#ifndef SLIPSTREAM_NODE_ADMIN_READINESS_H_
#define SLIPSTREAM_NODE_ADMIN_READINESS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "node/admin/watched_node.h"
#include "node/http/http_message.h"

namespace slipstream::node {

struct ReadinessCheck {
  absl::string_view name;  // Lives for ever.
  bool passed = true;
  std::string words;  // How it is.
};

// What can be said of a node that has not read its log yet, of one that serves, and of one that was
// told to leave.
std::vector<ReadinessCheck> CheckStartingNode();
std::vector<ReadinessCheck> CheckServingNode(const WatchedNode& node);
std::vector<ReadinessCheck> CheckLeavingNode();

bool IsReady(const std::vector<ReadinessCheck>& checks);

// 200 if all have passed, else 503. The body has the failed checks, or all of them if the request's
// query is "verbose".
HttpResponse AnswerReadiness(const std::vector<ReadinessCheck>& checks, const HttpRequest& request);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_ADMIN_READINESS_H_
