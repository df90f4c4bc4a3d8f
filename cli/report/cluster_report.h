// What a node says of itself and its cluster, as tables for people and JSON for scripts.
#ifndef SLIPSTREAM_CLI_REPORT_CLUSTER_REPORT_H_
#define SLIPSTREAM_CLI_REPORT_CLUSTER_REPORT_H_

#include <string>

#include "cli/report/health.h"
#include "cli/report/verdict.h"
#include "cli/terminal/json.h"
#include "cli/terminal/session.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

enum class Detail {
  kShort,  // What fits 80 columns.
  kAll,
};

// The verdict, and a line for each member; with all details, whole roots.
std::string RootText(const v1::RootResponse& roots, const Verdict& verdict, Detail detail,
                     Colors colors);
Json RootJson(const v1::RootResponse& roots, const Verdict& verdict);

// What is to be known first: the summary, what is to be done, and the remarks.
std::string HealthText(const Health& health, Colors colors);

// Two columns: what, and how much.
std::string StatusTable(const v1::StatusResponse& status, Detail detail);
// All fields, under the names that they have in admin.proto; ids and clocks in hexadecimal.
Json StatusJson(const v1::StatusResponse& status);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REPORT_CLUSTER_REPORT_H_
