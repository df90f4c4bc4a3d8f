#include "storage/log/log_read.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/frame_size.h"
#include "storage/io/memory_file_system.h"

namespace slipstream::storage {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;

constexpr uint32_t kFileBytes = 4 * JoinedReads::kBytesMax;

// Notes how much was asked for at once.
class MeasuringDisk : public MemoryFileSystem {
 public:
  void ReadMany(absl::Span<FileRead> reads) override {
    uint64_t bytes = 0;
    for (const FileRead& read : reads) bytes += read.count;
    bytes_max = std::max(bytes_max, bytes);
    MemoryFileSystem::ReadMany(reads);
  }
  uint64_t bytes_max = 0;
};

class JoinedReadsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(fs_.CreateDirectory("/data"));
    for (const int segment : {0, 1}) {
      AlignedBuffer content(kFileBytes);
      for (size_t i = 0; i < kFileBytes; ++i) {
        content.data()[i] = static_cast<char>(rng_.Below(256));
      }
      ASSERT_OK_AND_ASSIGN(std::unique_ptr<File> file,
                           fs_.OpenDirect(absl::StrCat("/data/", segment), OpenMode::kCreate));
      ASSERT_OK(file->Write(0, content.view()));
      files_.push_back(std::move(file));
      contents_.emplace_back(content.view());
    }
  }

  void Start(const Location& location, size_t count) {
    reads_.push_back(
        {.location = location, .count = count, .file = files_[location.segment_number]});
  }

  JoinedReads Finish() {
    std::vector<const StartedLogRead*> reads;
    for (const StartedLogRead& read : reads_) reads.push_back(&read);
    return JoinedReads(&fs_, reads);
  }

  void ExpectContent(const JoinedReads& joined, size_t index) {
    const Location& location = reads_[index].location;
    const std::string& content = contents_[location.segment_number];
    ASSERT_OK(joined.bytes(index));
    EXPECT_TRUE(*joined.bytes(index) == content.substr(location.offset, reads_[index].count))
        << index;
  }

  uint64_t read_count() const { return fs_.call_count(MemoryFileSystem::Operation::kRead); }

  MeasuringDisk fs_;
  base::Random rng_{1};
  std::vector<std::shared_ptr<const File>> files_;
  std::vector<std::string> contents_;
  std::vector<StartedLogRead> reads_;
};

TEST_F(JoinedReadsTest, EachGetsItsBytesWhateverTheOrderAndTheOverlap) {
  for (int round = 0; round < 100; ++round) {
    reads_.clear();
    for (int i = 0; i < round; ++i) {
      const size_t count = 1 + rng_.Below(rng_.OneIn(10) ? kFileBytes / 2 : kPageBytes);
      Start({.segment_number = rng_.OneIn(2) ? 0u : 1u,
             .offset = static_cast<uint32_t>(rng_.Below(kFileBytes - count + 1))},
            count);
    }
    const JoinedReads joined = Finish();
    for (size_t i = 0; i < reads_.size(); ++i) ExpectContent(joined, i);
  }
}

TEST_F(JoinedReadsTest, NeighboursShareAReadAndItsMemoryUpToTheLimit) {
  for (uint32_t offset = 0; offset < kFileBytes; offset += 128) Start({.offset = offset}, 128);
  const JoinedReads joined = Finish();
  EXPECT_EQ(read_count(), kFileBytes / JoinedReads::kBytesMax);
  EXPECT_EQ(joined.bytes(1).value().data() - joined.bytes(0).value().data(), 128);
}

TEST_F(JoinedReadsTest, AReadThatFailsSparesThoseBeyondAGap) {
  for (const uint32_t page : {0, 1, 3}) Start({.offset = page * uint32_t{kPageBytes}}, 10);
  fs_.InjectFault({.operation = MemoryFileSystem::Operation::kRead});
  const JoinedReads joined = Finish();
  EXPECT_THAT(joined.bytes(0), StatusIs(absl::StatusCode::kUnavailable));
  EXPECT_THAT(joined.bytes(1), StatusIs(absl::StatusCode::kUnavailable));
  ExpectContent(joined, 2);
}

TEST_F(JoinedReadsTest, BytesFromMemoryTakeNoRead) {
  reads_.push_back({.location = {.offset = kPageBytes - 2}, .count = 5});
  LogBytes& bytes = reads_[0].bytes.emplace(reads_[0].Allocate());
  std::memcpy(bytes.pages.data() + bytes.start, "fresh", bytes.count);
  EXPECT_THAT(Finish().bytes(0), IsOkAndHolds("fresh"));
  EXPECT_EQ(read_count(), 0u);
}

TEST_F(JoinedReadsTest, ManyReadsGoInRoundsOfBoundedMemory) {
  // Each is too long to be joined.
  for (uint32_t i = 0; i < 60; ++i) Start({.offset = 1000 * i}, JoinedReads::kBytesMax + 1);
  fs_.InjectFault({.operation = MemoryFileSystem::Operation::kRead});
  const JoinedReads joined = Finish();
  EXPECT_THAT(joined.bytes(0), StatusIs(absl::StatusCode::kUnavailable));
  for (size_t i = 1; i < reads_.size(); ++i) ExpectContent(joined, i);
  EXPECT_LT(fs_.bytes_max, JoinedReads::kRoundBytes + 2 * JoinedReads::kBytesMax);
}

}  // namespace
}  // namespace slipstream::storage
