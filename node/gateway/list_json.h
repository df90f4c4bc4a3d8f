// A page of a list as JSON, in which keys and values of any bytes stay data. Shape: docs/http.md.
#ifndef SLIPSTREAM_NODE_GATEWAY_LIST_JSON_H_
#define SLIPSTREAM_NODE_GATEWAY_LIST_JSON_H_

#include <string>

#include "slipstream/v1/kv.pb.h"

namespace slipstream::node {

// Returns one line. Values are in it only with LIST_DETAIL_VALUES.
std::string ListJsonOf(const v1::ListResponse& page, v1::ListDetail detail);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_GATEWAY_LIST_JSON_H_
