#include "node/calls/call_metrics.h"

#include <cstddef>
#include <numeric>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

size_t IndexOf(absl::StatusCode code) { return static_cast<size_t>(code); }

uint64_t TimedCountOf(const CallMetrics::Totals& totals) {
  return std::accumulate(totals.durations.counts.begin(), totals.durations.counts.end(),
                         uint64_t{0});
}

TEST(CallMetricsTest, TellsMethodsAndCodesApart) {
  CallMetrics metrics;
  metrics.Add(Method::kGet, {.duration = absl::Milliseconds(2)});
  metrics.Add(Method::kGet,
              {.code = absl::StatusCode::kNotFound, .duration = absl::Milliseconds(3)});
  metrics.Add(Method::kBatchWrite, {.duration = absl::Seconds(1), .operation_count = 70});
  const CallMetrics::Totals gets = metrics.Read(Method::kGet);
  EXPECT_EQ(gets.code_counts[IndexOf(absl::StatusCode::kOk)], 1u);
  EXPECT_EQ(gets.code_counts[IndexOf(absl::StatusCode::kNotFound)], 1u);
  EXPECT_EQ(gets.durations.sum, absl::Milliseconds(5));
  EXPECT_EQ(gets.operation_count, 2u);
  EXPECT_EQ(metrics.Read(Method::kBatchWrite).operation_count, 70u);
  EXPECT_EQ(TimedCountOf(metrics.Read(Method::kPut)), 0u);
}

TEST(CallMetricsTest, RefusalsDoNotMakeCallsLookFast) {
  CallMetrics metrics;
  metrics.AddUntimed(Method::kPut, absl::StatusCode::kResourceExhausted);
  const CallMetrics::Totals puts = metrics.Read(Method::kPut);
  EXPECT_EQ(puts.code_counts[IndexOf(absl::StatusCode::kResourceExhausted)], 1u);
  EXPECT_EQ(TimedCountOf(puts), 0u);
}

TEST(CallMetricsTest, ACodeThatIsNoneCountsAsUnknown) {
  CallMetrics metrics;
  metrics.AddUntimed(Method::kPut, static_cast<absl::StatusCode>(99));
  EXPECT_EQ(metrics.Read(Method::kPut).code_counts[IndexOf(absl::StatusCode::kUnknown)], 1u);
}

TEST(CallMetricsTest, MissesNothingThatThreadsCountAtOnce) {
  constexpr uint64_t kCallsPerThread = 10'000;
  CallMetrics metrics;
  std::vector<std::thread> threads;
  for (int i = 0; i < 12; ++i) {
    threads.emplace_back([&metrics] {
      for (uint64_t call = 0; call < kCallsPerThread; ++call) metrics.Add(Method::kGet, {});
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(TimedCountOf(metrics.Read(Method::kGet)), threads.size() * kCallsPerThread);
}

}  // namespace
}  // namespace slipstream::node
