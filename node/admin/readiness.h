// What /readyz answers: the node's conditions, sorted into the checks that the manual names.
#ifndef SLIPSTREAM_NODE_ADMIN_READINESS_H_
#define SLIPSTREAM_NODE_ADMIN_READINESS_H_

#include "gossip/condition.h"
#include "node/http/http_message.h"
#include "node/rpc/serving.h"

namespace slipstream::node {

// 200 if the node is ready, else 503. The body has the failed checks, or all of them if the
// request's query is "verbose".
HttpResponse AnswerReadiness(const Serving& serving, const HttpRequest& request);

// 503, for a node that does not serve yet, or no longer.
HttpResponse AnswerUnready(const gossip::Condition& condition);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_ADMIN_READINESS_H_
