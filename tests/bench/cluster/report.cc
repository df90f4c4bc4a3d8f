#include "tests/bench/cluster/report.h"

#include <algorithm>

#include "absl/strings/str_format.h"
#include "nlohmann/json.hpp"
#include "tests/bench/result_row.h"

namespace slipstream::bench {

void Report::Add(const Subject& subject, const std::map<std::string, double>& figures) {
  auto row = std::find_if(rows_.begin(), rows_.end(),
                          [&](const auto& each) { return each.first == subject; });
  if (row == rows_.end()) row = rows_.insert(row, {subject, {}});
  for (const auto& [name, value] : figures) row->second[name].push_back(value);
}

void Report::Add(const Bar& bar, double value) {
  auto row = std::find_if(bars_.begin(), bars_.end(),
                          [&](const auto& each) { return each.first.name == bar.name; });
  if (row == bars_.end()) row = bars_.insert(row, {bar, {}});
  row->second.push_back(value);
}

void Report::Print() const {
  for (const auto& [subject, figures] : rows_) {
    absl::PrintF("%-16s %-10s", subject.workload, subject.system);
    if (!subject.api.empty()) absl::PrintF(" %s in_flight=%d", subject.api, subject.in_flight);
    for (const auto& [name, rounds] : figures) {
      const double median = MedianOf(rounds);
      absl::PrintF(" %s=%.*f", name, median < 100 ? 3 : 0, median);
    }
    absl::PrintF("\n");
  }
  for (const auto& [bar, rounds] : bars_) PrintBar(bar, JudgeRatios(bar, rounds));
}

void Report::WriteJson(std::ostream& out) const {
  for (const auto& [subject, figures] : rows_) {
    nlohmann::ordered_json json = {{"workload", subject.workload},
                                   {"system", subject.system},
                                   {"api", nullptr},
                                   {"level", nullptr},
                                   {"in_flight", nullptr},
                                   {"ops_per_s", nullptr},
                                   {"p50_us", nullptr},
                                   {"p99_us", nullptr}};
    if (!subject.api.empty()) {
      json["api"] = subject.api;
      json["level"] = subject.level;
      json["in_flight"] = subject.in_flight;
    }
    for (const auto& [name, rounds] : figures) json[name] = MedianOf(rounds);
    out << json.dump() << '\n';
  }
}

Bar AtLeast(double bar, const std::string& name) { return {.name = name, .bar = bar}; }

Bar AtMost(double bar, const std::string& name) {
  return {.name = name, .direction = Bar::Direction::kAtMost, .bar = bar};
}

}  // namespace slipstream::bench
