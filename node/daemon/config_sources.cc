#include "node/daemon/config_sources.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <cstring>
#include <map>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"

// All of toml++ is compiled here, and reports errors by value.
#define TOML_EXCEPTIONS 0
#define TOML_ENABLE_FORMATTERS 0
#include "toml++/toml.h"

namespace slipstream::node {
namespace {

constexpr absl::string_view kVariablePrefix = "SLIPSTREAM_";
constexpr size_t kFileBytesMax = 1 << 20;
// The limit on brackets within each other, and on the parts of a dotted key. No option needs more
// than one of either.
constexpr size_t kNestingMax = 16;

// Whether `variable`, which no option has, is one of those by which Kubernetes tells each container
// of the Services around it: SLIPSTREAM_SERVICE_HOST, SLIPSTREAM_PORT=tcp://10.0.0.1:7400, and
// more.
bool TellsOfService(absl::string_view variable, absl::string_view value) {
  return absl::StrContains(variable, "_SERVICE_HOST") ||
         absl::StrContains(variable, "_SERVICE_PORT") || absl::StrContains(variable, "_PORT_") ||
         (absl::EndsWith(variable, "_PORT") && absl::StrContains(value, "://"));
}

// Whether `text` is in UTF-16, with or without a byte order mark: what TOML knows has no zeros.
bool IsUtf16(absl::string_view text) {
  return absl::StartsWith(text, "\xff\xfe") || absl::StartsWith(text, "\xfe\xff") ||
         text.substr(0, 2).find('\0') != absl::string_view::npos;
}

absl::string_view LineOf(absl::string_view text, size_t line) {
  const std::vector<absl::string_view> lines = absl::StrSplit(text, '\n');
  return line >= 1 && line <= lines.size() ? lines[line - 1] : absl::string_view();
}

// Returns the size of the string of TOML with which `text` begins, its quotes included.
size_t QuotedSize(absl::string_view text) {
  const char quote = text[0];
  const bool is_multiline = absl::StartsWith(text, std::string(3, quote));
  const absl::string_view quotes = text.substr(0, is_multiline ? 3 : 1);
  size_t size = quotes.size();
  while (size < text.size() && !absl::StartsWith(text.substr(size), quotes)) {
    size += quote == '"' && text[size] == '\\' ? 2 : 1;
  }
  // A string of several lines may have quotes of its own just before its last three.
  const size_t end = is_multiline ? text.find_first_not_of(quote, size) : size + 1;
  return std::min(end, text.size());
}

// Returns the first line that nests deeper than kNestingMax, if any does. toml++ sets no limit to
// dotted keys, and walks its tables by recursion.
absl::optional<size_t> FindDeepLine(absl::string_view text) {
  size_t bracket_count = 0;
  size_t dot_count = 0;
  for (size_t index = 0; index < text.size(); ++index) {
    const char each = text[index];
    if (each == '"' || each == '\'') index += QuotedSize(text.substr(index)) - 1;
    if (each == '#') index = std::min(text.find('\n', index), text.size()) - 1;
    if (each == '[' || each == '{') ++bracket_count;
    if ((each == ']' || each == '}') && bracket_count > 0) --bracket_count;
    if (each == '.') ++dot_count;
    if (each == '=' || each == ',' || each == '\n') dot_count = 0;
    if (bracket_count > kNestingMax || dot_count >= kNestingMax)
      return 1 + std::count(text.begin(), text.begin() + index, '\n');
  }
  return absl::nullopt;
}

// Says why toml++ does not understand `line`. Without its content, which may be a secret.
std::string ExplainSyntax(absl::string_view line, absl::string_view why) {
  if (absl::StrContains(why, "utf-8")) return "is not in UTF-8; save the file as UTF-8";
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(line, absl::MaxSplits('=', 1));
  const absl::string_view key = absl::StripAsciiWhitespace(parts.first);
  if (absl::StrContains(why, "redefine")) return absl::StrCat(key, ": is in the file twice");
  const bool is_quoted = parts.second.find_first_of("\"'") != absl::string_view::npos;
  if (!absl::StripAsciiWhitespace(parts.second).empty() && !is_quoted) {
    return absl::StrCat(key, ": text needs straight quotes around it: ", key, " = \"...\"");
  }
  return absl::StrCat("not understood (", why,
                      "); write KEY = \"TEXT\", KEY = NUMBER or KEY = true");
}

// Returns what `node` holds as a flag takes it; nothing if no flag can.
absl::optional<std::string> ValueOf(const toml::node& node) {
  if (const auto* const text = node.as_string()) return text->get();
  if (const auto* const number = node.as_integer()) return absl::StrCat(number->get());
  if (const auto* const number = node.as_floating_point()) return absl::StrCat(number->get());
  if (const auto* const boolean = node.as_boolean()) return boolean->get() ? "on" : "off";
  const toml::array* const list = node.as_array();
  if (list == nullptr) return absl::nullopt;
  std::vector<std::string> values;
  for (const toml::node& element : *list) {
    absl::optional<std::string> value = element.is_array() ? absl::nullopt : ValueOf(element);
    if (!value.has_value()) return absl::nullopt;
    values.push_back(*std::move(value));
  }
  return absl::StrJoin(values, ",");
}

}  // namespace

std::string VariableOf(absl::string_view name) {
  return absl::StrCat(kVariablePrefix,
                      absl::AsciiStrToUpper(absl::StrReplaceAll(name, {{"-", "_"}})));
}

std::vector<Setting> SettingsOfEnvironment(const std::vector<std::string>& environment) {
  std::vector<Setting> settings;
  for (const std::string& entry : environment) {
    const std::pair<absl::string_view, absl::string_view> parts =
        absl::StrSplit(entry, absl::MaxSplits('=', 1));
    absl::string_view name = parts.first;
    if (!absl::ConsumePrefix(&name, kVariablePrefix) || parts.second.empty()) continue;
    if (TellsOfService(parts.first, parts.second)) continue;
    settings.push_back({.name = absl::AsciiStrToLower(absl::StrReplaceAll(name, {{"_", "-"}})),
                        .value = std::string(parts.second),
                        .origin = std::string(parts.first)});
  }
  return settings;
}

absl::StatusOr<std::vector<Setting>> ParseConfigFile(const std::string& text,
                                                     const std::string& path) {
  if (IsUtf16(text)) {
    return absl::InvalidArgumentError(absl::StrCat(path, ":1: is in UTF-16; save it as UTF-8"));
  }
  if (const absl::optional<size_t> line = FindDeepLine(text); line.has_value()) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, ":", *line, ": nests more than ", kNestingMax,
                     " levels deep; there are no sections, dotted keys or lists within lists"));
  }
  const toml::parse_result result = toml::parse(text);
  if (!result) {
    const size_t line = result.error().source().begin.line;
    return absl::InvalidArgumentError(
        absl::StrCat(path, ":", line, ": ",
                     ExplainSyntax(LineOf(text, line), std::string(result.error().description()))));
  }
  std::vector<Setting> settings;
  std::map<int, std::string> faults;  // By the line.
  for (const auto& [key, node] : result.table()) {
    Setting setting{.name = absl::StrReplaceAll(std::string(key.str()), {{"_", "-"}}),
                    .origin = path,
                    .line = static_cast<int>(key.source().begin.line)};
    if (absl::optional<std::string> value = ValueOf(node); value.has_value()) {
      setting.value = *std::move(value);
      setting.has_several_values = node.is_array() && node.as_array()->size() > 1;
    } else {
      faults[setting.line] = node.is_table()
                                 ? "sections are not supported; all keys are at the top level"
                                 : "must be text, a number, true, false or a list";
    }
    settings.push_back(std::move(setting));
  }
  std::sort(settings.begin(), settings.end(),
            [](const Setting& one, const Setting& other) { return one.line < other.line; });
  std::map<std::string, int> line_of;
  std::vector<std::string> messages;
  for (const Setting& setting : settings) {
    const auto [first, is_new] = line_of.emplace(setting.name, setting.line);
    if (!is_new) faults[setting.line] = absl::StrCat("is also in line ", first->second);
    const auto fault = faults.find(setting.line);
    if (fault == faults.end()) continue;
    messages.push_back(
        absl::StrCat(path, ":", setting.line, ": ", setting.name, ": ", fault->second));
  }
  if (!messages.empty()) return absl::InvalidArgumentError(absl::StrJoin(messages, "\n"));
  return settings;
}

absl::StatusOr<std::vector<Setting>> ReadConfigFile(const std::string& path) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "re"),
                                                             &std::fclose);
  std::string text;
  std::array<char, 4096> part;
  size_t count = 1;
  while (file != nullptr && count > 0 && text.size() <= kFileBytesMax) {
    count = std::fread(part.data(), 1, part.size(), file.get());
    text.append(part.data(), count);
  }
  if (file == nullptr || std::ferror(file.get()) != 0) {
    return absl::ErrnoToStatus(errno, absl::StrCat(path, ": cannot be read"));
  }
  if (text.size() > kFileBytesMax) {
    return absl::InvalidArgumentError(absl::StrCat(path, ": is longer than 1 MiB"));
  }
  return ParseConfigFile(text, path);
}

}  // namespace slipstream::node
