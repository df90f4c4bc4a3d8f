// What the collector asks for. That keys are freed is in engine/engine_collection_test.cc.

#include "storage/background/collector.h"

#include <cstdint>
#include <vector>

#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gtest/gtest.h"
#include "storage/format/record.h"
#include "storage/location.h"
#include "storage/memory/hot_memory.h"
#include "storage/memory/keydir.h"
#include "storage/memory/keydir_shard.h"
#include "storage/memory/value_cache.h"

namespace slipstream::storage {
namespace {

// A KeyDir with one tombstone, which is dirty and collectable.
class CollectorTest : public ::testing::Test {
 protected:
  void SetUp() override {
    KeyDir::Exclusive locked(&keydir_, StripeOf(0));
    ASSERT_OK(locked.shard(0).table.Admit({tombstone_.entry.version.actor}));
    locked.shard(0).table.Upsert(tombstone_);
    collector_.Raise({.hlc = tombstone_.entry.version.hlc});
  }

  void SweepToEnd() {
    collector_.Look(tombstone_);
    collector_.TakeSeen();
    collector_.EndSweep();
  }

  void Checkpoint() {
    KeyDir::Exclusive locked(&keydir_, StripeOf(0));
    std::vector<DirtyEntry> entries;
    locked.shard(0).table.BeginFlush(entries);
    locked.shard(0).table.EndFlush(/*durable=*/true);
    collector_.OnCheckpoint();
  }

  const LocatedEntry tombstone_{.entry = {.version = {.hlc = 1, .actor = base::ActorId{1}},
                                          .record_bytes = kRecordHeaderBytes,
                                          .tombstone = true}};
  KeyDir keydir_;
  HotMemory hot_;
  ValueCache value_cache_{0};
  Collector collector_{{.keydir = &keydir_, .hot = &hot_, .value_cache = &value_cache_}};
};

TEST_F(CollectorTest, WantsASweepUntilItHasEnded) {
  collector_.BeginSweep();
  EXPECT_TRUE(collector_.WantsSweep());
  SweepToEnd();
  EXPECT_FALSE(collector_.WantsSweep());
}

TEST_F(CollectorTest, StillWantsACheckpointWhenTheNextSweepHasBegun) {
  collector_.BeginSweep();
  SweepToEnd();
  collector_.BeginSweep();
  EXPECT_TRUE(collector_.WantsCheckpoint(/*hot_count=*/1));
  Checkpoint();
  EXPECT_FALSE(collector_.WantsCheckpoint(/*hot_count=*/1));
}

TEST_F(CollectorTest, StillWantsAMergeWhenTheNextSweepHasBegun) {
  Checkpoint();
  collector_.BeginSweep();
  SweepToEnd();
  collector_.BeginSweep();
  EXPECT_TRUE(collector_.WantsMerge(/*run_bytes=*/1, Slack(0)));
  collector_.BeginMerge();
  collector_.OnMerged();
  EXPECT_FALSE(collector_.WantsMerge(/*run_bytes=*/1, Slack(0)));
}

}  // namespace
}  // namespace slipstream::storage
