#include "cli/terminal/unheard_input.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "CLI/App.hpp"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"
#include "base/suggest.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

// Returns the flag that `word` names, with or without "=VALUE"; null if it names none.
const CLI::Option* FindFlag(const ParsedLine& line, const std::string& word) {
  if (!absl::StartsWith(word, "-")) return nullptr;
  const std::string name = word.substr(0, word.find('='));
  const CLI::Option* const own = line.command.get_option_no_throw(name);
  return own != nullptr ? own : line.program.get_option_no_throw(name);
}

bool TakesValue(const CLI::Option& flag) { return flag.get_items_expected_max() > 0; }

// Returns what to say if `option` keeps one value and was given different ones; else nothing.
std::string DescribeRepeat(const CLI::Option& option) {
  if (option.get_positional() || option.get_items_expected_max() > 1) return "";
  if (option.get_multi_option_policy() == CLI::MultiOptionPolicy::TakeAll) return "";
  const std::vector<std::string>& values = option.results();
  const auto lost = std::find_if(values.begin(), values.end(),
                                 [&](const std::string& value) { return value != values.back(); });
  if (lost == values.end()) return "";
  const bool is_list = absl::EndsWith(option.get_type_name(), ",...");
  return absl::StrCat(option.get_name(), " is given twice, as ", Quote(*lost), " and as ",
                      Quote(values.back()), is_list ? " (a list is one value with commas)" : "");
}

absl::Status CheckWords(const ParsedLine& line) {
  const std::vector<std::string>& words = line.words;
  for (size_t index = 0; index < words.size() && words[index] != "--"; ++index) {
    const std::string& word = words[index];
    // To CLI11 it is the end of a command.
    if (word == "++") return UsageError("if \"++\" is an argument, write -- before it");
    const CLI::Option* const flag = FindFlag(line, word);
    if (flag == nullptr || !TakesValue(*flag) || absl::StrContains(word, '=')) continue;
    // A short flag is more likely data: "-o" is a good prefix.
    if (++index < words.size() && absl::StartsWith(words[index], "--") &&
        FindFlag(line, words[index]) != nullptr) {
      return UsageError(
          absl::StrCat(word, ": ", Quote(words[index]),
                       " is the next flag, not a value; is a variable unset? If it is "
                       "the value, write ",
                       flag->get_name(), "=", Escape(words[index])));
    }
  }
  return absl::OkStatus();
}

// Returns what to do instead of setting the variable `name`; nothing if it seems to be meant for
// somebody else, or if what it would stand for is given anyway.
std::string AdviseOnVariable(const ParsedLine& line, absl::string_view name) {
  if (name == "SLIPSTREAM_ENDPOINT") name = "SLIPCTL_ENDPOINT";
  if (!absl::ConsumePrefix(&name, "SLIPCTL_")) return "";
  for (const CLI::Option* flag : line.program.get_options()) {
    const std::string variable = flag->get_envname();
    const std::string rest(absl::StripPrefix(variable, "SLIPCTL_"));
    if (variable.empty() || base::Suggest(name, {rest}).empty()) continue;
    return flag->count() > 0 ? "" : absl::StrCat("did you mean ", variable, "?");
  }
  // `watch --exec` sets it.
  if (name == "VERSION") return "";
  const CLI::Option* const flag = FindFlag(
      line, absl::StrCat("--", absl::AsciiStrToLower(absl::StrReplaceAll(name, {{"_", "-"}}))));
  return flag == nullptr || flag->count() > 0 ? "" : absl::StrCat("give ", flag->get_name());
}

}  // namespace

absl::Status CheckAllIsHeard(const ParsedLine& line) {
  SLIP_RETURN_IF_ERROR(CheckWords(line));
  for (const CLI::Option* option : line.command.get_options()) {
    if (const std::string repeat = DescribeRepeat(*option); !repeat.empty()) {
      return UsageError(absl::StrCat(repeat, "; give it once"));
    }
  }
  return absl::OkStatus();
}

std::vector<std::string> NoteUnheard(const ParsedLine& line,
                                     const std::vector<std::string>& environment) {
  std::vector<std::string> notes;
  for (const CLI::Option* option : line.program.get_options()) {
    if (const std::string repeat = DescribeRepeat(*option); !repeat.empty()) {
      notes.push_back(absl::StrCat(repeat, "; the last one counts"));
    }
  }
  for (const std::string& entry : environment) {
    const std::pair<absl::string_view, absl::string_view> variable =
        absl::StrSplit(entry, absl::MaxSplits('=', 1));
    if (variable.second.empty()) continue;
    if (const std::string advice = AdviseOnVariable(line, variable.first); !advice.empty()) {
      notes.push_back(
          absl::StrCat("the variable ", Escape(variable.first), " has no effect; ", advice));
    }
  }
  return notes;
}

}  // namespace slipstream::cli
