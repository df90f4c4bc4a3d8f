// Whole texts read at once, for tests of the parsers and of what is built on them.
#ifndef SLIPSTREAM_CLI_TRANSFER_TESTING_READ_TEXT_H_
#define SLIPSTREAM_CLI_TRANSFER_TESTING_READ_TEXT_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/testing/status_matchers.h"
#include "cli/transfer/pair_parser.h"
#include "cli/transfer/pair_reader.h"
#include "gmock/gmock.h"

namespace slipstream::cli::testing {

using Pairs = std::vector<std::pair<std::string, std::string>>;

// Returns the pairs that `parser` finds in the lines of `text`, or its first error.
absl::StatusOr<Pairs> ParseText(PairParser& parser, absl::string_view text);

// Returns the pairs that a PairReader finds in `text`, or its first error.
absl::StatusOr<Pairs> ReadText(absl::string_view text, const ReadOptions& options = {});

// Matches the error for a wrong line or entry, if its text holds `message`.
inline auto Refuses(const char* message) {
  return base::testing::StatusIs(absl::StatusCode::kInvalidArgument, ::testing::HasSubstr(message));
}

}  // namespace slipstream::cli::testing

#endif  // SLIPSTREAM_CLI_TRANSFER_TESTING_READ_TEXT_H_
