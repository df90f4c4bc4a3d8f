// How a scan reads its records. What it lists: replica_test.cc.
#include "node/store/replica_scan.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/replica/replica.h"
#include "node/testing/replica_cluster.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/io/file_system.h"
#include "storage/io/memory_file_system.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using ::testing::Each;
using ::testing::HasSubstr;
using ::testing::Le;
using ::testing::SizeIs;

constexpr absl::Time kNow = absl::FromUnixSeconds(1'700'000'000);

// A disk that counts how much it is asked for at once.
class CountingDisk : public storage::MemoryFileSystem {
 public:
  void ReadMany(absl::Span<storage::FileRead> reads) override {
    batch_sizes.push_back(reads.size());
    MemoryFileSystem::ReadMany(reads);
  }
  std::vector<size_t> batch_sizes;
};

class ReplicaScanTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK_AND_ASSIGN(replica_,
                         Replica::Open(&disk_, "/data", ReplicaCluster::DefaultOptions(), &rng_));
  }

  void Put(absl::string_view key, absl::string_view value) {
    ASSERT_OK(replica_->Write({{.key = key, .value = value}}, storage::Atomicity::kEach, kNow));
  }
  void Flush() { ASSERT_OK(replica_->engine().Flush(storage::Engine::FlushMode::kSync)); }

  base::Random rng_{1};
  CountingDisk disk_;
  std::unique_ptr<Replica> replica_;
};

TEST_F(ReplicaScanTest, ReadsItsRecordsTogether) {
  for (int i = 0; i < 500; ++i) Put(absl::StrCat("key", i), "value");
  Flush();
  ASSERT_OK_AND_ASSIGN(const ScanPage page, replica_->Scan({}, kNow));
  EXPECT_THAT(page.items, SizeIs(500));
  EXPECT_THAT(disk_.batch_sizes, SizeIs(2));
}

TEST_F(ReplicaScanTest, ReadsNoMoreThanTheEntriesItMayVisitAndTheBytesOfAPage) {
  const std::string value = rng_.Bytes(100'000);
  for (int i = 0; i < 20; ++i) Put(absl::StrCat("key", i), value);
  Flush();
  ASSERT_OK(replica_->Scan({.visited_max = 5}, kNow));
  EXPECT_THAT(disk_.batch_sizes, SizeIs(1));
  EXPECT_THAT(disk_.batch_sizes, Each(Le(5)));
  disk_.batch_sizes.clear();
  ASSERT_OK_AND_ASSIGN(const ScanPage page, replica_->Scan({.bytes_max = 350'000}, kNow));
  EXPECT_THAT(page.items, SizeIs(3));
  EXPECT_THAT(disk_.batch_sizes, Each(Le(3)));
}

TEST_F(ReplicaScanTest, TellsOfADamagedRecordOnceWhereverItStands) {
  std::vector<std::string> keys;
  for (int i = 0; i < 10; ++i) {
    keys.push_back(absl::StrCat("the key ", i));
    Put(keys.back(), "value");
  }
  Flush();
  std::sort(keys.begin(), keys.end(), [](const std::string& left, const std::string& right) {
    return base::KeyIdOf(left) < base::KeyIdOf(right);
  });
  const std::string path = "/data/0000000000000001.log";
  disk_.FlipBit(path, disk_.Contents(path).find(keys[4]), 0);
  // The page would be full before it.
  const ScanOptions options{.bytes_max = 30};
  const absl::Status status = replica_->Scan(options, kNow).status();
  EXPECT_THAT(status, StatusIs(absl::StatusCode::kDataLoss,
                               HasSubstr(absl::BytesToHexString(base::KeyIdOf(keys[4]).view()))));
  EXPECT_EQ(base::ReasonOf(status), base::kReasonRecordDamaged);
  ASSERT_OK_AND_ASSIGN(const ScanPage page, replica_->Scan({}, kNow));
  EXPECT_THAT(page.items, SizeIs(9));
}

}  // namespace
}  // namespace slipstream::node
