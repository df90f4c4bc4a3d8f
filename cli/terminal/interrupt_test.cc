#include "cli/terminal/interrupt.h"

#include <csignal>
#include <cstdio>

#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using ::testing::KilledBySignal;

TEST(InterruptDeathTest, PutsOffASignalUntilItsEnd) {
  const auto work = [] {
    const Interrupt interrupt;
    std::raise(SIGTERM);
    std::fputs("done", stderr);
    interrupt.End();
  };
  EXPECT_EXIT(work(), KilledBySignal(SIGTERM), "done");
}

TEST(InterruptDeathTest, LosesNoSignalAfterItsEnd) {
  const auto work = [] {
    const Interrupt interrupt;
    interrupt.End();
    std::raise(SIGTERM);
  };
  EXPECT_EXIT(work(), KilledBySignal(SIGTERM), "");
}

}  // namespace
}  // namespace slipstream::cli
