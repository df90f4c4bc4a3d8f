// What a node tells its operator of its Redis port.
#ifndef SLIPSTREAM_NODE_REPORT_REDIS_REPORT_H_
#define SLIPSTREAM_NODE_REPORT_REDIS_REPORT_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "node/rpc/serving.h"
#include "proto/slipstream/v1/admin.pb.h"

namespace slipstream::node {

// Returns what is to be mended, in sentences; nothing on a node without the port.
std::vector<std::string> RedisProblems(const Serving& serving);

// The node has the port.
v1::RedisStatus ReportRedis(const Serving& serving);

// As Group::AskForHandover, if the node has a group.
absl::Status AskForRedisHandover(const Serving& serving, absl::string_view successor);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPORT_REDIS_REPORT_H_
