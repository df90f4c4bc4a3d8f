// What a steady upload stores at its edge, and when.
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/digest.h"
#include "base/random.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/mirror/mirror.h"
#include "node/mirror/state/anchor.h"
#include "node/mirror/state/prefixes.h"
#include "node/mirror/testing/memory_side.h"

namespace slipstream::node {
namespace {

// One edge and its hub, whose time moves only when told.
class FollowerTest : public testing::Test, MirrorHost, Executor {
 protected:
  explicit FollowerTest(const Anchor& anchor = {
                            .direction = MirrorDirection::kUpload, .id = 1, .keeps = true}) {
    hub_.Set(AnchorKeyOf("up/"), KeyContent{ToString(anchor)});
    Restart();
    for (int count = 0; count < 5; ++count) PutAndPassASecond();
  }

  void Restart() {
    mirror_.emplace(
        MirrorOptions{.mirrored = {MirrorDirection::kUpload, "up/"}, .heartbeat = absl::Hours(1)},
        static_cast<MirrorHost*>(this), base::Random(1));
    Pass(absl::Seconds(5));
  }

  std::string PutAndPassASecond() {
    const base::Hlc hlc = base::HlcFromTime(now_);
    std::string key = absl::StrCat("up/", hlc);
    edge_.Set(key, KeyContent{"v"});
    written_.push_back({.key = key, .hlc = hlc, .digest = base::DigestOfValue("v")});
    watcher_(MirrorSide::News{.changes = {{key, {hlc}}}, .moment = hlc});
    Pass(absl::Seconds(1));
    return key;
  }

  uint64_t GenerationAtHub() const {
    return ParseAnchor(hub_.Get(AnchorKeyOf("up/")).value().value).value().generation.count;
  }

  Pairing StoredPairing() const {
    return ParsePairing(edge_.Get(PairingKeyOf("up/")).value().value).value();
  }

  void Pass(absl::Duration duration) {
    const absl::Time end = now_ + duration;
    while (!tasks_.empty() && tasks_.begin()->first <= end) {
      const auto next = tasks_.extract(tasks_.begin());
      now_ = next.key();
      next.mapped()();
    }
    now_ = end;
  }

  absl::Time now_ = absl::UnixEpoch();
  std::multimap<absl::Time, Task> tasks_;
  MemoryKeys edge_;
  MemoryKeys hub_;
  std::vector<EdgeSide::Writes::Write> written_;
  std::map<std::string, base::Hlc> tombstones_;
  MirrorSide::Reply<MirrorSide::News> watcher_;
  size_t digest_count_ = 0;  // The ranges that the hub has hashed.
  int sync_count_ = 0;
  bool wants_floor_ = false;
  absl::optional<Mirror> mirror_;

 private:
  class Edge : public MemorySide {
   public:
    explicit Edge(FollowerTest* test) : MemorySide(&test->edge_), test_(*test) {}

    void Watch(const storage::ListRange& range, Reply<News> reply) override {
      test_.watcher_ = reply;
      MemorySide::Watch(range, reply);
    }
    void ReadRecords(std::vector<std::string> keys, Reply<std::vector<KeyRecord>> reply) override {
      const auto found = test_.tombstones_.find(keys[0]);
      if (found == test_.tombstones_.end()) return MemorySide::ReadRecords(std::move(keys), reply);
      reply(std::vector{KeyRecord{.state = KeyRecord::State::kDeleted, .hlc = found->second}});
    }
    void Write(Batch batch, Reply<Written> reply) override {
      ++test_.sync_count_;
      MemorySide::Write(std::move(batch), reply);
    }
    void ListWrites(const storage::ListRange&, base::Hlc after, Reply<Writes> reply) override {
      Writes found{.writes = test_.written_};
      std::erase_if(found.writes, [after](const auto& write) { return write.hlc <= after; });
      reply(found);
    }
    Facts facts() const override {
      return {.wants_floor = test_.wants_floor_, .grace = absl::Seconds(1)};
    }

   private:
    FollowerTest& test_;
  };

  class Hub : public MemorySide {
   public:
    explicit Hub(FollowerTest* test) : MemorySide(&test->hub_), test_(*test) {}

    void Digest(std::vector<storage::ListRange> ranges, gossip::Level level,
                Reply<RangeDigests> reply) override {
      test_.digest_count_ += ranges.size();
      for (const storage::ListRange& range : ranges) {
        if (range.first.size() > 100) return reply(absl::InvalidArgumentError("too long"));
      }
      MemorySide::Digest(std::move(ranges), level, [&](absl::StatusOr<RangeDigests> digests) {
        digests->clock = test_.now_;
        reply(std::move(digests));
      });
    }

   private:
    FollowerTest& test_;
  };

  absl::Time Now() final { return now_; }
  std::shared_ptr<Executor> executor() final {
    return {static_cast<Executor*>(this), [](Executor*) {}};
  }
  std::unique_ptr<EdgeSide> OpenEdge() final { return std::make_unique<Edge>(this); }
  absl::StatusOr<std::unique_ptr<MirrorSide>> OpenHub() final {
    return std::make_unique<Hub>(this);
  }
  void SetGaps(const MirroredPrefix&, PrefixGaps) final {}
  void RunAfter(absl::Duration delay, Task task) final { tasks_.emplace(now_ + delay, task); }
};

TEST_F(FollowerTest, SyncsOnceForEachBatch) {
  sync_count_ = 0;
  for (int count = 0; count < 10; ++count) EXPECT_TRUE(hub_.Get(PutAndPassASecond()).has_value());
  EXPECT_EQ(sync_count_, 10);
}

TEST_F(FollowerTest, StoresItsProgressTwoIntervalsAfterTheLastBatch) {
  Pass(absl::Seconds(1));
  const Pairing stored = StoredPairing();
  EXPECT_TRUE(stored.is_confirmed);
  EXPECT_EQ(stored.copied_hlc, written_.back().hlc);
}

TEST_F(FollowerTest, TakesAGenerationForAWriteThatTheHubDoesNotNeed) {
  Pass(absl::Seconds(5));
  const uint64_t before = GenerationAtHub();
  const base::Hlc hlc = tombstones_["up/unsent"] = base::HlcFromTime(now_);
  watcher_(MirrorSide::News{.changes = {{"up/unsent", {hlc}}}, .moment = hlc});
  Pass(absl::Seconds(5));
  EXPECT_EQ(GenerationAtHub(), before + 1);
}

TEST_F(FollowerTest, NoticesBeforeThenThatTheHubHasLostTheLastBatch) {
  const MemoryKeys old_copy = hub_;
  const std::string key = PutAndPassASecond();
  hub_ = old_copy;
  mirror_->StartOver();
  Pass(absl::Seconds(5));
  EXPECT_TRUE(hub_.Get(key).has_value());
}

TEST_F(FollowerTest, SendsAgainWhatAHistoryHasLostWhileItWasAway) {
  Pass(absl::Seconds(5));
  hub_.Set(written_[2].key, absl::nullopt);
  mirror_->StartOver();
  Pass(absl::Seconds(5));
  EXPECT_TRUE(hub_.Get(written_[2].key).has_value());
}

TEST_F(FollowerTest, AdvisesToKeepAHistoryWhoseAnchorIsGone) {
  hub_.Set(AnchorKeyOf("up/"), absl::nullopt);
  Restart();
  EXPECT_THAT(std::string(mirror_->Report().problem.message()),
              testing::HasSubstr("mirror add --keep"));
}

TEST_F(FollowerTest, ChecksAHistoryByOneDigestIfNeitherSideHasChanged) {
  for (const auto& each : written_) hub_.Set(each.key + "/earlier", KeyContent{"v"});
  const auto count_digests = [this] {
    digest_count_ = 0;
    mirror_->StartOver();
    Pass(absl::Seconds(5));
    return digest_count_;
  };
  EXPECT_GT(count_digests(), written_.size());
  EXPECT_EQ(count_digests(), 1u);
}

TEST_F(FollowerTest, ChecksAHistoryWithAKeyThatIsTooLongForABound) {
  const std::string key = "up/" + std::string(100, 'z');
  edge_.Set(key, KeyContent{"v"});
  written_.push_back({.key = key, .hlc = 1, .digest = base::DigestOfValue("v")});
  mirror_->StartOver();
  Pass(absl::Seconds(5));
  EXPECT_TRUE(hub_.Get(key).has_value());
  EXPECT_EQ(mirror_->Report().phase, MirrorPhase::kFollowing);
}

// An upload without --keep, whose edge has put and deleted a key, and restarts before its next
// link.
class RestartedUploadTest : public FollowerTest {
 protected:
  RestartedUploadTest() : FollowerTest({.direction = MirrorDirection::kUpload, .id = 1}) {
    Pass(absl::Seconds(5));
    generation_before_ = GenerationAtHub();
    deleted_ = tombstones_["up/unsent"] = base::HlcFromTime(now_);
    Restart();
    watcher_(MirrorSide::News{.moment = deleted_});
    Pass(absl::Minutes(11));  // An idle upload stores its pairing every ten minutes.
  }

  uint64_t generation_before_ = 0;
  base::Hlc deleted_ = 0;
};

TEST_F(RestartedUploadTest, KeepsItsGenerationAndItsMarkWhileItIsIdle) {
  EXPECT_EQ(mirror_->Report().phase, MirrorPhase::kFollowing);
  EXPECT_EQ(GenerationAtHub(), generation_before_);
  EXPECT_LT(StoredPairing().copied_hlc, deleted_);
}

TEST_F(RestartedUploadTest, RaisesItsMarkWithItsNextBatch) {
  PutAndPassASecond();
  Pass(absl::Seconds(5));
  EXPECT_EQ(StoredPairing().copied_hlc, written_.back().hlc);
}

TEST_F(RestartedUploadTest, TakesAGenerationAndRaisesItsMarkWhenCollectionWaits) {
  wants_floor_ = true;
  Pass(absl::Seconds(20));
  EXPECT_EQ(GenerationAtHub(), generation_before_ + 1);
  EXPECT_EQ(StoredPairing().copied_hlc, deleted_);
}

}  // namespace
}  // namespace slipstream::node
