// How far a folder's version has come at its hosts, for people and for programs.
#ifndef SLIPSTREAM_CLI_REPORT_ROLLOUT_REPORT_H_
#define SLIPSTREAM_CLI_REPORT_ROLLOUT_REPORT_H_

#include <set>
#include <string>

#include "cli/report/health.h"
#include "cli/terminal/json.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

// Returns the first few names of the hosts that are in one of `states`; empty if none is.
std::string NameHosts(const v1::Rollout& rollout, const std::set<v1::HostState>& states);

// Returns the hosts by version, and below that their errors and warnings.
std::string HostsText(const v1::Rollout& rollout);
Json HostsJson(const v1::Rollout& rollout);

// Adds the hosts that refuse a version, lag or are silent.
void ExamineRollouts(const v1::ListRolloutsResponse& listed, Health& health);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REPORT_ROLLOUT_REPORT_H_
