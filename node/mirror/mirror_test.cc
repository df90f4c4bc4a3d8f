// What an edge calls absent or agreed while its disk is new, or while either side is incomplete.
#include "node/mirror/mirror.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/random.h"
#include "base/version.h"
#include "gtest/gtest.h"
#include "node/mirror/state/anchor.h"
#include "node/mirror/state/prefixes.h"
#include "node/mirror/testing/memory_side.h"
#include "node/read/gaps.h"

namespace slipstream::node {
namespace {

constexpr Anchor kDownload{.direction = MirrorDirection::kDownload, .id = 1};
constexpr Anchor kUnusedUpload{.direction = MirrorDirection::kUpload, .id = 1};
constexpr Anchor kUsedUpload{.direction = MirrorDirection::kUpload, .id = 1, .generation = {3, 7}};

// One mirror of "p/", whose time moves only when told.
class MirrorTest : public testing::Test, MirrorHost, Executor {
 protected:
  void Start(const Anchor& anchor) {
    hub_.Set(AnchorKeyOf("p/"), KeyContent{ToString(anchor)});
    mirrored_ = {anchor.direction, "p/"};
    Restart();
  }

  void Restart() {
    gaps_.Set("p/", GapsAtStart(mirrored_));
    mirror_.emplace(MirrorOptions{.mirrored = mirrored_, .heartbeat = absl::Hours(1)},
                    static_cast<MirrorHost*>(this), base::Random(1));
    Pass(absl::Seconds(10));
  }

  void RestartCutOff() {
    is_cut_off_ = true;
    Restart();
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

  void MendHub() { hub_.Set(std::exchange(damaged_, ""), KeyContent{"mended"}); }

  bool IsGap(const std::string& key) const { return !gaps_.Check(key).ok(); }
  bool Has(const std::string& key) const { return edge_.Get(key).has_value(); }

  MemoryKeys edge_;
  MemoryKeys hub_;
  std::string damaged_;           // At the hub. It is in no digest, and no read gives it.
  bool is_damage_named_ = false;  // A list names it.
  bool is_cut_off_ = false;
  base::Hlc edge_floor_ = 0;
  bool edge_lacks_records_ = false;
  bool edge_has_unread_pages_ = false;
  MirrorSide::Reply<MirrorSide::News> hub_watcher_;
  Gaps gaps_;
  std::multimap<absl::Time, Task> tasks_;
  absl::optional<Mirror> mirror_;

 private:
  class Edge : public MemorySide {
   public:
    explicit Edge(MirrorTest* test) : MemorySide(&test->edge_), test_(*test) {}

    Facts facts() const override {
      return {.floor = test_.edge_floor_,
              .lacks_records = test_.edge_lacks_records_,
              .has_unread_pages = test_.edge_has_unread_pages_};
    }

   private:
    MirrorTest& test_;
  };

  class Hub : public MemorySide {
   public:
    explicit Hub(MirrorTest* test) : MemorySide(&test->hub_), test_(*test) {}

    void Watch(const storage::ListRange& range, Reply<News> reply) override {
      test_.hub_watcher_ = reply;
      MemorySide::Watch(range, reply);
    }
    void Digest(std::vector<storage::ListRange> ranges, gossip::Level level,
                Reply<RangeDigests> reply) override {
      MemorySide::Digest(ranges, level, [&](absl::StatusOr<RangeDigests> digests) {
        digests->clock = test_.now_;
        digests->has_damage = std::ranges::any_of(
            ranges, [this](const auto& range) { return range.Contains(test_.damaged_); });
        reply(std::move(digests));
      });
    }
    void List(const storage::ListRange& range, size_t count_max, Reply<Page> reply) override {
      Page page = test_.hub_.List(range, count_max);
      if (range.Contains(test_.damaged_)) {
        if (test_.is_damage_named_) page.keys.push_back(test_.damaged_);
        page.has_missed_damage = !test_.is_damage_named_;
      }
      reply(std::move(page));
    }
    void Read(std::vector<std::string> keys, gossip::Level level,
              Reply<std::vector<MaybeContent>> reply) override {
      if (std::ranges::count(keys, test_.damaged_) != 0)
        return reply(absl::DataLossError("damaged"));
      MemorySide::Read(std::move(keys), level, reply);
    }

   private:
    MirrorTest& test_;
  };

  absl::Time Now() final { return now_; }
  std::shared_ptr<Executor> executor() final {
    return {static_cast<Executor*>(this), [](Executor*) {}};
  }
  std::unique_ptr<EdgeSide> OpenEdge() final { return std::make_unique<Edge>(this); }
  absl::StatusOr<std::unique_ptr<MirrorSide>> OpenHub() final {
    if (is_cut_off_) return absl::UnavailableError("no link");
    return std::make_unique<Hub>(this);
  }
  void SetGaps(const MirroredPrefix& mirrored, PrefixGaps gaps) final {
    gaps_.Set(mirrored.prefix, std::move(gaps));
  }
  void RunAfter(absl::Duration delay, Task task) final { tasks_.emplace(now_ + delay, task); }

  absl::Time now_ = absl::FromUnixSeconds(1000);
  MirroredPrefix mirrored_;
};

TEST_F(MirrorTest, ANewUploadIsBlankUntilItsHubSaysThatItIsEmpty) {
  is_cut_off_ = true;
  Start(kUnusedUpload);
  Pass(absl::Hours(1));
  EXPECT_TRUE(IsGap("p/a"));
  EXPECT_TRUE(gaps_.IsOwn("p/a", {.hlc = 1}));
  is_cut_off_ = false;
  Pass(absl::Seconds(10));
  EXPECT_FALSE(IsGap("p/a"));
  RestartCutOff();
  EXPECT_FALSE(IsGap("p/a"));
}

TEST_F(MirrorTest, AHubWithoutAnAnchorEndsNoBlankness) {
  Start(kUnusedUpload);
  edge_ = hub_ = {};
  Restart();
  EXPECT_TRUE(IsGap("p/a"));
}

TEST_F(MirrorTest, AHistoryIsNotBlankOnceItsHubHasSaidSo) {
  Anchor history = kUsedUpload;
  history.keeps = true;
  hub_.Set("p/a", KeyContent{"1"});
  Start(history);
  EXPECT_FALSE(IsGap("p/a"));
  RestartCutOff();
  EXPECT_FALSE(IsGap("p/a"));
}

TEST_F(MirrorTest, AMemberThatGetsThePairingFromItsPeersIsNotBlank) {
  is_cut_off_ = true;
  Start(kUsedUpload);
  edge_.Set(PairingKeyOf("p/"), KeyContent{ToString(Pairing{.anchor = kUsedUpload})});
  Pass(absl::Seconds(10));
  EXPECT_FALSE(IsGap("p/a"));
}

TEST_F(MirrorTest, AnOldDiskOwnsOnlyWhatItHasWrittenAfterItsPairing) {
  const Pairing marked{.anchor = kUsedUpload, .stage = MirrorStage::kFetching, .is_suspect = true};
  edge_.Set(PairingKeyOf("p/"), KeyContent{.value = ToString(marked), .hlc = 100});
  is_cut_off_ = true;
  Start(kUsedUpload);
  EXPECT_TRUE(IsGap("p/a"));
  EXPECT_FALSE(gaps_.IsOwn("p/a", {.hlc = 100}));
  EXPECT_TRUE(gaps_.IsOwn("p/a", {.hlc = 101}));
}

TEST_F(MirrorTest, AnOldRecordThatTheHubContradictsStaysAGap) {
  edge_.Set("p/a", KeyContent{.value = "1000", .hlc = 50});
  hub_.Set("p/a", KeyContent{"1001"});
  const Pairing marked{.anchor = kUsedUpload, .stage = MirrorStage::kFetching, .is_suspect = true};
  edge_.Set(PairingKeyOf("p/"), KeyContent{.value = ToString(marked), .hlc = 100});
  Start(kUsedUpload);
  EXPECT_EQ(mirror_->Report().phase, MirrorPhase::kStopped);
  EXPECT_TRUE(IsGap("p/a"));
  EXPECT_FALSE(IsGap("p/b"));
}

TEST_F(MirrorTest, AnUploadFetchesNothingOverUnreadPages) {
  hub_.Set("p/a", KeyContent{"sent"});
  edge_has_unread_pages_ = true;
  Start(kUsedUpload);
  EXPECT_FALSE(Has("p/a"));
  EXPECT_TRUE(IsGap("p/a"));
  edge_has_unread_pages_ = false;
  Pass(absl::Minutes(5));
  EXPECT_TRUE(Has("p/a"));
}

TEST_F(MirrorTest, AnUploadStaysBlankIfItsHubOnlySeemsEmpty) {
  damaged_ = "p/a";
  Start(kUnusedUpload);
  EXPECT_TRUE(IsGap("p/a"));
  RestartCutOff();
  EXPECT_TRUE(IsGap("p/a"));
}

TEST_F(MirrorTest, TheGapsOfAFetchOutlastARestart) {
  hub_.Set("p/b", KeyContent{"1"});
  damaged_ = "p/a";
  is_damage_named_ = true;
  Start(kUsedUpload);
  const MirrorReport stopped = mirror_->Report();
  EXPECT_EQ(stopped.phase, MirrorPhase::kStopped);
  EXPECT_TRUE(Has("p/b"));
  EXPECT_TRUE(IsGap("p/a"));
  EXPECT_FALSE(IsGap("p/c"));
  Restart();
  EXPECT_EQ(mirror_->Report().stop_id, stopped.stop_id);
  RestartCutOff();
  EXPECT_TRUE(IsGap("p/a"));
}

TEST_F(MirrorTest, AStoppedUploadFetchesTheRestWhenItsHubIsMended) {
  damaged_ = "p/a";
  Start(kUsedUpload);
  Pass(absl::Minutes(5));
  EXPECT_TRUE(IsGap("p/c"));
  MendHub();
  Pass(absl::Minutes(2));
  EXPECT_TRUE(Has("p/a"));
  EXPECT_FALSE(IsGap("p/c"));
  EXPECT_EQ(mirror_->Report().phase, MirrorPhase::kStopped);
}

TEST_F(MirrorTest, ANewDownloadSkipsADamagedKeyThatIsTheOnlyDifference) {
  damaged_ = "p/a";
  is_damage_named_ = true;
  Start(kDownload);
  EXPECT_TRUE(IsGap("p/a"));
  EXPECT_FALSE(IsGap("p/c"));
}

TEST_F(MirrorTest, ADownloadCopiesWhatADamagedHubHasAndAgreesOnlyWhenThatIsMended) {
  hub_.Set("p/b", KeyContent{"1"});
  damaged_ = "p/a";
  Start(kDownload);
  EXPECT_TRUE(Has("p/b"));
  EXPECT_TRUE(IsGap("p/c"));
  EXPECT_EQ(mirror_->Report().problem.code(), absl::StatusCode::kDataLoss);
  EXPECT_EQ(mirror_->Report().agreed_at, absl::nullopt);
  MendHub();
  Pass(absl::Minutes(1));
  EXPECT_TRUE(Has("p/a"));
  EXPECT_FALSE(IsGap("p/c"));
  EXPECT_NE(mirror_->Report().agreed_at, absl::nullopt);
}

TEST_F(MirrorTest, ADownloadComparesAtOnceWhenItsWatchSaysThatTheHubIsMended) {
  damaged_ = "p/a";
  Start(kDownload);
  MendHub();
  hub_watcher_(MirrorSide::News{.is_mended = true});
  Pass(absl::ZeroDuration());
  EXPECT_TRUE(Has("p/a"));
}

TEST_F(MirrorTest, ANewRunForgetsNoKeyThatIsDamagedAtTheHub) {
  hub_.Set("p/b", KeyContent{"1"});
  damaged_ = "p/a";
  is_damage_named_ = true;
  Start(kDownload);
  mirror_->StartOver();
  Pass(absl::Seconds(10));
  EXPECT_TRUE(IsGap("p/a"));
  EXPECT_FALSE(IsGap("p/c"));
  EXPECT_EQ(mirror_->Report().agreed_at, absl::nullopt);
}

TEST_F(MirrorTest, AnEdgeThatLacksRecordsPrunesNothingUnasked) {
  edge_.Set(PairingKeyOf("p/"), KeyContent{ToString(Pairing{.anchor = kUsedUpload})});
  edge_floor_ = 1;  // Above its copied mark.
  hub_.Set("p/a", KeyContent{"1"});
  edge_lacks_records_ = true;
  Start(kUsedUpload);
  EXPECT_EQ(mirror_->Report().phase, MirrorPhase::kFollowing);
  EXPECT_TRUE(hub_.Get("p/a").has_value());
}

}  // namespace
}  // namespace slipstream::node
