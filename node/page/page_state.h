// What the page is told every second, as JSON. Its only reader, web/src/state.ts, says what the
// fields mean. No key and no value belongs here.
#ifndef SLIPSTREAM_NODE_PAGE_PAGE_STATE_H_
#define SLIPSTREAM_NODE_PAGE_PAGE_STATE_H_

#include <string>

#include "node/page/shard_survey.h"
#include "node/rpc/serving.h"
#include "node/tls/identity.h"

namespace slipstream::node {

// The state of a node that has not read its log yet, of one that serves, and of one that was told
// to leave.
std::string StateOfStartingNode();
// `viewer` is null at a node without certificates.
std::string StateOfServingNode(const Serving& serving, const Survey& survey,
                               const Identity* viewer);
std::string StateOfLeavingNode();

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PAGE_PAGE_STATE_H_
