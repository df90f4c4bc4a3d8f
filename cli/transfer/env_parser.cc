#include "cli/transfer/env_parser.h"

#include <algorithm>
#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

// In double quotes: what may follow a backslash, and what the two stand for.
constexpr absl::string_view kEnvEscaped = "nrt\"\\$";
constexpr absl::string_view kEnvUnescaped = "\n\r\t\"\\$";

// A "#" begins a comment only behind a blank: colours and addresses have one within.
absl::string_view WithoutComment(absl::string_view text) {
  return absl::StripAsciiWhitespace(text.substr(0, std::min(text.find(" #"), text.find("\t#"))));
}

}  // namespace

absl::StatusOr<PairParser::Outcome> EnvParser::Take(const TextLine& line, Pair& pair) {
  absl::string_view text = absl::StripSuffix(line.text, "\r");
  if (quote_ != '\0') {
    value_.push_back('\n');
    return TakeQuoted(text, pair);
  }
  // Files that were joined have a byte order mark where each of them begins.
  text = absl::StripLeadingAsciiWhitespace(absl::StripPrefix(text, "\xef\xbb\xbf"));
  // An editor shows a new line behind the CR, which would pass for a part of a value or a comment.
  if (absl::StrContains(absl::StripTrailingAsciiWhitespace(text), '\r')) {
    return absl::InvalidArgumentError(absl::StrCat("has a CR within it: ", Quote(text)));
  }
  if (text.empty() || text.front() == '#') return Outcome::kNothing;
  const size_t equals = text.find('=');
  absl::string_view name = absl::StripAsciiWhitespace(text.substr(0, equals));
  if (absl::ConsumePrefix(&name, "export ") || absl::ConsumePrefix(&name, "export\t")) {
    name = absl::StripLeadingAsciiWhitespace(name);
  }
  if (equals == absl::string_view::npos ||
      name.find_first_of(" \t\"'") != absl::string_view::npos) {
    return absl::InvalidArgumentError(absl::StrCat("is not NAME=VALUE: ", Quote(text)));
  }
  text.remove_prefix(equals + 1);
  const absl::string_view value = absl::StripLeadingAsciiWhitespace(text);
  if (!absl::StartsWith(value, "\"") && !absl::StartsWith(value, "'")) {
    pair = {.key = name, .value = WithoutComment(text)};
    return Outcome::kPair;
  }
  quote_ = value.front();
  key_ = std::string(name);
  value_.clear();
  return TakeQuoted(value.substr(1), pair);
}

absl::StatusOr<PairParser::Outcome> EnvParser::TakeQuoted(absl::string_view text, Pair& pair) {
  while (!text.empty() && text.front() != quote_) {
    const size_t escape = quote_ == '"' && text.size() > 1 && text.front() == '\\'
                              ? kEnvEscaped.find(text[1])
                              : absl::string_view::npos;
    value_.push_back(escape == absl::string_view::npos ? text.front() : kEnvUnescaped[escape]);
    text.remove_prefix(escape == absl::string_view::npos ? 1 : 2);
  }
  if (text.empty() && value_.size() <= kLineBytesMax) return Outcome::kUnfinished;
  quote_ = '\0';
  if (text.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("opens a quote that is not closed within ", FormatBytes(kLineBytesMax)));
  }
  text = absl::StripAsciiWhitespace(text.substr(1));
  if (!text.empty() && text.front() != '#') {
    return absl::InvalidArgumentError(
        absl::StrCat("has text behind its closing quote: ", Quote(text)));
  }
  pair = {.key = key_, .value = value_};
  return Outcome::kPair;
}

}  // namespace slipstream::cli
