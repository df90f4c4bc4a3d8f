// What the members have of one key: who wrote it, when, and how far that has spread.
#ifndef SLIPSTREAM_CLI_REPORT_EXPLANATION_H_
#define SLIPSTREAM_CLI_REPORT_EXPLANATION_H_

#include <string>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "cli/terminal/json.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

// A few sentences, and a line for each member.
std::string ExplanationText(absl::string_view key, const v1::ExplainResponse& response,
                            absl::Time now);
Json ExplanationJson(absl::string_view key, const v1::ExplainResponse& response, absl::Time now);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REPORT_EXPLANATION_H_
