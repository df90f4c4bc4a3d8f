#include "node/threads/maintenance.h"

#include <array>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/replica/replica.h"
#include "node/replica/replica_types.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/io/memory_file_system.h"
#include "storage/scrub_progress.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using ::testing::ElementsAre;

// So long that only a failure takes it.
constexpr absl::Duration kTimeout = absl::Seconds(60);

class MaintenanceTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ReplicaOptions options{.name = "n1"};
    options.storage.segment_bytes = 8 << 20;
    options.storage.value_cache_bytes = 0;
    ASSERT_OK_AND_ASSIGN(replica_, Replica::Open(&disk_, "/data", options, &rng_));
    for (const char* key : {"first", "second"}) Put(key, absl::StrCat("value of ", key));
  }

  void Put(absl::string_view key, absl::string_view value) {
    ASSERT_OK(
        replica_->Write({{.key = key, .value = value}}, storage::Atomicity::kEach, absl::Now()));
    ASSERT_OK(replica_->engine().Flush(storage::Engine::FlushMode::kSync));
  }

  void Damage(const std::string& key) {
    const std::string path = "/data/0000000000000001.log";
    const size_t offset = disk_.Contents(path).find("value of " + key);
    ASSERT_NE(offset, std::string::npos);
    disk_.FlipBit(path, offset, 0);
  }

  storage::MemoryFileSystem disk_;
  base::Random rng_{1};
  std::unique_ptr<Replica> replica_;
};

// The client that reads it is told; the operator would not be.
TEST_F(MaintenanceTest, TellsOfDamageThatAReadFinds) {
  Damage("first");
  EXPECT_THAT(replica_->Get("first", absl::Now()), StatusIs(absl::StatusCode::kDataLoss));
  absl::Notification told;
  absl::optional<storage::ScrubFinding> finding;
  {
    Maintenance maintenance(replica_.get(),
                            {.scrub = {.bytes_per_second = 0},
                             .on_damage =
                                 [&](const ScrubStep& step) {
                                   // Compaction goes on to find the damaged frame.
                                   if (told.HasBeenNotified()) return;
                                   finding = step.store.finding;
                                   told.Notify();
                                 }},
                            [](const absl::Status&) {});
    ASSERT_TRUE(told.WaitForNotificationWithTimeout(kTimeout));
  }
  ASSERT_TRUE(finding.has_value());
  EXPECT_EQ(finding->segment_number, 1u);
  EXPECT_THAT(finding->key_ids, ElementsAre(base::KeyIdOf("first")));
}

TEST_F(MaintenanceTest, ANewRateOfTheSearchForDamageCountsAtOnce) {
  // Until the segment takes no more frames, and so is searched.
  std::string noise(1 << 20, '\0');
  for (char& byte : noise) byte = static_cast<char>(rng_.Below(256));
  for (int i = 0; i < 9; ++i) Put(absl::StrCat("filler", i), noise);
  Damage("first");
  std::array<absl::Notification, 2> told;
  size_t told_count = 0;
  Maintenance maintenance(replica_.get(),
                          // After a step it would pause for hours.
                          {.period = absl::Milliseconds(1),
                           .steps_max = 1000,
                           .scrub = {.bytes_per_second = 1, .interval = absl::ZeroDuration()},
                           .on_damage =
                               [&](const ScrubStep&) {
                                 if (told_count < told.size()) told[told_count++].Notify();
                               }},
                          [](const absl::Status&) {});
  ASSERT_TRUE(told[0].WaitForNotificationWithTimeout(kTimeout));
  Damage("second");
  maintenance.SetScrubOptions({.bytes_per_second = 1 << 30, .interval = absl::ZeroDuration()});
  EXPECT_TRUE(told[1].WaitForNotificationWithTimeout(kTimeout));
}

}  // namespace
}  // namespace slipstream::node
