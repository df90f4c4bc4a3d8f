#include "node/daemon/queued_stream.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <string>

#include "base/check.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

// Makes standard error a full pipe that nobody reads.
void BlockStandardError() {
  std::array<int, 2> fds = {-1, -1};
  SLIP_CHECK(pipe(fds.data()) == 0);
  const std::string filling(fcntl(fds[1], F_GETPIPE_SZ), '\n');
  SLIP_CHECK(write(fds[1], filling.data(), filling.size()) > 0);
  SLIP_CHECK(dup2(fds[1], STDERR_FILENO) == STDERR_FILENO);
}

void FailCheckBehindQueue() {
  const QueuedStream errors(&stderr);
  std::fputs("the last line\n", stderr);
  SLIP_CHECK(getpid() == 0);
}

TEST(QueuedStreamDeathTest, ACrashLosesNoLineWhileTheReaderKeepsUp) {
  EXPECT_DEATH(FailCheckBehindQueue(), "the last line\n.*check failed");
}

TEST(QueuedStreamDeathTest, AFailedCheckEndsTheProcessWhileNobodyReads) {
  EXPECT_EXIT(
      {
        alarm(60);  // It ends a hang, by another signal.
        BlockStandardError();
        FailCheckBehindQueue();
      },
      testing::KilledBySignal(SIGABRT), "");
}

}  // namespace
}  // namespace slipstream::node
