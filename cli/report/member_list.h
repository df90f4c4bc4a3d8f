// The members that a node knows, as tables for people and JSON for scripts.
#ifndef SLIPSTREAM_CLI_REPORT_MEMBER_LIST_H_
#define SLIPSTREAM_CLI_REPORT_MEMBER_LIST_H_

#include <string>

#include "cli/terminal/json.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

// Of `slipctl members`: who is up and with which root, a legend and a line of totals; then the
// newcomers.
std::string MembersTable(const v1::MembersResponse& members);
// Of `slipctl member list`: role and phase of each, and the epoch; then the newcomers.
std::string RolesTable(const v1::MembersResponse& members);
// Of both.
Json MembersJson(const v1::MembersResponse& members);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REPORT_MEMBER_LIST_H_
