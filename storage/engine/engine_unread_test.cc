// Pages that the device does not give are not lost: nothing is deleted or called complete for them.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/engine.h"
#include "storage/format/segment.h"
#include "storage/io/memory_file_system.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

using base::testing::StatusIs;
using testing::kDirectory;
using testing::Noon;
using testing::SegmentPath;

class EngineUnreadTest : public ::testing::Test {
 protected:
  // A frame for each key, and three in a segment. The last segment has two.
  static constexpr int kKeyCount = 11;

  EngineUnreadTest() {
    options_.on_damage = OnDamage::kKeepRest;
    options_.checkpoint_bytes = 4096;
    options_.compression = Compression::kNone;
    Open();
    for (int number = 0; number < kKeyCount; ++number) Put(absl::StrCat("key", number));
  }

  void Open() {
    engine_.reset();
    engine_ = Engine::Open(&fs_, kDirectory, options_, &rng_, nullptr).value();
  }

  void Put(const std::string& key, uint64_t expires_at_ms = 0) {
    const std::string value = absl::StrCat("value of ", key, ".");
    ASSERT_OK(engine_->Write({{.key = key, .value = value, .expires_at_ms = expires_at_ms}},
                             Atomicity::kEach, Noon()));
    ASSERT_OK(engine_->Flush(Engine::FlushMode::kSync));
  }

  // Makes the page with the record of `key` unreadable, and returns its file.
  std::string Lose(const std::string& key) {
    for (uint64_t number = 1;; ++number) {
      if (!Exists(SegmentPath(number))) continue;
      const size_t offset = fs_.Contents(SegmentPath(number)).find("value of " + key + ".");
      if (offset == std::string::npos) continue;
      fs_.LoseSector(SegmentPath(number), offset);
      return SegmentPath(number);
    }
  }

  void Rest() {
    for (size_t idle = 0; idle < 4 * Engine::kRestCalls;)
      idle += engine_->Maintain().value_or(false) ? 0 : 1;
  }

  bool Has(const std::string& key) { return engine_->Get(key, Noon()).value().found; }
  bool Exists(const std::string& path) { return fs_.Open(path, OpenMode::kRead).ok(); }
  const RecoveryReport& report() const { return engine_->recovery_report(); }

  void ExpectAll() {
    EXPECT_EQ(report().open_loss_id, 0u);
    for (int number = 0; number < kKeyCount; ++number)
      EXPECT_TRUE(Has(absl::StrCat("key", number))) << number;
    EXPECT_OK(testing::CheckList(*engine_, testing::AllEntries(*engine_)));
  }

  MemoryFileSystem fs_;
  base::Random rng_{1};
  Options options_ = testing::SmallOptions();
  std::unique_ptr<Engine> engine_;
};

TEST_F(EngineUnreadTest, TheyOutlastRestartsAndCheckpointsAndReturnBelowTheFloor) {
  ASSERT_OK(engine_->RaiseFloor({.hlc = engine_->last_hlc()}));
  const std::string path = Lose("key1");
  for (int life = 0; life < 2; ++life) {
    Open();
    EXPECT_NE(report().open_loss_id, 0u);
    EXPECT_EQ(report().unread_pages.size(), 1u);
    EXPECT_FALSE(Has("key1"));
    for (int count = 0; count < 6; ++count) Put("later");
    Rest();
    EXPECT_GT(engine_->stats().checkpoint_count, 0u);
    ASSERT_OK(engine_->Close());
    ASSERT_TRUE(Exists(path));
  }
  fs_.MendSectors();
  Open();
  EXPECT_TRUE(report().has_regained);
  ExpectAll();
}

TEST_F(EngineUnreadTest, TheLogsEndReturnsThoughTheLogHasGoneOn) {
  for (const bool goes_on : {false, true}) {
    const std::string key = absl::StrCat("last", goes_on);
    Put(key);
    const std::string path = Lose(key);
    Open();
    const uint64_t loss_id = report().open_loss_id;
    ASSERT_NE(loss_id, 0u);
    if (goes_on) Put("later");
    Open();
    EXPECT_EQ(report().open_loss_id, loss_id);
    fs_.MendSectors();
    for (int life = 0; life < 3; ++life) {
      Open();
      ExpectAll();
      EXPECT_TRUE(Has(key));
      EXPECT_EQ(Has("later"), goes_on);
      Put("other");
      Rest();
    }
    EXPECT_FALSE(Exists(path));
  }
}

TEST_F(EngineUnreadTest, TheirSegmentGoesOnceTheLossIsAccepted) {
  const std::string path = Lose("key1");
  Open();
  ASSERT_OK(engine_->AcceptLoss());
  Open();
  EXPECT_EQ(report().open_loss_id, 0u);
  Rest();
  EXPECT_FALSE(Exists(path));
  EXPECT_TRUE(Has("key0"));
}

TEST_F(EngineUnreadTest, AStartThatServesTheRestAcceptsAnOpenLoss) {
  Lose("key1");
  Open();
  options_.on_damage = OnDamage::kServeRest;
  Open();
  EXPECT_EQ(report().open_loss_id, 0u);
  EXPECT_TRUE(report().new_actor);
}

TEST_F(EngineUnreadTest, AnIndexOfKeysWaitsForADeviceThatFails) {
  options_.key_index = false;
  Open();
  engine_->PauseCompaction(true);
  Rest();
  options_.key_index = true;
  Open();
  engine_->PauseCompaction(true);
  while (!engine_->stats().complete) ASSERT_OK(engine_->Maintain());
  fs_.InjectFault({.operation = MemoryFileSystem::Operation::kRead, .lasting = true});
  Rest();
  ASSERT_OK(engine_->status());
  EXPECT_LT(engine_->stats().key_index_share, 1);
  fs_.ClearFaults();
  Rest();
  EXPECT_EQ(engine_->stats().key_index_share, 1);
  ExpectAll();
}

TEST_F(EngineUnreadTest, ADamagedKeyIsAbsentOnceItHasExpired) {
  const absl::Time end = Noon() + absl::Seconds(1);
  Put("session", absl::ToUnixMillis(end));
  Lose("session");
  const Precondition absent{.kind = Precondition::Kind::kAbsent, .key = "session"};
  ASSERT_THAT(engine_->Get("session", Noon()), StatusIs(absl::StatusCode::kDataLoss));
  ASSERT_THAT(engine_->Transact({absent}, {}, Noon()), StatusIs(absl::StatusCode::kDataLoss));
  ASSERT_OK_AND_ASSIGN(const ReadResult read, engine_->Get("session", end));
  EXPECT_FALSE(read.found);
  EXPECT_OK(engine_->Transact({absent}, {}, end));
}

}  // namespace
}  // namespace slipstream::storage
