#include "storage/io/shared_thread.h"

#include <thread>

#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "storage/io/memory_file_system.h"
#include "storage/io/posix_file_system.h"

namespace slipstream::storage {
namespace {

TEST(SharedThreadDeathTest, AMarkedThreadMayUseNeitherFileSystem) {
  EnforceSharedThreads();
  MemoryFileSystem simulated;
  PosixFileSystem real;
  const SharedThread shared("the test");
  EXPECT_DEATH(simulated.CreateDirectory("/data").IgnoreError(), "a thread of the test waits");
  EXPECT_DEATH(real.SyncDirectory(".").IgnoreError(), "a thread of the test waits");
}

TEST(SharedThreadDeathTest, AnExcuseEndsWithItsScope) {
  EnforceSharedThreads();
  MemoryFileSystem disk;
  const SharedThread shared("the test");
  {
    const ExcusedWait excused;
    EXPECT_OK(disk.CreateDirectory("/data"));
  }
  EXPECT_DEATH(disk.SyncDirectory("/data").IgnoreError(), "waits for the disk: /data");
}

TEST(SharedThreadTest, AMarkIsOfOneThreadAndOneScope) {
  EnforceSharedThreads();
  MemoryFileSystem disk;
  {
    const SharedThread shared("the test");
    std::thread([&disk] { EXPECT_OK(disk.CreateDirectory("/data")); }).join();
  }
  EXPECT_OK(disk.SyncDirectory("/data"));
}

}  // namespace
}  // namespace slipstream::storage
