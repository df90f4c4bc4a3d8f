// What `status` shows of the short answer that a client gets which is limited to prefixes.
#ifndef SLIPSTREAM_CLI_REPORT_SHORT_STATUS_H_
#define SLIPSTREAM_CLI_REPORT_SHORT_STATUS_H_

#include <string>

#include "cli/terminal/json.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

std::string ShortStatusTable(const v1::StatusResponse& status);
Json ShortStatusJson(const v1::StatusResponse& status);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REPORT_SHORT_STATUS_H_
