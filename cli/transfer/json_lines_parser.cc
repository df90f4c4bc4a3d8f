#include "cli/transfer/json_lines_parser.h"

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"
#include "cli/terminal/text.h"
#include "cli/transfer/json_cursor.h"

namespace slipstream::cli {

absl::StatusOr<PairParser::Outcome> JsonLinesParser::Take(const TextLine& line, Pair& pair) {
  // Files that were joined have a byte order mark where each of them begins.
  const absl::string_view text =
      absl::StripAsciiWhitespace(absl::StripPrefix(line.text, "\xef\xbb\xbf"));
  if (text.empty()) return Outcome::kNothing;
  if (!IsUtf8(text)) {
    return absl::InvalidArgumentError(
        absl::StrCat("is not UTF-8, as JSON must be: ", Quote(text),
                     "; --encoding=windows-1252 if an old program of western Europe saved it"));
  }
  JsonCursor cursor(text);
  if (text.front() != '{' || !cursor.ReadMembers(members_).ok() ||
      cursor.Peek().value_or(0) != JsonCursor::kEnd) {
    return absl::InvalidArgumentError(absl::StrCat("is not a whole JSON object: ", Quote(text)));
  }
  SLIP_RETURN_IF_ERROR(entry_.Read(members_, pair));
  return Outcome::kPair;
}

}  // namespace slipstream::cli
