#include "cli/transfer/env_parser.h"

#include <algorithm>
#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

constexpr absl::string_view kEnvQuotes = "\"'`";
// In double quotes: what may follow a backslash, and what the two stand for.
constexpr absl::string_view kEnvEscaped = "nrt\"\\$";
constexpr absl::string_view kEnvUnescaped = "\n\r\t\"\\$";

// A "#" begins a comment only behind a blank: colours and addresses have one within.
absl::string_view WithoutComment(absl::string_view text) {
  return absl::StripAsciiWhitespace(text.substr(0, std::min(text.find(" #"), text.find("\t#"))));
}

// What the programs that read .env files disagree about. Each text follows "line 7 ".
constexpr absl::string_view kHasBackticks =
    "has backticks, which are taken for quotes as in Node.js; a shell would run what is in them";
constexpr absl::string_view kHasExpansion =
    "has \"${\" or \"$(\", which is stored as it is; many programs would expand it";
constexpr absl::string_view kHasShellEscape =
    "has a backslash that is stored; a shell would take it for an escape";
constexpr absl::string_view kHasShellWords =
    "has a space, \";\" or quotes within a value, which are stored; a shell would not store them";
constexpr absl::string_view kHasCurlyQuotes = "has typographic quotes, which are stored";

bool BeginsExpansion(absl::string_view text) {
  return absl::StartsWith(text, "${") || absl::StartsWith(text, "$(");
}

// Returns what is doubtful about a value without quotes; empty if nothing.
absl::string_view DoubtAbout(absl::string_view value) {
  for (const absl::string_view quote : {"“", "”", "„", "‘", "’"}) {
    if (absl::StartsWith(value, quote)) return kHasCurlyQuotes;
  }
  if (absl::StrContains(value, "${") || absl::StrContains(value, "$(")) return kHasExpansion;
  if (absl::EndsWith(value, "\\") || absl::StrContains(value, "\\ ")) return kHasShellEscape;
  return "";
}

// Returns the other language that an assignment is written in; empty if none is seen.
absl::string_view OtherLanguageOf(absl::string_view name, absl::string_view uncut) {
  const absl::string_view value = WithoutComment(uncut);
  if (absl::StartsWith(name, ";") || absl::StartsWith(name, "//")) {
    return "a comment that does not begin with \"#\"";
  }
  if (absl::StartsWith(name, "$")) return "an assignment of PowerShell or PHP";
  if (!name.empty() && absl::StrContains("+:?", name.back())) {
    return "an assignment of make or of a shell, with \"+=\", \":=\" or \"?=\"";
  }
  if (absl::StartsWith(value, "\"\"\"") || absl::StartsWith(value, "'''")) return "triple quotes";
  if (absl::StartsWith(value, "$'") && absl::StrContains(uncut.substr(2), '\'')) {
    return "the quotes $'...' of bash";
  }
  const bool is_quoted = !value.empty() && absl::StrContains(kEnvQuotes, value.front());
  if (!is_quoted && absl::StrContains(value, "; export ")) return "several commands of a shell";
  return "";
}

}  // namespace

absl::StatusOr<PairParser::Outcome> EnvParser::Take(const TextLine& line, Pair& pair) {
  line_number_ = line.number;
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
  const bool is_exported =
      absl::ConsumePrefix(&name, "export ") || absl::ConsumePrefix(&name, "export\t");
  name = absl::StripLeadingAsciiWhitespace(name);
  if (equals == absl::string_view::npos ||
      name.find_first_of(" \t\"'`") != absl::string_view::npos) {
    return absl::InvalidArgumentError(absl::StrCat("is not NAME=VALUE: ", Quote(text)));
  }
  const absl::string_view bare = WithoutComment(text.substr(equals + 1));
  const absl::string_view value = absl::StripLeadingAsciiWhitespace(text.substr(equals + 1));
  if (const absl::string_view other = OtherLanguageOf(name, value); !other.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("has ", other, ", which import does not read: ", Quote(text)));
  }
  if (value.empty() || !absl::StrContains(kEnvQuotes, value.front())) {
    if (const absl::string_view doubt = DoubtAbout(bare); !doubt.empty()) Doubt(doubt);
    if (is_exported && bare.find_first_of(" \t;\"'") != absl::string_view::npos)
      Doubt(kHasShellWords);
    pair = {.key = name, .value = bare};
    return Outcome::kPair;
  }
  quote_ = value.front();
  if (quote_ == '`') Doubt(kHasBackticks);
  key_ = std::string(name);
  value_.clear();
  return TakeQuoted(value.substr(1), pair);
}

absl::StatusOr<PairParser::Outcome> EnvParser::TakeQuoted(absl::string_view text, Pair& pair) {
  while (!text.empty() && text.front() != quote_) {
    const size_t escape = quote_ == '"' && text.size() > 1 && text.front() == '\\'
                              ? kEnvEscaped.find(text[1])
                              : absl::string_view::npos;
    if (quote_ == '"' && BeginsExpansion(text)) Doubt(kHasExpansion);
    if (quote_ == '"' && (text == "\\" || absl::StartsWith(text, "\\`"))) Doubt(kHasShellEscape);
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
        absl::StrCat("has text after its closing quote: ", Quote(text)));
  }
  pair = {.key = key_, .value = value_};
  return Outcome::kPair;
}

void EnvParser::Doubt(absl::string_view how) { doubts_.try_emplace(how, line_number_); }

std::string EnvParser::Remark() const {
  return absl::StrJoin(doubts_, ". Also, ", [](std::string* text, const auto& doubt) {
    absl::StrAppend(text, "line ", FormatCount(doubt.second), " ", doubt.first);
  });
}

}  // namespace slipstream::cli
