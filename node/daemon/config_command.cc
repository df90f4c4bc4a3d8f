#include "node/daemon/config_command.h"

#include <algorithm>
#include <cstddef>
#include <nlohmann/json.hpp>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"
#include "base/suggest.h"
#include "node/daemon/daemon_flags.h"
#include "node/daemon/given_settings.h"
#include "node/redis/format/users.h"

namespace slipstream::node {
namespace {

constexpr absl::string_view kHelp = R"(slipstreamd config print-default
    Prints a configuration file with all options and their defaults.
slipstreamd config check [--config=FILE] [FLAGS]
    Validates the flags, environment, file and Redis users as at startup. Prints one line per error,
    or else each effective setting with its source.
)";

constexpr absl::string_view kOpening =
    R"(# The options of slipstreamd with their defaults: as it is, this file changes nothing.
# To set an option, uncomment its line.
#
# Flags (--data-dir=DIR) override variables (SLIPSTREAM_DATA_DIR=DIR), which override this
# file. Sizes are written 64MiB, 1GB or 65536; durations 500ms, 10s, 5m, 24h or 1d.
# `slipstreamd config check --config=FILE` validates it and prints the effective settings.
)";

// Origins stand in a column, unless a value is longer than this.
constexpr size_t kColumnMax = 50;

// A string of JSON is one of TOML.
std::string TomlString(absl::string_view text) {
  return nlohmann::json(std::string(text))
      .dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::string WithoutLogin(const std::string& url) {
  const size_t end = url.rfind('@');
  return end == std::string::npos ? url : absl::StrCat("http://***", url.substr(end));
}

// Returns the line of a file that says what `described` does, without its end.
std::string TomlLine(const DescribedSetting& described) {
  const Setting& setting = described.setting;
  std::string value = setting.name == "hub-proxy" ? WithoutLogin(setting.value) : setting.value;
  if (described.form == ValueForm::kText) value = TomlString(value);
  if (described.form == ValueForm::kList) {
    const std::vector<absl::string_view> items = absl::StrSplit(value, ',', absl::SkipWhitespace());
    value = absl::StrCat("[",
                         absl::StrJoin(items, ", ",
                                       [](std::string* out, absl::string_view item) {
                                         out->append(TomlString(absl::StripAsciiWhitespace(item)));
                                       }),
                         "]");
  }
  return absl::StrCat(setting.name, " = ", value);
}

std::string PrintDefault() {
  std::string text(kOpening);
  for (const DescribedSetting& described : DefaultSettings()) {
    // The line of the key shows it.
    const std::string shown = absl::StrCat("\nDefault: ", described.setting.value);
    const absl::string_view help = absl::StripSuffix(described.help, shown);
    absl::StrAppend(&text, "\n# ", absl::StrReplaceAll(help, {{"\n", "\n# "}}), "\n#",
                    TomlLine(described), "\n");
  }
  return text;
}

std::string PrintInForce(const ParsedFlags& parsed) {
  std::string text;
  for (const std::string& warning : parsed.warnings) absl::StrAppend(&text, "# ", warning, "\n");
  size_t column = 0;
  for (const DescribedSetting& described : parsed.settings) {
    const size_t length = TomlLine(described).size();
    if (length <= kColumnMax) column = std::max(column, length);
  }
  for (const DescribedSetting& described : parsed.settings) {
    const Setting& setting = described.setting;
    std::string line = TomlLine(described);
    line.resize(std::max(column, line.size()), ' ');
    absl::StrAppend(&text, line, "  # ", setting.origin.empty() ? "default" : setting.origin,
                    setting.line == 0 ? "" : absl::StrCat(":", setting.line), "\n");
  }
  return text;
}

absl::Status CheckUsersFile(const DaemonOptions& options) {
  const auto& port = options.server.redis;
  if (!port.has_value() || port->users_path.empty()) return absl::OkStatus();
  const absl::Status read = redis::ReadUsers(port->users_path).status();
  if (read.ok()) return read;
  return absl::InvalidArgumentError(absl::StrCat("--redis-users: ", read.message()));
}

}  // namespace

absl::StatusOr<std::string> RunConfigCommand(const std::vector<std::string>& arguments,
                                             const std::vector<std::string>& environment) {
  const std::string word = arguments.empty() ? "" : arguments.front();
  if (word == "--help" || word == "-h") return std::string(kHelp);
  if (word == "print-default" && arguments.size() == 1) return PrintDefault();
  if (word == "check") {
    SLIP_ASSIGN_OR_RETURN(const ParsedFlags parsed,
                          ParseDaemonFlags({arguments.begin() + 1, arguments.end()}, environment));
    if (parsed.text.has_value()) return std::string(kHelp);
    SLIP_RETURN_IF_ERROR(CheckUsersFile(parsed.options));
    return PrintInForce(parsed);
  }
  const std::string meant = base::Suggest(word, {"print-default", "check"});
  return absl::InvalidArgumentError(
      meant.empty() || meant == word
          ? "config: write `slipstreamd config print-default` or `slipstreamd config check`"
          : absl::StrCat("config: there is no \"", word, "\"; did you mean ", meant, "?"));
}

}  // namespace slipstream::node
