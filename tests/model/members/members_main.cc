// Searches the model with every rule kept and then with each rule broken, or with the one flaw that
// is named, whose trace it prints. Exits with 1 if it finds a violation with every rule kept, or
// none for a broken rule.
#include <cstdint>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "tests/model/members/flaw.h"
#include "tests/model/members/search.h"

namespace slipstream::model::members {
namespace {

struct Options {
  std::string flaw;  // Empty for all.
  uint64_t first_seed = 1;
  uint64_t seed_count = 100'000;
};

std::optional<Options> ParseOptions(const std::vector<absl::string_view>& arguments) {
  Options options;
  for (absl::string_view argument : arguments) {
    if (absl::ConsumePrefix(&argument, "--flaw=")) {
      options.flaw = std::string(argument);
    } else if (absl::ConsumePrefix(&argument, "--first-seed=")) {
      if (!absl::SimpleAtoi(argument, &options.first_seed)) return std::nullopt;
    } else if (absl::ConsumePrefix(&argument, "--seeds=")) {
      if (!absl::SimpleAtoi(argument, &options.seed_count)) return std::nullopt;
    } else {
      return std::nullopt;
    }
  }
  return options;
}

// Returns whether the outcome is the expected one.
bool SearchAndPrint(const Options& options, absl::string_view name, SearchOptions search) {
  search.first_seed = options.first_seed;
  search.seed_count = options.seed_count;
  const auto [finding, coverage] = Search(search);
  const bool is_broken = search.flaw != Flaw::kNone;
  if (finding.has_value()) {
    if (!options.flaw.empty() || !is_broken) std::cout << finding->trace;
    std::cout << absl::StrFormat("%s: %s (%s)", name, InWords(finding->violation), finding->run);
  } else {
    std::cout << absl::StrFormat(
        "%s: nothing in %d runs, with %d epochs, %d QUORUM writes and %d collected writes; %d runs "
        "only had to come to rest",
        name, options.seed_count, coverage.epoch_count, coverage.acknowledged_count,
        coverage.collected_count, coverage.excused_run_count);
  }
  std::cout << std::endl;
  return finding.has_value() == is_broken;
}

int SearchAll(const Options& options) {
  int search_count = 0;
  int unexpected_count = 0;
  const auto search = [&](absl::string_view name, const SearchOptions& what) {
    if (!options.flaw.empty() && options.flaw != name) return;
    ++search_count;
    if (!SearchAndPrint(options, name, what)) ++unexpected_count;
  };
  search("none", {});
  for (const BrokenRule& rule : BrokenRules()) {
    search(rule.name, {.flaw = rule.flaw, .wanted = rule.violation});
  }
  if (search_count == 0) {
    std::cerr << "no flaw is named " << options.flaw << "; --seeds=0 lists them\n";
    return 2;
  }
  return unexpected_count == 0 ? 0 : 1;
}

}  // namespace
}  // namespace slipstream::model::members

int main(int argc, char** argv) {
  const auto options = slipstream::model::members::ParseOptions({argv + 1, argv + argc});
  if (options.has_value()) return slipstream::model::members::SearchAll(*options);
  std::cerr << "usage: members_main [--flaw=NAME] [--seeds=COUNT] [--first-seed=SEED]\n";
  return 2;
}
