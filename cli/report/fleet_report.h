// What a hub says of its edges, in words and as JSON.
#ifndef SLIPSTREAM_CLI_REPORT_FLEET_REPORT_H_
#define SLIPSTREAM_CLI_REPORT_FLEET_REPORT_H_

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "cli/report/health.h"
#include "cli/terminal/json.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

// Returns the name of the edge at `index`. Machines of one name get an id behind it: NAME/1a2b3c4d.
std::string LabelOfEdge(const v1::ListEdgesResponse& fleet, int index);
// Returns the first few of `labels`, and how many more there are.
std::string ListEdgeLabels(const std::vector<std::string>& labels);

std::string EdgesText(const v1::ListEdgesResponse& fleet, absl::Time now);
Json EdgesJson(const v1::ListEdgesResponse& fleet);

// Adds a few sentences, however many edges there are.
void ExamineFleet(const v1::ListEdgesResponse& fleet, Health& health);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REPORT_FLEET_REPORT_H_
