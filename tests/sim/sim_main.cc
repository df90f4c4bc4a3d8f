// Runs simulations and prints a line for each.
//
//   sim_main --seed=N             one seed
//   sim_main --seed=N --seeds=M   M seeds from N on
//   sim_main --long ...           long runs in place of short ones
//   sim_main --churn ...          runs in which the members change, and deletes are forgotten
//   sim_main --past ...           runs of a cluster that grew from one node, and has accidents
//   sim_main --serial ...         runs of serial calls, with faults that aim at their leader
//   sim_main --edges ...          runs of a hub whose edges mirror prefixes
//   sim_main --machines ...       runs with wrong clocks, unreadable sectors and a Redis client
//   sim_main --groups ...         runs in which a Redis group has to change its active node
//   sim_main --plain ...          runs of clients that name no option, and of single accidents
//   sim_main --wide ...           runs of 7 to 10 nodes, which take turns at gossip
//
// Exits with 1 if one fails, after printing the promise that it broke and the end of its trace, and
// with 2 if an argument is wrong. With SLIPSTREAM_WHOLE_TRACE set, it prints all of that trace.
#include <cstdint>
#include <cstdio>
#include <ctime>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "tests/sim/simulation.h"

namespace slipstream::sim {
namespace {

struct Arguments {
  uint64_t seed = 1;
  uint64_t seed_count = 1;
  Kind kind = Kind::kShort;
};

bool ParseArguments(int count, char** values, Arguments& arguments) {
  for (int index = 1; index < count; ++index) {
    absl::string_view value = values[index];
    if (const auto kind =
            absl::StartsWith(value, "--") ? ParseKind(value.substr(2)) : absl::nullopt) {
      arguments.kind = *kind;
      continue;
    }
    uint64_t* const number = absl::ConsumePrefix(&value, "--seed=")    ? &arguments.seed
                             : absl::ConsumePrefix(&value, "--seeds=") ? &arguments.seed_count
                                                                       : nullptr;
    if (number == nullptr || !absl::SimpleAtoi(value, number)) {
      absl::FPrintF(stderr,
                    "%s: not --seed=NUMBER, --seeds=COUNT, --long, --churn, --past, --serial, "
                    "--edges, --machines, --groups, --plain or --wide\n",
                    values[index]);
      return false;
    }
  }
  return true;
}

void Print(const SimulationResult& result) {
  absl::PrintF(
      "seed=%d trace=%016x operations=%d nodes=%d faults=%d repairs=%d converged_after=%.1fs "
      "above_one=%d evicted=%d checkpoints=%d compacted=%d epochs=%d discarded=%d serial=%d "
      "terms=%d\n",
      result.seed, result.trace_hash, result.operation_count, result.node_count, result.fault_count,
      result.repair_count, result.converged_after_seconds, result.level_count, result.evicted_count,
      result.checkpoint_count, result.compacted_segment_count, result.epoch_count,
      result.discarded_count, result.serial_count, result.term_count);
  if (!result.failure.has_value()) return;
  absl::PrintF("%s\nseed %d broke %s: %s\n", result.trace_tail, result.seed,
               result.failure->invariant, result.failure->what);
}

int Main(int count, char** values) {
  Arguments arguments;
  if (!ParseArguments(count, values, arguments)) return 2;
  uint64_t failure_count = 0;
  uint64_t operation_count = 0;
  for (uint64_t index = 0; index < arguments.seed_count; ++index) {
    const SimulationResult result = RunSimulation(arguments.seed + index, arguments.kind);
    Print(result);
    std::fflush(stdout);
    operation_count += result.operation_count;
    if (result.failure.has_value()) ++failure_count;
  }
  const double cpu_seconds = static_cast<double>(std::clock()) / CLOCKS_PER_SEC;
  absl::PrintF("seeds=%d failures=%d operations=%d cpu=%.1fs operations_per_second=%.0f\n",
               arguments.seed_count, failure_count, operation_count, cpu_seconds,
               static_cast<double>(operation_count) / cpu_seconds);
  return failure_count == 0 ? 0 : 1;
}

}  // namespace
}  // namespace slipstream::sim

int main(int argc, char** argv) { return slipstream::sim::Main(argc, argv); }
