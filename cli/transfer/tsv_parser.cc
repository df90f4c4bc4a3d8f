#include "cli/transfer/tsv_parser.h"

#include <algorithm>
#include <cstddef>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

bool HasQuotes(absl::string_view text) {
  return absl::ConsumePrefix(&text, "\"") && absl::ConsumeSuffix(&text, "\"");
}

// Returns whether a spreadsheet would have put the value into its quotes: it does so with what
// holds a comma or a quote, which it doubles. Programs write "text" for other reasons.
bool HasQuotesOfSpreadsheet(absl::string_view value) {
  if (!HasQuotes(value)) return false;
  const absl::string_view text = value.substr(1, value.size() - 2);
  return absl::StrContains(text, ',') || absl::StrContains(text, "\"\"");
}

absl::Status CheckDoubt(const Pair& pair) {
  const auto tab_count = std::count(pair.value.begin(), pair.value.end(), '\t');
  if (tab_count > 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("has ", tab_count + 1,
                     " TABs, so that it is not clear where the key ends; "
                     "--format=tsv ends it at the first, --key-column and --value-column choose "
                     "two columns: ",
                     Quote(pair.key)));
  }
  const bool has_quoted_key = HasQuotes(pair.key);
  if (!has_quoted_key && !HasQuotesOfSpreadsheet(pair.value)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("has quotes around ", Quote(has_quoted_key ? pair.key : pair.value),
                   "; --format=csv reads them as a spreadsheet writes them, --format=tsv stores "
                   "them"));
}

}  // namespace

absl::Status TsvParser::StripLineEnd(const TextLine& line, absl::string_view& text) {
  const bool has_cr = absl::ConsumeSuffix(&text, "\r");
  // An empty line, and one whose end was cut, say nothing about the others.
  if (text.empty() || (!line.has_end && !has_cr)) return absl::OkStatus();
  const LineEnd line_end = has_cr ? LineEnd::kCrLf : LineEnd::kLf;
  if (line_end_ == LineEnd::kUnknown) line_end_ = line_end;
  if (line_end_ == line_end) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(has_cr ? "ends with CR LF, unlike the lines before it"
                          : "does not end with CR LF, unlike the lines before it",
                   "; --format=csv takes both for line ends, --encoding=bytes stores each CR"));
}

absl::StatusOr<PairParser::Outcome> TsvParser::Take(const TextLine& line, Pair& pair) {
  absl::string_view text = line.text;
  if (!options_.keeps_cr) SLIP_RETURN_IF_ERROR(StripLineEnd(line, text));
  if (text.empty()) return Outcome::kNothing;
  if (options_.mode == ImportMode::kDelete) {
    pair = {.key = text};
    return Outcome::kPair;
  }
  const size_t tab = text.find('\t');
  if (tab == absl::string_view::npos) {
    if (absl::StripAsciiWhitespace(text).empty()) return Outcome::kNothing;
    return absl::InvalidArgumentError(
        absl::StrCat("has no TAB between key and value: ", Quote(text)));
  }
  pair = {.key = text.substr(0, tab), .value = text.substr(tab + 1)};
  // A spreadsheet's empty row.
  if (pair.key.empty() && pair.value.empty()) return Outcome::kNothing;
  if (options_.refuses_doubt) SLIP_RETURN_IF_ERROR(CheckDoubt(pair));
  return Outcome::kPair;
}

}  // namespace slipstream::cli
