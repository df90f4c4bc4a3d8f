#include "cli/transfer/settings_dialect.h"

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "cli/transfer/env_parser.h"
#include "cli/transfer/pair_parser.h"
#include "cli/transfer/properties_parser.h"

namespace slipstream::cli {
namespace {

bool IsComment(const TextLine& line) {
  const absl::string_view text = absl::StripLeadingAsciiWhitespace(line.text);
  return absl::StartsWith(text, "#") || absl::StartsWith(text, "!");
}

bool IsExport(const TextLine& line) {
  return absl::StartsWith(absl::StripLeadingAsciiWhitespace(line.text), "export ");
}

// Returns whether `text` begins with one word and one of `signs`.
bool Assigns(absl::string_view text, absl::string_view signs) {
  const size_t sign = text.find_first_of(signs);
  if (sign == absl::string_view::npos) return false;
  const absl::string_view name = absl::StripAsciiWhitespace(text.substr(0, sign));
  return !name.empty() &&
         absl::StrReplaceAll(name, {{"\\ ", ""}}).find_first_of(" \t,;\"'") == std::string::npos;
}

bool IsAssignment(const TextLine& line) {
  return Assigns(absl::StripPrefix(absl::StripLeadingAsciiWhitespace(line.text), "export "), "=");
}

// A colon without a blank behind it is common within keys, as in "user:1".
bool AssignsByColon(const TextLine& line) {
  return Assigns(line.text, ":") && absl::StartsWith(line.text.substr(line.text.find(':')), ": ");
}

// How the lines read in one form.
struct SettingsReading {
  std::vector<std::pair<std::string, std::string>> pairs;
  std::vector<TextLine> lines;  // On which the pairs begin.
  bool is_whole = true;
};

SettingsReading ReadSettings(const std::vector<TextLine>& lines, PairParser&& parser) {
  SettingsReading reading;
  TextLine begin;
  bool is_unfinished = false;
  for (const TextLine& line : lines) {
    if (!is_unfinished) begin = line;
    Pair pair;
    const absl::StatusOr<PairParser::Outcome> outcome = parser.Take(line, pair);
    reading.is_whole = reading.is_whole && outcome.ok();
    is_unfinished = outcome.ok() && *outcome == PairParser::Outcome::kUnfinished;
    if (!outcome.ok() || *outcome != PairParser::Outcome::kPair) continue;
    reading.pairs.emplace_back(pair.key, pair.value);
    reading.lines.push_back(begin);
  }
  return reading;
}

bool HasNamesOfVariables(const SettingsReading& env) {
  return absl::c_any_of(env.lines, IsExport) ||
         (!env.pairs.empty() && absl::c_all_of(env.pairs, [](const auto& pair) {
           return absl::c_all_of(pair.first, [](char c) {
             return absl::ascii_isupper(c) || absl::ascii_isdigit(c) || c == '_';
           });
         }));
}

// For lines that make sense as .properties, and whose names are not those of variables.
absl::StatusOr<std::optional<ImportFormat>> EnvOrProperties(const SettingsReading& env,
                                                            const SettingsReading& properties) {
  const bool has_dots = absl::c_any_of(
      properties.pairs, [](const auto& pair) { return absl::StrContains(pair.first, '.'); });
  // To Java, quotes are data.
  const auto quoted = absl::c_find_if(
      properties.pairs, [](const auto& pair) { return pair.second.find_first_of("\"'`") == 0; });
  const bool has_quotes = quoted != properties.pairs.end();
  if (!has_quotes && (has_dots || !env.is_whole)) return ImportFormat::kProperties;
  const auto other = has_quotes ? quoted : absl::c_mismatch(properties.pairs, env.pairs).first;
  if (other == properties.pairs.end()) return ImportFormat::kEnv;
  return TwoReadings(properties.lines[other - properties.pairs.begin()],
                     {.format = ImportFormat::kEnv}, {.format = ImportFormat::kProperties});
}

}  // namespace

std::optional<ImportFormat> FormatOfName(absl::string_view path) {
  const std::string name = absl::AsciiStrToLower(path.substr(path.rfind('/') + 1));
  if (absl::EndsWith(name, ".properties")) return ImportFormat::kProperties;
  if (absl::EndsWith(name, ".env") || absl::StartsWith(name, ".env.")) return ImportFormat::kEnv;
  return std::nullopt;
}

absl::StatusOr<std::optional<ImportFormat>> DetectSettings(const std::vector<TextLine>& lines,
                                                           const DialectHints& hints,
                                                           const TableFit& table) {
  const auto first = absl::c_find_if_not(lines, IsComment);
  const bool assigns = first != lines.end() && IsAssignment(*first);
  const std::optional<ImportFormat> named = FormatOfName(hints.file_name);
  if (named.has_value() && (assigns || !table.is_whole || first == lines.end())) return named;
  if (named == ImportFormat::kProperties && AssignsByColon(*first)) return named;
  if (!assigns) return std::nullopt;
  const SettingsReading env = ReadSettings(lines, EnvParser());
  if (table.is_whole) {
    // HOSTS=a,b is no key with a value. But a key may end with "=", as base64 does.
    const bool is_doubtful = table.dialect.format == ImportFormat::kCsv && env.is_whole &&
                             HasNamesOfVariables(env) &&
                             env.pairs.front().second.find_first_of("=,;") != 0;
    if (!is_doubtful) return std::nullopt;
    return TwoReadings(*first, {.format = ImportFormat::kEnv}, table.dialect);
  }
  const SettingsReading properties =
      ReadSettings(lines, PropertiesParser(PropertiesParser::Text::kUtf8OrLatin1));
  // Any text is a file of .properties; one that is meant to be has a sign behind each key.
  if (!HasNamesOfVariables(env) && absl::c_all_of(properties.lines, [](const TextLine& line) {
        return Assigns(line.text, "=:");
      })) {
    return EnvOrProperties(env, properties);
  }
  if (env.is_whole || env.pairs.size() > table.pair_count) return ImportFormat::kEnv;
  return std::nullopt;
}

}  // namespace slipstream::cli
