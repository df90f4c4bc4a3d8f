#include "tests/model/members/search.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "tests/model/members/cluster.h"
#include "tests/model/members/flaw.h"
#include "tests/model/members/random_run.h"
#include "tests/model/members/script.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {
namespace {

bool IsWanted(const SearchOptions& options, const Cluster& cluster) {
  return cluster.violation.has_value() &&
         (!options.wanted.has_value() || cluster.violation == options.wanted);
}

// A trace takes longer than its run, so only a run that has failed is made again with one.
Finding Retrace(const Cluster& failed, std::string name, absl::FunctionRef<void(Cluster&)> run) {
  Finding finding{.violation = *failed.violation, .run = std::move(name)};
  Cluster cluster{.flaw = failed.flaw, .trace = &finding.trace};
  run(cluster);
  SLIP_CHECK(cluster.violation == failed.violation);
  return finding;
}

void Count(const Cluster& cluster, Coverage& coverage) {
  coverage.epoch_count += cluster.latest().number - 1;
  coverage.excused_run_count += cluster.has_lost_too_much;
  for (const Write& write : cluster.writes) {
    coverage.acknowledged_count += write.acknowledged_in.has_value();
    coverage.collected_count += write.is_collected;
  }
}

}  // namespace

Outcome Search(const SearchOptions& options) {
  for (const Script& script : Scripts()) {
    const auto run = [&script](Cluster& cluster) { RunByScript(cluster, script); };
    Cluster cluster{.flaw = options.flaw};
    run(cluster);
    if (IsWanted(options, cluster)) {
      return {.finding = Retrace(cluster, absl::StrCat("script ", script.name), run)};
    }
  }
  Outcome outcome;
  for (uint64_t index = 0; index < options.seed_count && !outcome.finding.has_value(); ++index) {
    const uint64_t seed = options.first_seed + index;
    const auto run = [seed](Cluster& cluster) { RunByChance(cluster, seed); };
    Cluster cluster{.flaw = options.flaw};
    run(cluster);
    Count(cluster, outcome.coverage);
    if (IsWanted(options, cluster)) {
      outcome.finding = Retrace(cluster, absl::StrCat("seed ", seed), run);
    }
  }
  return outcome;
}

}  // namespace slipstream::model::members
