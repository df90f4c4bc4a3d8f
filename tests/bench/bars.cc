#include "tests/bench/bars.h"

#include <algorithm>
#include <cstddef>
#include <fstream>

#include "absl/strings/str_format.h"

namespace slipstream::bench {
namespace {

// Returns the field's value in each round; none at all if it is missing in one.
std::vector<double> ValuesOf(const RowField& row, const Results& results) {
  std::vector<double> values;
  const auto found = results.find({row.workload, row.engine});
  if (found == results.end()) return {};
  for (const ResultRow& round : found->second) {
    const absl::optional<double> value = round.*row.field;
    if (!value.has_value()) return {};
    values.push_back(*value);
  }
  return values;
}

// Returns the ratio of each round; none at all if one has none.
std::vector<double> RatiosOf(const Bar& bar, const Results& results) {
  std::vector<double> ratios = ValuesOf(bar.numerator, results);
  std::vector<double> subtrahends(ratios.size(), 0);
  std::vector<double> divisors(ratios.size(), bar.divisor);
  if (bar.subtrahend.has_value()) subtrahends = ValuesOf(*bar.subtrahend, results);
  if (bar.denominator.has_value()) divisors = ValuesOf(*bar.denominator, results);
  if (ratios.empty() || subtrahends.size() != ratios.size() || divisors.size() != ratios.size()) {
    return {};
  }
  for (size_t round = 0; round < ratios.size(); ++round) {
    if (divisors[round] == 0) return {};
    ratios[round] = (ratios[round] - subtrahends[round]) / divisors[round];
  }
  if (bar.relative_to_engine.empty()) return ratios;
  Bar other{.numerator = bar.numerator, .denominator = bar.denominator};
  other.numerator.engine = other.denominator.value().engine = bar.relative_to_engine;
  const std::vector<double> others = RatiosOf(other, results);
  if (others.size() != ratios.size()) return {};
  for (size_t round = 0; round < ratios.size(); ++round) ratios[round] /= others[round];
  return ratios;
}

// A number as wide as its column; a dash for none.
std::string Cell(const absl::optional<double>& value, double unit, int decimals) {
  return value.has_value() ? absl::StrFormat("%.*f", decimals, *value / unit) : "-";
}

const char* WordsFor(Bar::Direction direction) {
  return direction == Bar::Direction::kAtLeast ? "at least" : "at most";
}

}  // namespace

absl::optional<Judgement> Judge(const Bar& bar, const Results& results) {
  const std::vector<double> ratios = RatiosOf(bar, results);
  if (ratios.empty()) return absl::nullopt;
  return JudgeRatios(bar, ratios);
}

Judgement JudgeRatios(const Bar& bar, std::vector<double> ratios) {
  std::sort(ratios.begin(), ratios.end());
  const double median = MedianOf(ratios);
  return Judgement{
      .median = median,
      .least = ratios.front(),
      .greatest = ratios.back(),
      .met = bar.direction == Bar::Direction::kAtMost ? median <= bar.bar : median >= bar.bar};
}

void PrintTable(const Results& results) {
  absl::PrintF("%-22s %-11s %10s %9s %9s %9s %8s %8s %7s %8s\n", "workload", "engine", "ops/s",
               "p50 us", "p99 us", "p99.9 us", "RSS MiB", "disk MiB", "B/key", "seconds");
  constexpr double kMiB = 1 << 20;
  for (const auto& [name, rounds] : results) {
    const ResultRow row = MedianOf(rounds);
    absl::PrintF("%-22s %-11s %10s %9s %9s %9s %8s %8s %7s %8s\n", row.workload, row.engine,
                 Cell(row.ops_per_s, 1, 0), Cell(row.p50_us, 1, 1), Cell(row.p99_us, 1, 1),
                 Cell(row.p999_us, 1, 1), Cell(row.rss_bytes, kMiB, 0),
                 Cell(row.disk_bytes, kMiB, 0), Cell(row.bytes_per_key, 1, 1),
                 Cell(row.seconds, 1, 2));
  }
}

void PrintBars(absl::Span<const Bar> bars, const Results& results) {
  for (const Bar& bar : bars) {
    const absl::optional<Judgement> judgement = Judge(bar, results);
    if (judgement.has_value()) PrintBar(bar, *judgement);
  }
}

void PrintBar(const Bar& bar, const Judgement& judgement) {
  const std::string spread =
      absl::StrFormat("%.2f (%.2f to %.2f)", judgement.median, judgement.least, judgement.greatest);
  absl::PrintF("%-58s %-26s %s %g: %s\n", bar.name, spread, WordsFor(bar.direction), bar.bar,
               judgement.met ? "met" : "MISSED");
}

bool WriteJson(const Results& results, const std::string& path) {
  std::ofstream file(path);
  for (const auto& [name, rounds] : results) file << ToJson(MedianOf(rounds)) << '\n';
  file.close();
  return file.good();
}

}  // namespace slipstream::bench
