// CopySnapshot with an engine as the sender: what is reused, and that no break, crash or earlier
// file makes the result wrong.

#include "storage/snapshot/snapshot_copy.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/ceilings.h"
#include "storage/format/frame.h"
#include "storage/format/segment.h"
#include "storage/io/aligned_buffer.h"
#include "storage/io/memory_file_system.h"
#include "storage/snapshot/partial_snapshot.h"
#include "storage/testing/chain_hasher.h"
#include "storage/testing/engine_fixture.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

using base::testing::StatusIs;
using testing::ChainHasher;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Files = std::map<std::string, std::string>;

constexpr absl::string_view kPartial = "/backup/next.partial";

Files FilesOf(MemoryFileSystem& fs, absl::string_view directory) {
  Files files;
  const std::vector<std::string> names = *fs.ListDirectory(directory);
  for (const std::string& name : names) files[name] = fs.Contents(JoinPath(directory, name));
  return files;
}

class EngineSender : public SegmentSender {
 public:
  EngineSender(const SnapshotSource& source, uint64_t left_bytes)
      : source_(source), left_bytes_(left_bytes) {}

  absl::Status Send(const PlannedSegment& segment, uint64_t offset, Take take) override {
    AlignedBuffer buffer(segment.used_bytes - offset);
    SLIP_RETURN_IF_ERROR(
        FindSegment(source_, segment.number)->file->Read(offset, buffer.capacity(), buffer.data()));
    if (buffer.capacity() > left_bytes_) return absl::AbortedError("the connection is broken");
    left_bytes_ -= buffer.capacity();
    SLIP_RETURN_IF_ERROR(take(buffer.view().substr(0, 1000)));
    return take(buffer.view().substr(1000));
  }

 private:
  const SnapshotSource& source_;
  uint64_t left_bytes_;
};

class SnapshotCopyTest : public testing::EngineFixture {
 protected:
  void SetUp() override {
    options_.compression = Compression::kNone;  // So that writes fill segments.
    Open();
    Fill(120, 'a');
  }

  // Each put is a frame of one page.
  void Fill(int count, char letter) {
    for (int i = 0; i < count; ++i) {
      ASSERT_OK(Put(absl::StrCat("key", key_count_++), std::string(300, letter)));
      if (count < 100 || i % 8 == 0) Sync();
    }
  }

  // Makes a snapshot of the engine on `client_`, and checks that it is one.
  absl::StatusOr<CopiedSnapshot> Fetch() {
    SLIP_ASSIGN_OR_RETURN(const SnapshotSource source, engine_->PinSnapshot());
    plan_ = PlanSnapshot(source, {.node_name = "n1", .now = testing::Noon()});
    if (change_plan_) change_plan_(plan_);
    EngineSender sender(source, sent_bytes_max_);
    ChainHasher hasher;
    SnapshotCopyProgress progress;
    SLIP_ASSIGN_OR_RETURN(CopiedSnapshot copied,
                          CopySnapshot(client_.get(), plan_, kPartial, {.earlier = earlier_},
                                       sender, hasher, progress));
    moved_bytes_ = progress.moved_bytes;
    EXPECT_EQ(progress.missing_bytes, 0u);
    const std::string path = absl::StrCat("/backup/", ++name_count_);
    SLIP_RETURN_IF_ERROR(NameSnapshot(client_.get(), kPartial, copied.file, path));
    earlier_.insert(earlier_.begin(), path);
    EXPECT_EQ(copied.file.header.root, testing::RootOfEntries(testing::AllEntries(*engine_)));
    EXPECT_OK(VerifySnapshot(client_->Clone().get(), path, {}, hasher));
    return copied;
  }

  uint64_t PlannedBytes() const {
    uint64_t bytes = 0;
    for (const PlannedSegment& segment : plan_.segments) bytes += segment.used_bytes;
    return bytes;
  }

  std::unique_ptr<MemoryFileSystem> client_ = std::make_unique<MemoryFileSystem>();
  std::vector<std::string> earlier_;
  std::function<void(SnapshotPlan&)> change_plan_;
  uint64_t sent_bytes_max_ = std::numeric_limits<uint64_t>::max();
  SnapshotPlan plan_;  // These two are of the last Fetch.
  uint64_t moved_bytes_ = 0;
  int key_count_ = 0;
  int name_count_ = 0;
};

TEST_F(SnapshotCopyTest, MakesTheFilesThatSavingMakes) {
  ASSERT_OK(Fetch());
  ASSERT_GE(plan_.segments.size(), 3u);
  EXPECT_EQ(moved_bytes_, PlannedBytes());
  ASSERT_OK_AND_ASSIGN(const SnapshotSource source, engine_->PinSnapshot());
  ChainHasher hasher;
  ASSERT_OK_AND_ASSIGN(
      const SavedSnapshot saved,
      SaveSnapshot(&fs_, source, "/saved", {.node_name = "n1", .now = testing::Noon()}, hasher));
  EXPECT_TRUE(FilesOf(*client_, earlier_[0]) == FilesOf(fs_, saved.path));
}

TEST_F(SnapshotCopyTest, MovesOnlyWhatIsNewAndLeavesTheEarlierAsItWas) {
  for (const int count : {0, 1, 12}) {
    ASSERT_OK(Fetch());
    const uint64_t earlier_bytes = PlannedBytes();
    const Files before = FilesOf(*client_, earlier_[0]);
    Fill(count, 'b');
    ASSERT_OK_AND_ASSIGN(const CopiedSnapshot copied, Fetch());
    EXPECT_EQ(copied.reused_bytes, earlier_bytes);
    EXPECT_EQ(moved_bytes_, PlannedBytes() - earlier_bytes);
    EXPECT_TRUE(FilesOf(*client_, earlier_[1]) == before);
  }
  EXPECT_GT(client_->call_count(MemoryFileSystem::Operation::kLink), 0u);
}

TEST_F(SnapshotCopyTest, CopiesWhereThereAreNoLinks) {
  client_->RefuseLinks();
  ASSERT_OK(Fetch());
  ASSERT_OK(Fetch());
  EXPECT_LT(moved_bytes_, PlannedBytes() / 4);
}

TEST_F(SnapshotCopyTest, GoesOnAfterABreak) {
  sent_bytes_max_ = 2 * options_.segment_bytes;
  ASSERT_THAT(Fetch(), StatusIs(absl::StatusCode::kAborted));
  Fill(3, 'b');
  sent_bytes_max_ = std::numeric_limits<uint64_t>::max();
  ASSERT_OK(Fetch());
  EXPECT_LE(moved_bytes_, PlannedBytes() - options_.segment_bytes);
}

TEST_F(SnapshotCopyTest, NeverWritesToAFileThatAnEarlierSnapshotShares) {
  ASSERT_OK(Fetch());
  const std::string name = SegmentFileName(plan_.segments.back().number);
  ASSERT_OK(client_->CreateDirectory(kPartial));
  for (const std::string& each : {name, std::string("identity")}) {
    ASSERT_OK(client_->Link(JoinPath(earlier_[0], each), JoinPath(kPartial, each)));
  }
  const Files before = FilesOf(*client_, earlier_[0]);
  Fill(12, 'b');
  ASSERT_OK(Fetch());
  EXPECT_TRUE(FilesOf(*client_, earlier_[1]) == before);
}

TEST_F(SnapshotCopyTest, SurvivesACrashAtEachCall) {
  ASSERT_OK(Fetch());
  const std::unique_ptr<MemoryFileSystem> start = client_->Clone();
  const std::string first = earlier_[0];
  Fill(6, 'b');
  for (uint64_t call = 1;; ++call) {
    SCOPED_TRACE(call);
    client_ = start->Clone();
    earlier_ = {first};
    client_->InjectFault({.call = call, .lasting = true});
    if (Fetch().ok()) break;
    client_->ClearFaults();
    client_->Crash(&rng_);
    ASSERT_OK_AND_ASSIGN(const CopiedSnapshot copied, Fetch());
    EXPECT_THAT(copied.damaged_paths, IsEmpty());
    EXPECT_TRUE(FilesOf(*client_, first) == FilesOf(*start, first));
  }
}

TEST_F(SnapshotCopyTest, NamesADamagedEarlierFileAndFetchesThatAlone) {
  ASSERT_OK(Fetch());
  const PlannedSegment segment = plan_.segments[1];
  const std::string path = JoinPath(earlier_[0], SegmentFileName(segment.number));
  client_->FlipBit(path, kPageBytes + kFrameHeaderBytes + 100, 0);
  ASSERT_OK_AND_ASSIGN(const CopiedSnapshot copied, Fetch());
  EXPECT_THAT(copied.damaged_paths, ElementsAre(path));
  EXPECT_EQ(moved_bytes_, segment.used_bytes);
}

TEST_F(SnapshotCopyTest, TakesNothingOfAHistoryThatTheNodeHasLeft) {
  ASSERT_OK(engine_->Close());
  const Files image = FilesOf(fs_, testing::kDirectory);
  Open();
  Fill(12, 'b');
  ASSERT_OK(Fetch());
  // The disk is set back, and other writes of the same sizes follow.
  engine_.reset();
  for (const auto& [name, bytes] : FilesOf(fs_, testing::kDirectory)) {
    ASSERT_OK(fs_.Remove(JoinPath(testing::kDirectory, name)));
  }
  for (const auto& [name, bytes] : image) fs_.Install(JoinPath(testing::kDirectory, name), bytes);
  Open();
  ASSERT_OK(engine_->Close());
  Open();
  key_count_ -= 12;
  Fill(12, 'c');
  ASSERT_OK_AND_ASSIGN(const CopiedSnapshot copied, Fetch());
  EXPECT_GT(copied.reused_bytes, 0u);
  EXPECT_THAT(copied.damaged_paths, IsEmpty());
}

TEST_F(SnapshotCopyTest, RefusesWhatThePlanDoesNotPromise) {
  const std::function<void(SnapshotPlan&)> changes[] = {
      [](SnapshotPlan& plan) { plan.root.emplace(); },
      [](SnapshotPlan& plan) { plan.lost_record_count = 1; },
      [](SnapshotPlan& plan) { plan.segments.pop_back(); },
      [](SnapshotPlan& plan) { plan.segments.erase(plan.segments.begin() + 1); }};
  ASSERT_OK(Fetch());
  for (const auto& change : changes) {
    change_plan_ = change;
    EXPECT_THAT(Fetch(), StatusIs(absl::StatusCode::kDataLoss));
  }
}

TEST_F(SnapshotCopyTest, RefusesABadPlanBeforeItTouchesTheDisk) {
  std::vector<std::function<void(SnapshotPlan&)>> changes = {
      [](SnapshotPlan& plan) { plan.files.erase("identity"); },
      [](SnapshotPlan& plan) { plan.files["identity"].back() ^= 1; },
      [](SnapshotPlan& plan) { plan.created_at_ms = ~uint64_t{0}; },
      [](SnapshotPlan& plan) { plan.segments[0].number = 0; },
      [](SnapshotPlan& plan) { plan.segments[1].number = plan.segments[0].number; },
      [](SnapshotPlan& plan) { plan.segments.back().number = kSegmentNumberMax + 1; },
      [](SnapshotPlan& plan) { plan.segments.back().file_bytes = kSegmentBytesMax + kPageBytes; },
      [](SnapshotPlan& plan) { plan.segments.back().used_bytes = kSegmentBytesMax; },
      [](SnapshotPlan& plan) { plan.segments.back().used_bytes -= 1; },
      [](SnapshotPlan& plan) { plan.segments[0].used_bytes -= kPageBytes; },
      [](SnapshotPlan& plan) {
        for (size_t i = 1; i <= kPlannedFilesMax; ++i) plan.files[std::string(i, 'a')];
      }};
  for (const std::string& name :
       std::vector<std::string>{"", ".", "..", "../a", "/a", "a/b", "snapshot", "a.tmp",
                                SegmentFileName(1), std::string("a\0b", 3), std::string(24, 'a')}) {
    changes.push_back([name](SnapshotPlan& plan) { plan.files[name] = "text"; });
  }
  for (const auto& change : changes) {
    change_plan_ = change;
    EXPECT_THAT(Fetch(), StatusIs(absl::StatusCode::kDataLoss));
  }
  EXPECT_EQ(client_->call_count(), 0u);
}

}  // namespace
}  // namespace slipstream::storage
