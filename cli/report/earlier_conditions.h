// A node of version 0.5.0 or earlier sends no conditions, so they are worked out from its figures.
#ifndef SLIPSTREAM_CLI_REPORT_EARLIER_CONDITIONS_H_
#define SLIPSTREAM_CLI_REPORT_EARLIER_CONDITIONS_H_

#include "cli/report/health.h"

namespace slipstream::cli {

// Adds what is wrong with the disk, the clock and the certificate of such a node.
void AddEarlierConditions(const NodeAnswers& answers, Health& health);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REPORT_EARLIER_CONDITIONS_H_
