// Crashes a scripted store at every call to the file system, with every mixture of what had not
// been synced, and holds what comes back to the account of what was written.

#include <malloc.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <initializer_list>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/config.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "base/random.h"
#include "base/status_macros.h"
#include "base/testing/sample.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/io/file_system.h"
#include "storage/io/memory_file_system.h"
#include "storage/options.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

using testing::Account;
using testing::AllEntries;
using testing::CheckEntriesAgainstLog;
using testing::ColdOptions;
using testing::kDirectory;
using testing::Noon;
using testing::Script;
using testing::SmallOptions;

// Which mixtures of n unsynced units are tried: all 2^n of them up to so many units, else random
// ones.
constexpr size_t kEnumeratedUnitsMax = 12;

// Returns n: only every n-th call is crashed at, and of its states every n-th is checked. It is
// more than 1 in the sample, and with the sanitizers, which cost a multiple.
uint64_t Stride() {
  if (base::testing::IsSample()) return 7;
#if defined(ABSL_HAVE_THREAD_SANITIZER)
  return 5;
#elif defined(ABSL_HAVE_ADDRESS_SANITIZER)
  return 3;
#else
  return 1;
#endif
}

// Opens what a crash left and holds all that it has to `account` and to the log.
absl::StatusOr<std::unique_ptr<Engine>> Reopen(MemoryFileSystem& fs, const Options& options,
                                               base::Random& rng, Account& account,
                                               std::vector<Entry>& entries) {
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<Engine> engine,
                        Engine::Open(&fs, kDirectory, options, &rng, nullptr));
  entries = AllEntries(*engine);
  SLIP_RETURN_IF_ERROR(account.CheckReopened(*engine, entries));
  return engine;
}

// Reopens what the crash left, twice, and goes on with a write and so many steps of maintenance.
// `account` is a copy for this crash alone.
void CheckCrashed(MemoryFileSystem& fs, Account account, const Options& options,
                  int maintenance_count = 0) {
  base::Random rng(7);
  std::vector<Entry> first_entries;
  std::vector<Entry> entries;
  {
    ASSERT_OK_AND_ASSIGN(const std::unique_ptr<Engine> engine,
                         Reopen(fs, options, rng, account, first_entries));
    ASSERT_OK(CheckEntriesAgainstLog(*engine, first_entries, &fs));
    ASSERT_TRUE(engine->recovery_report().damaged.empty())
        << engine->recovery_report().damaged[0].cause;
  }
  base::Random power(11);
  fs.Crash(&power);
  ASSERT_OK_AND_ASSIGN(std::unique_ptr<Engine> engine, Reopen(fs, options, rng, account, entries));
  ASSERT_EQ(entries, first_entries);
  const Mutation put{.key = "after", .value = "the crash"};
  ASSERT_OK_AND_ASSIGN(const WriteResult result, engine->Write({put}, Atomicity::kEach, Noon()));
  account.Wrote({put}, Atomicity::kEach, result);
  ASSERT_OK_AND_ASSIGN(const Lsn durable_lsn, engine->Flush(Engine::FlushMode::kSync));
  account.Durable(durable_lsn);
  for (int i = 0; i < maintenance_count; ++i) ASSERT_OK(engine->Maintain());
  ASSERT_OK(account.CheckReads(*engine));
  engine.reset();
  fs.Crash(&power);
  ASSERT_OK_AND_ASSIGN(engine, Reopen(fs, options, rng, account, entries));
  ASSERT_OK(CheckEntriesAgainstLog(*engine, entries, &fs));
}

// What is on the disk, in a number.
size_t HashOf(MemoryFileSystem& fs) {
  size_t hash = 0;
  const absl::StatusOr<std::vector<std::string>> names = fs.ListDirectory(kDirectory);
  if (!names.ok()) return hash;
  for (const std::string& name : *names) {
    const std::string contents = fs.Contents(JoinPath(kDirectory, name));
    hash = hash * 31 + std::hash<std::string>()(name);
    hash = hash * 31 + std::hash<std::string>()(contents);
  }
  return hash;
}

// A script and how to crash it.
struct Course {
  const char* name = "";
  Options options;
  uint64_t seed = 0;
  int step_count = 60;
  int maintenance_per_step = 0;
  bool large_transactions = false;
  bool streams = false;
  bool expiring = false;
  bool collecting = false;
  bool filling = false;
  bool lapsing = false;
  size_t write_queue_depth = 1;  // Of the disk: MemoryFileSystem::set_write_queue_depth.
  // In the last of its lives, if nothing crashes.
  uint64_t compacted_segment_count_min = 0;
  uint64_t random_mixture_count = 64;
  int state_count_min = 0;  // Fewer would mean that the course has lost what it was for.
};

void Prepare(const Course& course, Script& script) {
  script.set_maintenance_per_step(course.maintenance_per_step);
  if (course.large_transactions) script.set_large_transactions();
  if (course.streams) script.set_streams();
  if (course.expiring) script.set_expiring();
  if (course.collecting) script.set_collecting();
  if (course.filling) script.set_filling();
  if (course.lapsing) script.set_lapsing();
}

struct StateCounts {
  int all = 0;
  int different = 0;
};

// The shorter test crashes at every call too, but checks only some of the states of each.
uint64_t StateStride() {
  return std::getenv("SLIPSTREAM_FEWER_CRASH_STATES") != nullptr ? 5 : Stride();
}

// Returns how many states a run with these strides must check. A few calls leave most of a course's
// states, and a run that skips calls may miss those: it is held to a part of the average.
int StateCountMin(const Course& course) {
  constexpr uint64_t kSkippedCallsSlack = 16;
  const uint64_t divisor = StateStride() * (Stride() == 1 ? 1 : Stride() * kSkippedCallsSlack);
  return std::max(1, course.state_count_min / static_cast<int>(divisor));
}

// Crashes a course at its calls, one after the other. What a crash leaves that was checked before,
// with the same account, is not checked again.
class CrashRun {
 public:
  explicit CrashRun(const Course& course) : course_(course) {}

  // Stops at the first state that fails.
  StateCounts Everywhere() {
    uint64_t call = 1;
    while (!At(call) && !::testing::Test::HasFailure()) call += Stride();
    return counts_;
  }

 private:
  // Lets everything fail from the `call`-th call on, then loses power. Returns whether the course
  // had ended before.
  bool At(uint64_t call) {
    MemoryFileSystem fs;
    fs.set_write_queue_depth(course_.write_queue_depth);
    fs.InjectFault({.call = call, .lasting = true});
    Script script(&fs, course_.options, course_.seed);
    Prepare(course_, script);
    const absl::Status status = script.Run(course_.step_count, Script::OnError::kStop);
    if (status.ok()) {
      EXPECT_GE(script.engine()->stats().compacted_segment_count,
                course_.compacted_segment_count_min);
    }
    script.DropEngine();
    EXPECT_FALSE(absl::IsInternal(status)) << status;
    base::Random rng(call);
    const size_t unit_count = fs.UnsyncedUnitCount();
    const bool enumerated = unit_count <= kEnumeratedUnitsMax;
    const uint64_t mixture_count =
        enumerated ? uint64_t{1} << unit_count : course_.random_mixture_count;
    for (uint64_t mask = 0; mask < mixture_count && !::testing::Test::HasFailure(); ++mask) {
      if (++state_number_ % StateStride() != 0) continue;
      SCOPED_TRACE(absl::StrCat(course_.name, course_.seed, " call ", call, " mask ", mask));
      const std::unique_ptr<MemoryFileSystem> crashed = fs.Clone();
      if (enumerated) {
        crashed->CrashKeeping([mask](size_t unit) { return (mask >> unit & 1) != 0; });
      } else {
        crashed->Crash(&rng);
      }
      Check(*crashed, script.account());
    }
    return status.ok();
  }

  void Check(MemoryFileSystem& crashed, const Account& account) {
    ++counts_.all;
    if (!seen_.emplace(account.revision(), HashOf(crashed)).second) return;
    ++counts_.different;
    CheckCrashed(crashed, account, course_.options, 5 * course_.maintenance_per_step);
  }

  const Course& course_;
  uint64_t state_number_ = 0;
  StateCounts counts_;
  std::set<std::pair<uint64_t, size_t>> seen_;  // Revisions of the account, disks.
};

// A seed, and how many states it has at least, some three quarters of what it has now: fewer would
// mean that the course has lost what it was for. When the engine changes the calls that it makes,
// mend the figures and add seeds.
struct SeededStates {
  uint64_t seed = 0;
  int state_count_min = 0;
};

void AddCourses(Course course, std::initializer_list<SeededStates> seeds,
                std::vector<Course>& plan) {
  for (const SeededStates& seeded : seeds) {
    course.seed = seeded.seed;
    course.state_count_min = seeded.state_count_min;
    plan.push_back(course);
  }
}

Options WithSync(Options options, SyncPolicy sync) {
  options.sync = sync;
  return options;
}

// Transactions of several frames and segments, and streamed ones, with checkpoints, evictions and
// compaction between; on disks that have several writes under way, too.
void AddTransactions(const Options& compacting, std::vector<Course>& plan) {
  Course transactions{.name = "Transactions",
                      .options = compacting,
                      .step_count = 30,
                      .maintenance_per_step = 2,
                      .large_transactions = true};
  AddCourses(transactions, {{1, 2400}, {2, 430}, {3, 3900}, {4, 690}, {5, 2000}, {6, 6600}}, plan);
  Course queued = transactions;
  queued.name = "QueuedTransactions";
  queued.write_queue_depth = 4;
  AddCourses(queued, {{1, 3500}, {3, 4000}, {5, 2200}}, plan);
  transactions.name = "ColdTransactions";
  transactions.step_count = 14;
  transactions.options = ColdOptions();
  transactions.options.compaction_step_bytes = compacting.compaction_step_bytes;
  AddCourses(transactions, {{1, 9800}, {2, 10'300}, {3, 10'300}, {4, 10'300}}, plan);
  // With streams open while all that goes on.
  Course streams{.name = "Streams",
                 .options = compacting,
                 .step_count = 50,
                 .maintenance_per_step = 4,
                 .streams = true,
                 .compacted_segment_count_min = 1};
  AddCourses(streams, {{1, 6200}, {4, 18'400}, {6, 2500}, {7, 4800}, {8, 2500}}, plan);
  queued = streams;
  queued.name = "QueuedStreams";
  queued.write_queue_depth = 4;
  AddCourses(queued, {{1, 6800}}, plan);
  streams.name = "ColdStreams";
  streams.step_count = 24;
  streams.maintenance_per_step = 3;
  streams.options = ColdOptions();
  streams.options.compaction_step_bytes = compacting.compaction_step_bytes;
  AddCourses(streams, {{1, 24'000}, {2, 17'000}, {5, 19'500}}, plan);
}

// Values that expire, and are dropped by compaction as soon as it comes to them.
void AddExpiring(const Options& compacting, std::vector<Course>& plan) {
  Course expiring{.name = "Expiring",
                  .options = compacting,
                  .maintenance_per_step = 4,
                  .streams = true,
                  .expiring = true,
                  .compacted_segment_count_min = 1};
  AddCourses(expiring, {{1, 6700}, {2, 1200}, {3, 2600}}, plan);
}

// A floor that rises, so that keys leave memory, the runs and the log.
void AddCollecting(const Options& compacting, std::vector<Course>& plan) {
  Course collecting{.name = "Collecting",
                    .options = compacting,
                    .step_count = 40,
                    .maintenance_per_step = 5,
                    .streams = true,
                    .expiring = true,
                    .collecting = true};
  AddCourses(collecting, {{1, 3000}, {2, 11'000}, {3, 14'500}}, plan);
  Course lapsing = collecting;
  lapsing.name = "Lapsing";
  lapsing.streams = false;
  lapsing.lapsing = true;
  AddCourses(lapsing, {{1, 1000}, {2, 1000}}, plan);
  collecting.name = "ColdCollecting";
  collecting.step_count = 24;
  collecting.options = ColdOptions();
  collecting.options.compaction_step_bytes = compacting.compaction_step_bytes;
  AddCourses(collecting, {{1, 16'400}, {2, 32'000}}, plan);
}

// Keys that are discarded, and filled below the floor.
void AddFilling(const Options& compacting, std::vector<Course>& plan) {
  Course filling{.name = "Filling",
                 .options = compacting,
                 .step_count = 40,
                 .maintenance_per_step = 5,
                 .expiring = true,
                 .collecting = true,
                 .filling = true};
  AddCourses(filling, {{22, 6600}, {79, 2500}}, plan);
  filling.name = "ColdFilling";
  filling.step_count = 16;
  filling.options = ColdOptions();
  filling.options.compaction_step_bytes = compacting.compaction_step_bytes;
  AddCourses(filling, {{168, 14'000}}, plan);
}

// All courses: the log alone; weak syncs; compaction in steps of a few records, so that writes,
// kills and restarts come between all of them; keys that leave memory whenever they may.
std::vector<Course> Plan() {
  const Options small = SmallOptions();
  Options compacting = small;
  compacting.compaction_step_bytes = 300;
  const Course compaction{.name = "Compaction",
                          .options = compacting,
                          .maintenance_per_step = 4,
                          .compacted_segment_count_min = 1};
  Course compaction_without_sync = compaction;
  compaction_without_sync.name = "CompactionWithoutSync";
  compaction_without_sync.options.sync = SyncPolicy::kNone;

  std::vector<Course> plan;
  AddCourses({.name = "Hot", .options = small},
             {{1, 1000},
              {2, 770},
              {3, 560},
              {4, 260},
              {5, 300},
              {6, 380},
              {7, 390},
              {8, 990},
              {9, 2100},
              {10, 350},
              {11, 290}},
             plan);
  AddCourses({.name = "SyncInterval", .options = WithSync(small, SyncPolicy::kInterval)},
             {{4, 350}}, plan);
  AddCourses({.name = "SyncNone", .options = WithSync(small, SyncPolicy::kNone)}, {{4, 350}}, plan);
  AddCourses(compaction, {{1, 1000}, {2, 640}, {3, 800}, {4, 510}, {5, 850}, {7, 770}, {8, 670}},
             plan);
  AddCourses(compaction_without_sync, {{1, 1000}, {2, 640}, {4, 750}, {5, 850}, {7, 1200}}, plan);
  AddCourses({.name = "Cold", .options = ColdOptions(), .step_count = 40},
             {{1, 6200}, {2, 10'400}, {3, 9500}, {4, 16'200}, {5, 7000}, {6, 11'000}, {8, 13'400}},
             plan);
  AddTransactions(compacting, plan);
  AddExpiring(compacting, plan);
  AddCollecting(compacting, plan);
  AddFilling(compacting, plan);
  return plan;
}

TEST(CrashPlanTest, HasAHundredThousandStates) {
  int state_count = 0;
  for (const Course& course : Plan()) state_count += course.state_count_min;
  EXPECT_GE(state_count, 100'000);
}

TEST(CrashPlanTest, ExpiringCoursesDropValues) {
  for (const Course& course : Plan()) {
    if (!course.expiring || course.collecting) continue;
    // A later step may overwrite the key, so each length of the course is tried.
    bool has_dropped = false;
    for (auto step_count = course.step_count; step_count > 0 && !has_dropped; --step_count) {
      MemoryFileSystem fs;
      Script script(&fs, course.options, course.seed);
      Prepare(course, script);
      ASSERT_OK(script.Run(step_count, Script::OnError::kStop));
      for (const Entry& entry : AllEntries(*script.engine())) has_dropped |= entry.value_dropped;
    }
    EXPECT_TRUE(has_dropped) << course.name << course.seed;
  }
}

TEST(CrashPlanTest, FillingCoursesDiscardAKeyAndFillOneWithASmallerVersion) {
  for (const Course& course : Plan()) {
    if (!course.filling) continue;
    MemoryFileSystem fs;
    Script script(&fs, course.options, course.seed);
    Prepare(course, script);
    ASSERT_OK(script.Run(course.step_count, Script::OnError::kStop));
    bool discards = false;
    bool goes_back = false;
    for (const absl::string_view key : {"key0", "key1", "key2", "key3"}) {
      const std::vector<Record> history = script.account().HistoryOf(key);
      for (size_t i = 1; i < history.size(); ++i) {
        discards |= history[i].tombstone && history[i].version == history[i - 1].version;
        goes_back |= history[i].version < history[i - 1].version;
      }
    }
    EXPECT_TRUE(discards && goes_back) << course.name << course.seed;
  }
}

class EngineCrashTest : public ::testing::TestWithParam<Course> {
 protected:
  // Each crashed state opens an engine on one thread. To save time, its locks are not searched for
  // cycles, which the other tests do, and its pages are kept for the next one.
  static void SetUpTestSuite() {
    absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
    ::mallopt(M_MMAP_THRESHOLD, 32 << 20);
    ::mallopt(M_TRIM_THRESHOLD, 1 << 30);
  }
};

TEST_P(EngineCrashTest, EveryCallAndEveryMixtureKeepsWhatWasDurable) {
  const StateCounts counts = CrashRun(GetParam()).Everywhere();
  std::printf("%d crashed states, %d of them different\n", counts.all, counts.different);
  EXPECT_GE(counts.all, StateCountMin(GetParam()));
}

INSTANTIATE_TEST_SUITE_P(Courses, EngineCrashTest, ::testing::ValuesIn(Plan()),
                         [](const ::testing::TestParamInfo<Course>& info) {
                           return absl::StrCat(info.param.name, info.param.seed);
                         });

TEST(TornSectorCrashTest, CutsTheTailOff) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    MemoryFileSystem fs;
    base::Random rng(seed);
    Script script(&fs, SmallOptions(), seed);
    ASSERT_OK(script.Run(static_cast<int>(rng.Below(80)), Script::OnError::kStop));
    script.DropEngine();
    fs.Crash(&rng);
    CheckCrashed(fs, script.account(), SmallOptions());
    if (HasFailure()) return;
  }
}

}  // namespace
}  // namespace slipstream::storage
