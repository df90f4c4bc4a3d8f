// PairParser: what the lines of a file mean. One parser for each form; all are pure.
#ifndef SLIPSTREAM_CLI_TRANSFER_PAIR_PARSER_H_
#define SLIPSTREAM_CLI_TRANSFER_PAIR_PARSER_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/text/text_lines.h"

namespace slipstream::cli {

// Not thread-safe.
class PairParser {
 public:
  enum class Outcome {
    kPair,
    kNothing,     // The line is empty, or a heading.
    kUnfinished,  // The pair goes on in the next line.
  };

  virtual ~PairParser() = default;

  // Takes the next line. A pair's bytes are the line's or this parser's, and stay until the next
  // call. INVALID_ARGUMENT, as what could follow "line 7 ", if the line is wrong or could be meant
  // in two ways; the next line is a new beginning then. Any other error names the line, and means
  // that no later one can be understood.
  virtual absl::StatusOr<Outcome> Take(const TextLine& line, Pair& pair) = 0;

  // Is called in place of Take if the text ends while a pair is unfinished.
  virtual absl::StatusOr<Outcome> Finish(Pair& /*pair*/) {
    return absl::InvalidArgumentError("opens a quote that is not closed");
  }

  // Says what the user should know of the lines so far; empty if nothing.
  virtual std::string Remark() const { return ""; }
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_PAIR_PARSER_H_
