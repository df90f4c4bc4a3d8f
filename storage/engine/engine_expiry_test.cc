// Values that expire, in the engine: the clock is an argument.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/digest.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/format/index_file.h"
#include "storage/io/file_system.h"
#include "storage/io/memory_file_system.h"
#include "storage/options.h"
#include "storage/precondition.h"
#include "storage/testing/engine_fixture.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

using base::testing::StatusIs;
using testing::AllEntries;
using testing::EngineFixture;
using ::testing::HasSubstr;
using testing::kDirectory;
using testing::Noon;

class EngineExpiryTest : public EngineFixture {
 protected:
  void SetUp() override { Open(); }
};

TEST_F(EngineExpiryTest, AWriteCarriesItsExpiryIntoTheRecord) {
  const auto expires_at_ms = static_cast<uint64_t>(absl::ToUnixMillis(Noon())) + 1000;
  Mutation put{.key = "key", .value = "value", .expires_at_ms = expires_at_ms};
  ASSERT_OK(engine_->Write({put}, Atomicity::kEach, Noon()));
  for (int life = 0; life < 2; ++life) {
    ASSERT_OK_AND_ASSIGN(const ReadResult read, engine_->Get("key", Noon()));
    EXPECT_EQ(read.expires_at_ms, expires_at_ms);
    ASSERT_OK_AND_ASSIGN(const ReadResult again, engine_->Get("key", Noon()));
    EXPECT_EQ(again.expires_at_ms, expires_at_ms) << "from the value cache";
    EXPECT_EQ(Value("key", Noon() + absl::Milliseconds(999)), "value");
    EXPECT_EQ(Value("key", Noon() + absl::Milliseconds(1000)), "absent");
    EXPECT_EQ(AllEntries(*engine_)[0].expires_at_ms, expires_at_ms);
    Sync();
    Open();
  }
  // A later write without one takes it away; it may also be over at once.
  put.expires_at_ms = 0;
  ASSERT_OK(engine_->Write({put}, Atomicity::kEach, Noon()));
  EXPECT_EQ(Value("key", Noon() + absl::Hours(1)), "value");
  put.expires_at_ms = 1;
  ASSERT_OK(engine_->Write({put}, Atomicity::kEach, Noon()));
  EXPECT_EQ(Value("key"), "absent");
  const Mutation remove{.kind = Mutation::Kind::kDelete, .key = "key", .expires_at_ms = 1};
  EXPECT_THAT(engine_->Write({remove}, Atomicity::kEach, Noon()),
              StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("delete that expires")));
}

TEST_F(EngineExpiryTest, APreconditionTakesAnExpiredValueForAbsent) {
  const absl::Time expiry = Noon() + absl::Seconds(1);
  const Mutation put{.key = "key",
                     .value = "1",
                     .expires_at_ms = static_cast<uint64_t>(absl::ToUnixMillis(expiry))};
  ASSERT_OK(engine_->Write({put}, Atomicity::kEach, Noon()));
  const Precondition absent{.kind = Precondition::Kind::kAbsent, .key = "key"};
  const Mutation again{.key = "key", .value = "2"};
  EXPECT_THAT(engine_->Transact({absent}, {again}, Noon()), StatusIs(absl::StatusCode::kAborted));
  EXPECT_OK(engine_->Transact({absent}, {again}, expiry));
  EXPECT_EQ(Value("key", expiry), "2");
}

// Half of the keys expire, a second after noon.
class ExpiredSpaceTest : public EngineExpiryTest, public ::testing::WithParamInterface<bool> {
 protected:
  static constexpr int kKeyCount = 400;
  static constexpr size_t kValueBytes = 400;
  const absl::Time expiry_ = Noon() + absl::Seconds(1);

  // The parameter: whether entries leave memory.
  ExpiredSpaceTest() {
    if (GetParam()) options_ = testing::ColdOptions();
    options_.compaction_step_bytes = 5000;
    options_.value_cache_bytes = 1 << 20;
    options_.compression = Compression::kNone;
  }

  static std::string KeyOf(int number) { return absl::StrCat("key", number); }
  static bool Expires(int number) { return number % 2 == 0; }

  void Fill() {
    for (int i = 0; i < kKeyCount; ++i) {
      values_.push_back(rng_.Bytes(kValueBytes));
      PutNumber(i, Expires(i) ? expiry_ : absl::InfiniteFuture());
    }
    Sync();
    SettleAtRest();
  }

  void PutNumber(int number, absl::Time expiry) {
    const std::string key = KeyOf(number);
    const Mutation put{.key = key,
                       .value = values_[static_cast<size_t>(number)],
                       .expires_at_ms = expiry == absl::InfiniteFuture()
                                            ? 0
                                            : static_cast<uint64_t>(absl::ToUnixMillis(expiry))};
    ASSERT_OK(engine_->Write({put}, Atomicity::kEach, Noon()));
  }

  // Takes steps until there is nothing to do, be it at rest.
  void SettleAtRest() {
    size_t idle_count = 0;
    for (int step = 0; step < 100'000 && idle_count <= Engine::kRestCalls; ++step) {
      const absl::StatusOr<bool> more = engine_->Maintain();
      ASSERT_OK(more);
      idle_count = *more ? 0 : idle_count + 1;
    }
    ASSERT_GT(idle_count, Engine::kRestCalls) << "maintenance does not come to rest";
  }

  // What other nodes know of the entries.
  std::vector<Entry> Leaves() { return Leaves(*engine_); }
  static std::vector<Entry> Leaves(Engine& engine) {
    std::vector<Entry> entries = AllEntries(engine);
    for (Entry& entry : entries) {
      entry.record_bytes = 0;
      entry.value_dropped = false;
    }
    return entries;
  }

  std::vector<std::string> values_;
};

INSTANTIATE_TEST_SUITE_P(HotAndCold, ExpiredSpaceTest, ::testing::Bool(),
                         [](const auto& info) { return info.param ? "Cold" : "Hot"; });

TEST_P(ExpiredSpaceTest, CompactionDropsExpiredValuesAndNothingElse) {
  Fill();
  const std::vector<Entry> leaves = Leaves();
  const uint64_t full_bytes = engine_->stats().log_bytes;
  engine_->AllowDroppingExpired(expiry_ - absl::Milliseconds(1));
  SettleAtRest();
  EXPECT_EQ(engine_->stats().log_bytes, full_bytes) << "nothing has expired yet";
  EXPECT_EQ(Value(KeyOf(0)), values_[0]);

  engine_->AllowDroppingExpired(expiry_);
  SettleAtRest();
  const uint64_t dropped_bytes = uint64_t{kKeyCount} / 2 * kValueBytes;
  EXPECT_LT(engine_->stats().log_bytes, full_bytes - dropped_bytes * 8 / 10);
  for (int life = 0; life < 3; ++life) {
    SCOPED_TRACE(absl::StrCat("life ", life));
    EXPECT_EQ(Leaves(), leaves);
    for (int i = 0; i < kKeyCount; ++i) {
      // Also by a clock that has gone back.
      ASSERT_EQ(Value(KeyOf(i)), Expires(i) ? "absent" : values_[static_cast<size_t>(i)]);
    }
    Sync();
    if (life == 1) {
      // The next one reads all from the log.
      const absl::Status removed = fs_.Remove(JoinPath(kDirectory, kIndexFileName));
      ASSERT_TRUE(removed.ok() || !GetParam()) << removed;
    }
    Open();
  }
  EXPECT_EQ(engine_->stats().failed_segment_count, 0u);
}

TEST_P(ExpiredSpaceTest, CompactionSparesTheValuesOfARange) {
  Fill();
  const ListRange spared = RangeOfPrefix(KeyOf(0));
  engine_->SpareExpired(spared, /*after=*/0);
  engine_->AllowDroppingExpired(expiry_);
  const uint64_t full_bytes = engine_->stats().log_bytes;
  SettleAtRest();
  EXPECT_LT(engine_->stats().log_bytes, full_bytes);
  EXPECT_EQ(Value(KeyOf(0)), values_[0]);
}

TEST_P(ExpiredSpaceTest, AKeyWhoseValueWasDroppedIsAbsentUntilItIsPutAgain) {
  Fill();
  engine_->AllowDroppingExpired(expiry_);
  SettleAtRest();
  const std::string key = KeyOf(0);
  const Precondition absent{.kind = Precondition::Kind::kAbsent, .key = key};
  EXPECT_OK(engine_->Transact({absent}, {}, Noon()));
  const Precondition same{.kind = Precondition::Kind::kValue, .key = key, .value = values_[0]};
  EXPECT_THAT(engine_->Transact({same}, {}, Noon()), StatusIs(absl::StatusCode::kAborted));
  const std::vector<absl::StatusOr<ReadResult>> many =
      engine_->GetMany({key, KeyOf(1)}, Noon(), 1 << 20);
  ASSERT_EQ(many.size(), 2u);
  ASSERT_OK(many[0]);
  EXPECT_FALSE(many[0]->found);
  PutNumber(0, absl::InfiniteFuture());
  EXPECT_EQ(Value(key), values_[0]);
}

TEST_P(ExpiredSpaceTest, APeerTakesOverWhatIsLeft) {
  Fill();
  engine_->AllowDroppingExpired(expiry_);
  SettleAtRest();
  MemoryFileSystem peer_fs;
  ASSERT_OK_AND_ASSIGN(const std::unique_ptr<Engine> peer,
                       Engine::Open(&peer_fs, kDirectory, options_, &rng_, nullptr));
  size_t dropped_count = 0;
  for (const Entry& entry : AllEntries(*engine_)) {
    ASSERT_OK_AND_ASSIGN(const Record record, engine_->GetRecord(entry.key_id, nullptr));
    if (record.dropped_digest.has_value()) ++dropped_count;
    EXPECT_EQ(record.value.empty(), record.dropped_digest.has_value());
    ASSERT_OK_AND_ASSIGN(const WriteResult result, peer->Apply({record}, Atomicity::kAll, Noon()));
    EXPECT_EQ(result.applied_count, 1u);
  }
  EXPECT_GE(dropped_count, size_t{kKeyCount} / 2 * 9 / 10);
  EXPECT_EQ(Leaves(*peer), Leaves());
}

TEST_F(EngineExpiryTest, ApplyRefusesADroppedValueThatIsThereOrNeverExpires) {
  const Record dropped{.key = "key",
                       .version = {.hlc = 1, .actor = base::ActorId{1}},
                       .sequence = 1,
                       .expires_at_ms = 1,
                       .dropped_digest = base::DigestOfValue("value")};
  ASSERT_OK(engine_->Apply({dropped}, Atomicity::kEach, Noon()));
  for (int fault = 0; fault < 3; ++fault) {
    SCOPED_TRACE(absl::StrCat("fault ", fault));
    Record record = dropped;
    if (fault == 0) record.value = "value";
    if (fault == 1) record.tombstone = true;
    if (fault == 2) record.expires_at_ms = 0;
    EXPECT_THAT(engine_->Apply({record}, Atomicity::kEach, Noon()),
                StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("dropped")));
  }
}

}  // namespace
}  // namespace slipstream::storage
