#include "node/threads/commit_queue.h"

#include <array>
#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/blocking_counter.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "node/threads/real_clock.h"
#include "node/threads/round/late_wakes.h"
#include "storage/engine.h"
#include "storage/io/memory_file_system.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using storage::Engine;
using storage::MemoryFileSystem;
using storage::SyncPolicy;

class CommitQueueTest : public ::testing::Test {
 protected:
  void Open(const CommitOptions& options) {
    storage::Options storage;
    storage.sync = options.sync;
    storage.segment_bytes = 8 << 20;
    absl::StatusOr<std::unique_ptr<Engine>> engine =
        Engine::Open(&disk_, "/data", storage, &rng_, nullptr);
    SLIP_CHECK_OK(engine.status());
    engine_ = *std::move(engine);
    queue_ = std::make_unique<CommitQueue>(engine_.get(), options,
                                           [this](const absl::Status&) { failed_.Notify(); });
  }

  storage::Lsn Put(const std::string& key) {
    const storage::Mutation mutation{.key = key, .value = "value"};
    const absl::StatusOr<storage::WriteResult> result =
        engine_->Write({&mutation, 1}, storage::Atomicity::kEach, absl::UnixEpoch());
    EXPECT_OK(result);
    return result.ok() ? result->lsn : 0;
  }

  // Opens with a first record durable, so that the first segment is there.
  void OpenInUse(const CommitOptions& options) {
    Open(options);
    Put("first");
    EXPECT_OK(engine_->Flush(Engine::FlushMode::kSync));
  }

  // Waits for the answer for `lsn`.
  absl::Status Await(storage::Lsn lsn) {
    absl::Status status;
    absl::Notification answered;
    queue_->RunWhenDurable(lsn, [&](const absl::Status& answer) {
      status = answer;
      answered.Notify();
    });
    answered.WaitForNotification();
    return status;
  }

  MemoryFileSystem disk_;
  base::Random rng_{1};
  std::unique_ptr<Engine> engine_;
  absl::Notification failed_;
  std::unique_ptr<CommitQueue> queue_;
};

TEST_F(CommitQueueTest, ACallerThatMayWaitFlushesAndAnswersItself) {
  OpenInUse({});
  const storage::Lsn lsn = Put("a");
  std::thread::id answerer;
  const auto answer = [&answerer](const absl::Status& status) {
    EXPECT_OK(status);
    answerer = std::this_thread::get_id();
  };
  queue_->FlushAndRun(lsn, answer, CommitQueue::OnHang::kWait);
  EXPECT_EQ(answerer, std::this_thread::get_id());
  EXPECT_GE(engine_->durable_lsn(), lsn);
}

TEST_F(CommitQueueTest, TheAnswersOfARoundGetTheirFlushWhenItEnds) {
  OpenInUse({});
  absl::Notification answered;
  {
    const LateWakes round(SteadyNow);
    queue_->RunWhenDurable(Put("a"), [](const absl::Status& status) { EXPECT_OK(status); });
    queue_->RunWhenDurable(Put("b"), [&answered](const absl::Status&) { answered.Notify(); });
  }
  answered.WaitForNotification();
  EXPECT_EQ(engine_->durable_lsn(), engine_->appended_lsn());
}

// Holds the first two writes to a file.
class HeldWrites {
 public:
  explicit HeldWrites(MemoryFileSystem* disk) : disk_(disk) {
    disk_->set_write_hook([this] {
      const size_t index = started_count_++;
      if (index >= writes_.size()) return;
      writes_[index].started.Notify();
      writes_[index].released.WaitForNotification();
    });
  }
  ~HeldWrites() { disk_->set_write_hook(nullptr); }

  void AwaitStart(size_t index) { writes_[index].started.WaitForNotification(); }
  void Release(size_t index) { writes_[index].released.Notify(); }

 private:
  struct Write {
    absl::Notification started;
    absl::Notification released;
  };

  MemoryFileSystem* const disk_;
  std::atomic<size_t> started_count_ = 0;
  std::array<Write, 2> writes_;
};

TEST_F(CommitQueueTest, AnswersAtOnceWhatIsDurable) {
  Open({});
  bool answered = false;
  queue_->RunWhenDurable(0, [&answered](const absl::Status& status) { answered = status.ok(); });
  EXPECT_TRUE(answered);
}

TEST_F(CommitQueueTest, AnswersWhenTheRecordIsDurable) {
  Open({});
  const storage::Lsn lsn = Put("key");
  EXPECT_LT(engine_->durable_lsn(), lsn);
  EXPECT_OK(Await(lsn));
  EXPECT_GE(engine_->durable_lsn(), lsn);
}

TEST_F(CommitQueueTest, OneSyncCarriesManyAnswers) {
  OpenInUse({});
  constexpr int kCount = 1000;
  std::vector<storage::Lsn> lsns;
  for (int i = 0; i < kCount; ++i) lsns.push_back(Put(absl::StrCat(i)));
  const uint64_t syncs_before = engine_->stats().sync_count;
  absl::BlockingCounter left(kCount);
  std::atomic<int> ok_count = 0;
  for (const storage::Lsn lsn : lsns) {
    queue_->RunWhenDurable(lsn, [this, lsn, &left, &ok_count](const absl::Status& status) {
      if (status.ok() && engine_->durable_lsn() >= lsn) ok_count.fetch_add(1);
      left.DecrementCount();
    });
  }
  left.Wait();
  EXPECT_EQ(ok_count.load(), kCount);
  EXPECT_EQ(engine_->stats().sync_count, syncs_before + 1);
}

TEST_F(CommitQueueTest, NextFlushDoesNotWaitForTheOneUnderWay) {
  OpenInUse({});
  HeldWrites held(&disk_);
  std::array<absl::Notification, 2> answered;
  for (size_t i = 0; i < answered.size(); ++i) {
    queue_->RunWhenDurable(Put("key"), [&answered, i](const absl::Status& status) {
      EXPECT_OK(status);
      answered[i].Notify();
    });
    held.AwaitStart(i);
  }
  held.Release(1);
  for (const absl::Notification& each : answered) EXPECT_FALSE(each.HasBeenNotified());
  held.Release(0);
  for (const absl::Notification& each : answered) each.WaitForNotification();
}

TEST_F(CommitQueueTest, NextFlushStartsWhenAsMuchWaitsAsIsUnderWay) {
  OpenInUse({});
  const uint64_t syncs_before = engine_->stats().sync_count;
  HeldWrites held(&disk_);
  absl::BlockingCounter left(3);
  const auto answer = [&left](const absl::Status& status) {
    EXPECT_OK(status);
    left.DecrementCount();
  };
  Put("key");
  queue_->RunWhenDurable(Put("key"), answer);
  held.AwaitStart(0);
  queue_->RunWhenDurable(Put("key"), answer);
  queue_->RunWhenDurable(Put("key"), answer);
  held.AwaitStart(1);
  held.Release(1);
  held.Release(0);
  left.Wait();
  EXPECT_EQ(engine_->stats().sync_count, syncs_before + 2);
}

// An answer that comes as its record becomes durable belongs to no flush any more.
TEST_F(CommitQueueTest, NoAnswerIsLostBetweenFlushes) {
  OpenInUse({});
  std::vector<std::thread> writers;
  for (int writer = 0; writer < 6; ++writer) {
    writers.emplace_back([this, writer] {
      const std::string key = absl::StrCat("key", writer);
      for (int i = 0; i < 500; ++i) {
        const storage::Lsn lsn = Put(key);
        EXPECT_OK(Await(lsn));
        EXPECT_GE(engine_->durable_lsn(), lsn);
      }
    });
  }
  for (std::thread& writer : writers) writer.join();
  EXPECT_EQ(engine_->durable_lsn(), engine_->appended_lsn());
}

TEST_F(CommitQueueTest, AHangEndsOnlyTheAnswersThatAskForIt) {
  DiskWatch watch;
  OpenInUse({.disk = &watch});
  HeldWrites held(&disk_);
  const storage::Lsn lsn = Put("key");
  absl::Notification answered;
  queue_->RunWhenDurable(lsn, [&answered](const absl::Status& status) {
    EXPECT_OK(status);
    answered.Notify();
  });
  held.AwaitStart(0);
  absl::BlockingCounter refused(2);
  const auto expect_refusal = [&refused](const absl::Status& status) {
    EXPECT_EQ(base::ReasonOf(status), "DISK_HANGS");
    refused.DecrementCount();
  };
  queue_->RunWhenDurable(lsn, expect_refusal, CommitQueue::OnHang::kRefuse);
  while (!watch.hangs()) watch.Look(DiskWatch::Space::kEnough);
  queue_->NoteHang();
  queue_->RunWhenDurable(lsn, expect_refusal, CommitQueue::OnHang::kRefuse);
  refused.Wait();
  EXPECT_FALSE(answered.HasBeenNotified());
  held.Release(0);
  answered.WaitForNotification();
  queue_->Stop();
}

TEST_F(CommitQueueTest, StopAnswersWhatWaits) {
  Open({});
  const storage::Lsn lsn = Put("key");
  absl::Status status = absl::UnknownError("not answered");
  queue_->RunWhenDurable(lsn, [&status](const absl::Status& answer) { status = answer; });
  queue_->Stop();
  EXPECT_OK(status);
}

TEST_F(CommitQueueTest, FailureIsTheAnswerToAllAndIsReported) {
  OpenInUse({});
  disk_.InjectFault({.operation = MemoryFileSystem::Operation::kSyncData, .lasting = true});
  const storage::Lsn lsn = Put("key");
  // First what waits for the flush that fails, then what has failed already.
  for (int turn = 0; turn < 2; ++turn) {
    const absl::Status status = Await(lsn);
    EXPECT_THAT(status, StatusIs(absl::StatusCode::kUnavailable));
    EXPECT_EQ(base::ReasonOf(status), base::kReasonEngineFailed);
  }
  failed_.WaitForNotification();
}

TEST_F(CommitQueueTest, WeakerPoliciesSyncOnlyForAnAnswerThatWaits) {
  Open({.sync = SyncPolicy::kInterval, .interval = absl::Hours(1)});
  const storage::Lsn lsn = Put("key");
  EXPECT_OK(Await(0));
  EXPECT_LT(engine_->durable_lsn(), lsn);
  EXPECT_OK(Await(lsn));
  EXPECT_EQ(engine_->durable_lsn(), lsn);
}

TEST_F(CommitQueueTest, WritesOutBeforeTheIntervalWhenMuchIsAppended) {
  OpenInUse(
      {.sync = SyncPolicy::kInterval, .interval = absl::Hours(1), .write_bytes_target = 1000});
  disk_.InjectFault({.operation = MemoryFileSystem::Operation::kWrite, .lasting = true});
  Put("key");
  queue_->NoteAppended(999);
  EXPECT_FALSE(failed_.HasBeenNotified());
  queue_->NoteAppended(1);
  // The write that it leads to is seen by its failure.
  failed_.WaitForNotification();
}

// Some file systems need space even to write within a file.
TEST_F(CommitQueueTest, WhatFoundNoSpaceIsFlushedAgainForWhoAsksNext) {
  disk_.CopyOnWrite();
  OpenInUse({.sync = SyncPolicy::kAlways});
  const storage::Lsn lsn = Put("waits for space");
  disk_.set_capacity_bytes(disk_.used_bytes());
  EXPECT_THAT(Await(lsn), StatusIs(absl::StatusCode::kResourceExhausted));
  EXPECT_THAT(Await(lsn), StatusIs(absl::StatusCode::kResourceExhausted));
  disk_.set_capacity_bytes(UINT64_MAX);
  EXPECT_OK(Await(lsn));
}

}  // namespace
}  // namespace slipstream::node
