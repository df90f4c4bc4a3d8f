#include "cli/transfer/properties_parser.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"
#include "cli/terminal/text.h"
#include "cli/transfer/text/text_decoder.h"

namespace slipstream::cli {
namespace {

constexpr absl::string_view kBlanks = " \t\f";
// Behind a backslash, any other character stands for itself.
constexpr absl::string_view kPropertiesEscaped = "tnrf";
constexpr absl::string_view kPropertiesUnescaped = "\t\n\r\f";

absl::string_view SkipBlanks(absl::string_view text) {
  return text.substr(std::min(text.size(), text.find_first_not_of(kBlanks)));
}

// Takes the escapes \uXXXX at the front of `text`. They are units of UTF-16: two may be one
// character.
absl::Status TakeUnits(absl::string_view& text, std::string& unescaped) {
  TextDecoder decoder(TextEncoding::kUtf16Be);
  for (; absl::StartsWith(text, "\\u"); text.remove_prefix(6)) {
    const absl::string_view digits = text.substr(2, 4);
    if (digits.size() < 4 || !absl::c_all_of(digits, absl::ascii_isxdigit)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "has a \\u without four hexadecimal digits, before ", Quote(text.substr(2))));
    }
    SLIP_RETURN_IF_ERROR(decoder.Decode(absl::HexStringToBytes(digits), unescaped));
  }
  return decoder.Finish();
}

// Takes `text` up to the first of `ends` that has no backslash before it.
absl::Status Unescape(absl::string_view& text, absl::string_view ends, std::string& unescaped) {
  unescaped.clear();
  while (!text.empty() && !absl::StrContains(ends, text.front())) {
    if (absl::StartsWith(text, "\\u")) {
      SLIP_RETURN_IF_ERROR(TakeUnits(text, unescaped));
      continue;
    }
    const bool is_escaped = text.size() > 1 && absl::ConsumePrefix(&text, "\\");
    const size_t escape =
        is_escaped ? kPropertiesEscaped.find(text.front()) : absl::string_view::npos;
    unescaped.push_back(escape == absl::string_view::npos ? text.front()
                                                          : kPropertiesUnescaped[escape]);
    text.remove_prefix(1);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<PairParser::Outcome> PropertiesParser::Take(const TextLine& line, Pair& pair) {
  absl::string_view text = absl::StripSuffix(line.text, "\r");
  // Files that were joined have a byte order mark where each of them begins.
  if (joined_.empty()) absl::ConsumePrefix(&text, "\xef\xbb\xbf");
  text = SkipBlanks(text);
  // Java would end the line at the CR, also that of a comment.
  if (text.find_first_of(absl::string_view("\r\0", 2)) != absl::string_view::npos) {
    joined_.clear();
    return absl::InvalidArgumentError(absl::StrCat("has a CR or a NUL within it: ", Quote(text)));
  }
  if (joined_.empty() && (absl::StartsWith(text, "#") || absl::StartsWith(text, "!"))) {
    return Outcome::kNothing;
  }
  const size_t backslash_count = text.size() - (text.find_last_not_of('\\') + 1);
  const bool goes_on = backslash_count % 2 != 0;
  absl::StrAppend(&joined_, text.substr(0, text.size() - (goes_on ? 1 : 0)));
  if (!goes_on) return Finish(pair);
  if (joined_.size() <= kLineBytesMax) return Outcome::kUnfinished;
  // What follows would be taken for keys.
  return absl::FailedPreconditionError(absl::StrCat(
      "line ", FormatCount(line.number), " continues a value beyond ", FormatBytes(kLineBytesMax)));
}

absl::StatusOr<PairParser::Outcome> PropertiesParser::Finish(Pair& pair) {
  std::string whole = std::exchange(joined_, {});
  if (whole.empty()) return Outcome::kNothing;
  if (text_ == Text::kUtf8OrLatin1 && !IsUtf8(whole)) {
    const std::string bytes = std::exchange(whole, {});
    SLIP_RETURN_IF_ERROR(TextDecoder(TextEncoding::kWindows1252).Decode(bytes, whole));
    ++latin1_count_;
  }
  absl::string_view text = whole;
  SLIP_RETURN_IF_ERROR(Unescape(text, "=: \t\f", key_));
  text = SkipBlanks(text);
  if (absl::ConsumePrefix(&text, "=") || absl::ConsumePrefix(&text, ":")) text = SkipBlanks(text);
  SLIP_RETURN_IF_ERROR(Unescape(text, "", value_));
  pair = {.key = key_, .value = value_};
  return Outcome::kPair;
}

std::string PropertiesParser::Remark() const {
  if (latin1_count_ == 0) return "";
  return absl::StrCat(FormatCount(latin1_count_, "line is", "lines are"),
                      " not UTF-8, and read as ISO 8859-1; iconv turns other encodings into UTF-8");
}

}  // namespace slipstream::cli
