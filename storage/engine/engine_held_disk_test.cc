// The calls of threads that serve many clients, made while each read or write of the disk is held.

#include <memory>
#include <string>
#include <thread>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "storage/engine.h"
#include "storage/engine/snapshot_source.h"
#include "storage/io/nonblocking.h"
#include "storage/precondition.h"
#include "storage/testing/engine_fixture.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

using testing::Noon;

constexpr int kKeyCount = 24;

std::string KeyOf(int number) { return absl::StrCat("key", number); }

class EngineHeldDiskTest : public testing::EngineFixture {
 protected:
  void SetUp() override {
    options_ = testing::ColdOptions();
    Open();
    fs_.set_read_hook([this] { Hold(); });
    fs_.set_write_hook([this] { Hold(); });
  }

  void TearDown() override {
    if (server_.joinable()) server_.join();
    fs_.set_read_hook({});
    fs_.set_write_hook({});
  }

  // Returns when another thread has served. After a failure the disk is held no more.
  void Hold() {
    ASSERT_EQ(std::this_thread::get_id(), owner_) << "a call that must not wait uses the disk";
    if (server_.joinable()) return;
    served_ = std::make_unique<absl::Notification>();
    server_ = std::thread([this] {
      Serve();
      served_->Notify();
    });
    ASSERT_TRUE(served_->WaitForNotificationWithTimeout(absl::Minutes(1)));
    server_.join();
  }

  void Serve() {
    const Nonblocking nonblocking;
    EXPECT_OK(engine_->status());
    engine_->Snapshot();  // It takes the locks of all shards.
    engine_->stats();
    engine_->floor();
    engine_->expired_count();
    const std::string key = KeyOf(++hold_count_ % kKeyCount);
    engine_->GetInMemory(key, Noon());
    const absl::Status checked = engine_->Transact({Lacking(key)}, {}, Noon()).status();
    EXPECT_TRUE(checked.ok() || absl::IsAborted(checked) || IsWouldBlock(checked)) << checked;
    if (!serves_writes_) return;
    const absl::Status put = Put(absl::StrCat("served", hold_count_), "v").status();
    EXPECT_TRUE(put.ok() || IsWouldBlock(put)) << put;
  }

  static Precondition Lacking(const std::string& key) {
    return {.kind = Precondition::Kind::kLacking, .key = key};
  }

  // Writes all keys, and lets them leave memory.
  void WriteAndSettle() {
    serves_writes_ = true;
    for (int number = 0; number < kKeyCount; ++number) {
      ASSERT_OK(Put(KeyOf(number), std::string(500, 'v')));
      ASSERT_OK(engine_->Maintain());
    }
    Sync();
    serves_writes_ = false;  // Else the work would never end.
    Settle();
  }

  const std::thread::id owner_ = std::this_thread::get_id();
  std::thread server_;
  std::unique_ptr<absl::Notification> served_;
  int hold_count_ = 0;
  bool serves_writes_ = false;
};

TEST_F(EngineHeldDiskTest, ServesBesideBackgroundWork) {
  for (int round = 0; round < 2; ++round) WriteAndSettle();
  ASSERT_OK(Delete(KeyOf(0)));
  ASSERT_OK(engine_->RaiseFloor({.hlc = engine_->last_hlc()}));
  Settle();
  ASSERT_OK(engine_->CountExpired(Noon()));
  ASSERT_OK(engine_->PinSnapshot());
  while (engine_->stats().scrub_pass_count == 0) ASSERT_OK(engine_->Scrub());
  EXPECT_GT(engine_->stats().checkpoint_count, 0);
  EXPECT_GT(engine_->stats().compacted_segment_count, 0);
}

TEST_F(EngineHeldDiskTest, ServesBesideLookUpsOfColdKeys) {
  WriteAndSettle();
  const uint64_t count_before = engine_->run_read_count();
  for (int number = 0; number < kKeyCount; number += 3) {
    ASSERT_OK(engine_->Get(KeyOf(number), Noon()));
    EXPECT_FALSE(engine_->Transact({Lacking(KeyOf(number + 1))}, {{.key = "k"}}, Noon()).ok());
    const Record record{.key = KeyOf(number + 2), .version = {1, base::ActorId{7}}, .sequence = 1};
    ASSERT_OK(engine_->Apply({record}, Atomicity::kEach, Noon()));
  }
  EXPECT_GT(engine_->run_read_count(), count_before + 3);
  EXPECT_GE(testing::AllEntries(*engine_).size(), kKeyCount);
}

}  // namespace
}  // namespace slipstream::storage
