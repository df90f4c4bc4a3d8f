// How `status` shows a node's Redis port.
#ifndef SLIPSTREAM_CLI_REPORT_REDIS_REPORT_H_
#define SLIPSTREAM_CLI_REPORT_REDIS_REPORT_H_

#include <string>

#include "cli/terminal/json.h"
#include "proto/slipstream/v1/admin.pb.h"

namespace slipstream::cli {

std::string DescribeRedis(const v1::RedisStatus& redis);
std::string DescribeRedisGroup(const v1::RedisStatus& redis);
std::string DescribeRedisNotice(const v1::RedisNotice& notice);
Json RedisJson(const v1::RedisStatus& redis);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REPORT_REDIS_REPORT_H_
