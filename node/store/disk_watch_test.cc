#include "node/store/disk_watch.h"

#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

class DiskWatchTest : public testing::Test {
 protected:
  using State = gossip::DiskState;

  State Pass(absl::Duration time) {
    for (; time > absl::ZeroDuration(); time -= DiskWatch::kPeriod) {
      watch_.Look(DiskWatch::Space::kEnough);
    }
    return watch_.state();
  }

  State Sync(absl::Duration time) {
    const DiskWatch::Operation operation(&watch_);
    return Pass(time);
  }

  DiskWatch watch_;
};

TEST_F(DiskWatchTest, ADiskThatIsAlwaysBusyIsSound) {
  for (int count = 0; count < 100; ++count) ASSERT_EQ(Sync(DiskWatch::kSlowTime), State::kSound);
}

TEST_F(DiskWatchTest, OneOperationThatLastsIsAHangWhateverOthersDo) {
  const DiskWatch::Operation stuck(&watch_);
  EXPECT_EQ(Sync(DiskWatch::kHangTime - DiskWatch::kPeriod), State::kSlow);
  EXPECT_EQ(Sync(DiskWatch::kPeriod), State::kHanging);
}

TEST_F(DiskWatchTest, SlowOperationsAddUpUntilThereIsACalm) {
  EXPECT_EQ(Sync(DiskWatch::kSlowSum / 2), State::kSound);
  EXPECT_EQ(Pass(DiskWatch::kCalmTime / 2), State::kSound);
  EXPECT_EQ(Sync(DiskWatch::kSlowSum / 2), State::kSlow);
  EXPECT_EQ(Pass(DiskWatch::kCalmTime - DiskWatch::kPeriod), State::kSlow);
  EXPECT_EQ(Pass(DiskWatch::kPeriod), State::kSound);
  EXPECT_EQ(Sync(DiskWatch::kSlowSum / 2), State::kSound);
}

TEST_F(DiskWatchTest, ADiskIsFullOnlyWhileItHasNoSpace) {
  EXPECT_EQ(watch_.Look(DiskWatch::Space::kNone), State::kFull);
  EXPECT_EQ(watch_.Look(DiskWatch::Space::kEnough), State::kSound);
}

}  // namespace
}  // namespace slipstream::node
