#include "node/store/discarder.h"

#include <string>

#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "storage/io/memory_file_system.h"

namespace slipstream::node {
namespace {

TEST(DiscarderTest, ALineThatAFullDiskHasTornIsWrittenOver) {
  using Disk = storage::MemoryFileSystem;
  Disk disk;
  ASSERT_OK(disk.CreateDirectory("data"));
  Discarder discarder(&disk, "data");
  ASSERT_OK(discarder.KeepUnconfirmed({{.key = "a", .value = "1"}}));
  disk.InjectFault({.operation = Disk::Operation::kWrite, .error = Disk::Fault::Error::kDiskFull});
  ASSERT_FALSE(discarder.KeepUnconfirmed({{.key = "b", .value = std::string(10000, 'x')}}).ok());
  ASSERT_OK(discarder.KeepUnconfirmed({{.key = "c", .tombstone = true}}));
  std::string lines = disk.Contents("data/unconfirmed.jsonl");
  std::erase(lines, ' ');
  EXPECT_EQ(lines, "{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"c\",\"delete\":true}\n");
}

}  // namespace
}  // namespace slipstream::node
