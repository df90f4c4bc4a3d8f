// Report: the figures of cluster_compare, round by round, and how they stand to their bars.
#ifndef SLIPSTREAM_TESTS_BENCH_CLUSTER_REPORT_H_
#define SLIPSTREAM_TESTS_BENCH_CLUSTER_REPORT_H_

#include <cstddef>
#include <map>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "tests/bench/bars.h"

namespace slipstream::bench {

// What was measured.
struct Subject {
  std::string workload;
  std::string system = "slipstream";
  // Of the client's puts; empty where the figures are not theirs.
  std::string api;
  std::string level;
  size_t in_flight = 0;  // Puts, not groups.
  friend bool operator==(const Subject&, const Subject&) = default;
};

// Thread-compatible.
class Report {
 public:
  // Each adds one round.
  void Add(const Subject& subject, const std::map<std::string, double>& figures);
  void Add(const Bar& bar, double value);

  // Prints the medians, then the bars, on standard output.
  void Print() const;
  // Writes the medians, one JSON object a line.
  void WriteJson(std::ostream& out) const;

 private:
  std::vector<std::pair<Subject, std::map<std::string, std::vector<double>>>> rows_;
  std::vector<std::pair<Bar, std::vector<double>>> bars_;
};

Bar AtLeast(double bar, const std::string& name);
Bar AtMost(double bar, const std::string& name);

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_CLUSTER_REPORT_H_
