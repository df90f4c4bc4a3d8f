#include "cli/terminal/completion.h"

#include <cstddef>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace slipstream::cli {
namespace {

// Where the words that are complete have led.
struct Place {
  const CLI::App* command = nullptr;
  std::vector<const CLI::Option*> options;  // Of the program, and of the command.
  const CLI::Option* awaits_value = nullptr;
  size_t argument_count = 0;
  bool is_behind_flags = false;  // "--" was there.
};

bool IsFlag(const Place& place, absl::string_view word) {
  return !place.is_behind_flags && absl::StartsWith(word, "-");
}

// Returns the flag of that name if it takes a value, else null.
const CLI::Option* FlagWithValue(const Place& place, const std::string& name) {
  for (const CLI::Option* option : place.options) {
    if (option->check_name(name) && option->get_items_expected_max() > 0) return option;
  }
  return nullptr;
}

const CLI::Option* NextArgument(const Place& place) {
  size_t index = 0;
  for (const CLI::Option* option : place.options) {
    if (option->get_positional() && index++ == place.argument_count) return option;
  }
  return nullptr;
}

// Returns the program or the command that the next word must name a part of; null if there is none.
const CLI::App* AwaitsName(const CLI::App& program, const Place& place) {
  if (place.command == nullptr) return &program;
  return place.command->get_subcommands({}).empty() ? nullptr : place.command;
}

Place Follow(const CLI::App& program, absl::Span<const std::string> words) {
  Place place{.options = program.get_options()};
  for (const std::string& word : words) {
    if (place.awaits_value != nullptr) {
      place.awaits_value = nullptr;
    } else if (IsFlag(place, word) && word != "-") {
      place.is_behind_flags = word == "--";
      place.awaits_value = FlagWithValue(place, word);
    } else if (const CLI::App* const parent = AwaitsName(program, place); parent == nullptr) {
      ++place.argument_count;
    } else {
      for (const CLI::App* command : parent->get_subcommands({})) {
        if (!command->check_name(word)) continue;
        place.command = command;
        for (const CLI::Option* option : command->get_options()) place.options.push_back(option);
      }
    }
  }
  return place;
}

// Returns `help` in one line, and without the remark in parentheses at its end.
std::string Gist(absl::string_view help) {
  const std::string line = absl::StrReplaceAll(help, {{"\n", " "}});
  return absl::EndsWith(line, ")") ? line.substr(0, line.rfind(" (")) : line;
}

std::string Values(const CLI::Option* option) {
  if (option == nullptr) return "";
  const std::string kind = option->get_positional() ? option->get_name() : option->get_type_name();
  if (kind == "FILE" || kind == "PATH" || absl::StartsWith(kind, "DIR")) return ":files\n";
  const std::string lines =
      absl::StrReplaceAll(Gist(option->get_description()), {{", ", "\n"}, {" or ", "\n"}});
  const bool is_list = absl::StrContains(lines, '\n') && !absl::StrContains(lines, ' ');
  return is_list ? absl::StrCat(lines, "\n") : "";
}

std::string Flags(const Place& place) {
  std::string lines;
  for (const CLI::Option* option : place.options) {
    for (const std::string& name : option->get_lnames()) {
      absl::StrAppend(&lines, "--", name, "\t", Gist(option->get_description()), "\n");
    }
  }
  return lines;
}

std::string Commands(const CLI::App& parent) {
  std::string lines;
  for (const CLI::App* command : parent.get_subcommands({})) {
    absl::StrAppend(&lines, command->get_name(), "\t", command->get_description(), "\n");
  }
  return lines;
}

}  // namespace

std::string Completions(const CLI::App& program, absl::Span<const std::string> words) {
  if (words.empty()) return Commands(program);
  const Place place = Follow(program, words.first(words.size() - 1));
  if (place.awaits_value != nullptr) return Values(place.awaits_value);
  if (const std::string& typed = words.back(); IsFlag(place, typed)) {
    const size_t equals = typed.find('=');
    if (equals == std::string::npos) return Flags(place);
    return Values(FlagWithValue(place, typed.substr(0, equals)));
  }
  const CLI::App* const parent = AwaitsName(program, place);
  return parent != nullptr ? Commands(*parent) : Values(NextArgument(place));
}

}  // namespace slipstream::cli
