#include "node/daemon/service_manager.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "base/check.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Stands in for systemd, at an abstract name that the kernel chooses.
class ServiceManagerTest : public ::testing::Test {
 protected:
  ServiceManagerTest() {
    sockaddr_un own = {.sun_family = AF_UNIX, .sun_path = {}};
    socklen_t length = sizeof(own);
    SLIP_CHECK(bind(fd_, reinterpret_cast<sockaddr*>(&own), sizeof(own.sun_family)) == 0);
    SLIP_CHECK(getsockname(fd_, reinterpret_cast<sockaddr*>(&own), &length) == 0);
    address_ = absl::StrCat("@", &own.sun_path[1]);
  }
  ~ServiceManagerTest() override { close(fd_); }

  ServiceManager At(absl::string_view address) {
    return {address, [this](const absl::Status& error) { errors_.emplace_back(error.message()); }};
  }

  std::vector<std::string> Heard() const {
    std::vector<std::string> messages;
    std::array<char, 256> buffer;
    for (ssize_t count; (count = recv(fd_, buffer.data(), buffer.size(), MSG_DONTWAIT)) >= 0;) {
      messages.emplace_back(buffer.data(), count);
    }
    return messages;
  }

  const int fd_ = socket(AF_UNIX, SOCK_DGRAM, 0);
  std::string address_;
  std::vector<std::string> errors_;
};

TEST_F(ServiceManagerTest, TellsOfReadinessAndOfTheEnd) {
  At(address_).TellReady("n1:7400");
  At(address_).TellStopping();
  EXPECT_THAT(Heard(), ElementsAre("READY=1\nSTATUS=Listening on n1:7400", "STOPPING=1\nSTATUS="));
  EXPECT_THAT(errors_, IsEmpty());
}

TEST_F(ServiceManagerTest, AsksForMoreTimeUntilTheStartIsStuck) {
  int look_count = 0;
  absl::Notification looked_enough;
  const WorkClock stuck_after_three = [&] {
    if (++look_count == 8) looked_enough.Notify();
    return absl::Seconds(std::min(look_count, 3));
  };
  At(address_).ExtendTimeoutDuring([&] { looked_enough.WaitForNotification(); }, stuck_after_three,
                                   absl::Milliseconds(1));
  EXPECT_EQ(Heard(),
            std::vector<std::string>(3, "EXTEND_TIMEOUT_USEC=90000000\nSTATUS=Reading the log"));
}

TEST_F(ServiceManagerTest, JustStartsWhereThereIsNoManager) {
  bool has_started = false;
  At("").ExtendTimeoutDuring([&] { has_started = true; }, WorkClockOfThisThread());
  At("").TellReady("n1:7400");
  EXPECT_TRUE(has_started);
  EXPECT_THAT(errors_, IsEmpty());
}

TEST_F(ServiceManagerTest, SaysWhyAMessageWasNotSent) {
  At("/nonexistent/notify").TellStopping();
  At(std::string(200, 'a')).TellStopping();
  EXPECT_THAT(errors_, ElementsAre("NOTIFY_SOCKET=/nonexistent/notify: No such file or directory",
                                   HasSubstr("name too long")));
}

TEST(WorkClockTest, DoesNotCountTheWorkOfOtherThreads) {
  const WorkClock waiting = WorkClockOfThisThread();
  std::thread([&waiting] {
    const absl::Duration before = waiting();
    const WorkClock working = WorkClockOfThisThread();
    while (working() < absl::Milliseconds(200)) continue;
    EXPECT_LT(waiting() - before, absl::Milliseconds(100));
  }).join();
}

}  // namespace
}  // namespace slipstream::node
