#include "node/calls/call_traces.h"

#include <cstddef>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

const std::string kTrace = "0123456789abcdef0123456789abcdef";
const std::string kIds = "-" + kTrace + "-00000000000000a1-";

TEST(CallTracesTest, FindsTheIdInThisVersionAndInLaterOnes) {
  EXPECT_EQ(TraceIdOf("00" + kIds + "01"), kTrace);
  EXPECT_EQ(TraceIdOf("01" + kIds + "00-more"), kTrace);
}

TEST(CallTracesTest, WhatIsMalformedHasNoId) {
  for (const std::string& text :
       {std::string(), kTrace, "ff" + kIds + "01", "00" + kIds + "01-more", "00" + kIds + "1",
        "00" + kIds + "0A", "01" + kIds + "01-a\nb", "01" + kIds + "01-" + std::string(256, 'a'),
        "00-" + std::string(32, '0') + "-00000000000000a1-01",
        "00-" + kTrace + "-0000000000000000-01"}) {
    EXPECT_EQ(TraceIdOf(text), "") << text;
  }
}

TEST(CallTracesTest, FailuresAndSlowAnswersAreNotable) {
  const absl::Duration quick = CallTraces::kSlow - absl::Nanoseconds(1);
  EXPECT_FALSE(CallTraces::IsNotable(absl::StatusCode::kOk, quick));
  EXPECT_FALSE(CallTraces::IsNotable(absl::StatusCode::kNotFound, quick));
  EXPECT_TRUE(CallTraces::IsNotable(absl::StatusCode::kOk, CallTraces::kSlow));
  EXPECT_TRUE(CallTraces::IsNotable(absl::StatusCode::kUnavailable, quick));
}

TEST(CallTracesTest, KeepsFewAndEachOnce) {
  CallTraces traces;
  for (size_t i = 0; i <= CallTraces::kKeptMax; ++i) traces.Add({.trace_id = kTrace});
  EXPECT_THAT(traces.Take(), testing::SizeIs(CallTraces::kKeptMax));
  EXPECT_THAT(traces.Take(), testing::IsEmpty());
}

}  // namespace
}  // namespace slipstream::node
