#include "node/daemon/daemon_events.h"

#include <csignal>
#include <thread>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

TEST(DaemonEventsTest, TellsSignalsApart) {
  DaemonEvents events;
  for (const int number : {SIGTERM, SIGINT}) {
    ASSERT_EQ(raise(number), 0);
    EXPECT_EQ(events.Await(), DaemonEvent::kLeave) << number;
  }
  ASSERT_EQ(raise(SIGHUP), 0);
  EXPECT_EQ(events.Await(), DaemonEvent::kReload);
  for (const int number : {SIGUSR1, SIGUSR2}) {
    ASSERT_EQ(raise(number), 0);
    EXPECT_EQ(events.Await(), DaemonEvent::kOtherSignal) << number;
  }
}

TEST(DaemonEventsTest, GivesUpAfterTheTimeout) {
  DaemonEvents events;
  EXPECT_EQ(events.Await(absl::Milliseconds(1)), absl::nullopt);
}

TEST(DaemonEventsTest, WaitsForOtherThreads) {
  DaemonEvents events;
  std::thread other([&events] {
    events.Notify(DaemonEvent::kEngineFailed);
    events.Notify(DaemonEvent::kDrained);
  });
  EXPECT_EQ(events.Await(), DaemonEvent::kEngineFailed);
  EXPECT_EQ(events.Await(), DaemonEvent::kDrained);
  other.join();
}

}  // namespace
}  // namespace slipstream::node
