// Tells whether the first row of a table is a heading, where it does not say "key" and "value".
#ifndef SLIPSTREAM_CLI_TRANSFER_HEADING_H_
#define SLIPSTREAM_CLI_TRANSFER_HEADING_H_

#include <string>
#include <utility>
#include <vector>

namespace slipstream::cli {

enum class HeadingGuess {
  kNone,
  kPossible,  // Such a row may well be data: it is stored, and the user is told.
  kSure,
};

// `rows` are key and value of the first rows.
HeadingGuess GuessHeading(const std::vector<std::pair<std::string, std::string>>& rows);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_HEADING_H_
