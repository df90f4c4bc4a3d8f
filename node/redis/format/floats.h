// Numbers with a fraction, as Redis reads and writes them.
#ifndef SLIPSTREAM_NODE_REDIS_FORMAT_FLOATS_H_
#define SLIPSTREAM_NODE_REDIS_FORMAT_FLOATS_H_

#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/optional.h"

namespace slipstream::node::redis {

// The score of a member of a sorted set. It may be infinite, but never NaN.
absl::optional<double> ParseScore(absl::string_view text);
std::string FormatScore(double score);

// What INCRBYFLOAT counts with. The wider type makes 0.1 and 0.2 add up to 0.3.
absl::optional<long double> ParseAmount(absl::string_view text);
// `amount` is finite.
std::string FormatAmount(long double amount);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_FORMAT_FLOATS_H_
