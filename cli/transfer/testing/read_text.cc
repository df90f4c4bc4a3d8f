#include "cli/transfer/testing/read_text.h"

#include <memory>
#include <sstream>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/text/byte_input.h"
#include "cli/transfer/text/text_decoder.h"
#include "cli/transfer/text/text_lines.h"

namespace slipstream::cli::testing {

absl::StatusOr<Pairs> ParseText(PairParser& parser, absl::string_view text) {
  std::istringstream stream{std::string(text)};
  ByteInput input(stream);
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<TextLines> lines,
                        TextLines::Open(input, TextEncoding::kBytes));
  Pairs pairs;
  TextLine line;
  while (true) {
    SLIP_ASSIGN_OR_RETURN(const bool more, lines->Next(line));
    if (!more) return pairs;
    Pair pair;
    SLIP_ASSIGN_OR_RETURN(const PairParser::Outcome outcome, parser.Take(line, pair));
    if (outcome == PairParser::Outcome::kPair) pairs.emplace_back(pair.key, pair.value);
  }
}

absl::StatusOr<Pairs> ReadText(absl::string_view text, const ReadOptions& options) {
  std::istringstream stream{std::string(text)};
  ByteInput input(stream);
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<PairReader> reader, PairReader::Open(input, options));
  Pairs pairs;
  Pair pair;
  while (true) {
    SLIP_ASSIGN_OR_RETURN(const bool more, reader->Next(pair));
    if (!more) return pairs;
    pairs.emplace_back(pair.key, pair.value);
  }
}

}  // namespace slipstream::cli::testing
