// Searches the scenarios of the model and prints what it finds. Exits with 1 if one that should
// hold does not, or if one that should fail was searched to its end and held.
#include <charconv>
#include <iostream>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "tests/model/scenario.h"
#include "tests/model/search.h"

namespace slipstream::model {
namespace {

struct Options {
  int depth = kAnyDepth;
  std::string scenario;  // Empty for all.
};

std::optional<Options> ParseOptions(const std::vector<std::string>& arguments) {
  Options options;
  for (const std::string& argument : arguments) {
    const std::string value = argument.substr(argument.find('=') + 1);
    if (argument.starts_with("--scenario=")) {
      options.scenario = value;
    } else if (argument.starts_with("--depth=")) {
      const auto [end, error] =
          std::from_chars(value.data(), value.data() + value.size(), options.depth);
      if (error != std::errc() || *end != '\0' || options.depth < 1) return std::nullopt;
    } else {
      return std::nullopt;
    }
  }
  return options;
}

int SearchAll(const Options& options) {
  struct Group {
    std::string title;
    std::vector<Scenario> scenarios;
    bool must_fail = false;
  };
  const Group groups[] = {
      {.title = "broken rule", .scenarios = BrokenRules(), .must_fail = true},
      {.title = "limit", .scenarios = Limits(), .must_fail = true},
      {.title = "small scenario", .scenarios = SmallScenarios()},
      {.title = "large scenario", .scenarios = LargeScenarios()},
  };
  int search_count = 0;
  int unexpected_count = 0;
  for (const Group& group : groups) {
    for (const Scenario& scenario : group.scenarios) {
      if (!options.scenario.empty() && scenario.name != options.scenario) continue;
      const Outcome outcome = Search(scenario, options.depth);
      std::cout << group.title << " " << scenario.name << ": " << InWords(outcome) << std::flush;
      ++search_count;
      if (group.must_fail ? outcome.is_complete : outcome.violation.has_value()) ++unexpected_count;
    }
  }
  if (search_count == 0) {
    std::cerr << "no scenario is named " << options.scenario << "; --depth=1 lists them\n";
    return 2;
  }
  std::cout << search_count << " searched, " << unexpected_count << " unexpected\n";
  return unexpected_count == 0 ? 0 : 1;
}

}  // namespace
}  // namespace slipstream::model

int main(int argc, char** argv) {
  const auto options = slipstream::model::ParseOptions({argv + 1, argv + argc});
  if (options.has_value()) return slipstream::model::SearchAll(*options);
  std::cerr << "usage: model_main [--depth=EVENTS] [--scenario=NAME]\n";
  return 2;
}
