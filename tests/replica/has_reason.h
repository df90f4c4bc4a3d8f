// HasReason: matches a Status or a StatusOr by the reason that it carries.
#ifndef SLIPSTREAM_TESTS_REPLICA_HAS_REASON_H_
#define SLIPSTREAM_TESTS_REPLICA_HAS_REASON_H_

#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"

namespace slipstream::node {

MATCHER_P(HasReason, reason, "") { return base::ReasonOf(base::testing::GetStatus(arg)) == reason; }

}  // namespace slipstream::node

#endif  // SLIPSTREAM_TESTS_REPLICA_HAS_REASON_H_
