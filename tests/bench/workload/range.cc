// range_10: ten keys of one prefix with their values, none of them cached, beside the same reads of
// the device. range_keys, range_versions: all keys in order, alone or with their versions.
// range_all, range_all_rising: with their values, which were put in another order, so that each is
// a read of the device, or in that of the keys. One thread reads one list after the other.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/random.h"
#include "base/status_macros.h"
#include "tests/bench/data_set.h"
#include "tests/bench/engine/engine_under_test.h"
#include "tests/bench/engine/open_engine.h"
#include "tests/bench/process_figures.h"
#include "tests/bench/result_row.h"
#include "tests/bench/workload/device_reads.h"
#include "tests/bench/workload/measure.h"
#include "tests/bench/workload/workload.h"

namespace slipstream::bench {
namespace {

constexpr size_t kRangeKeyCount = 2'000'000;
constexpr size_t kRangeValueBytes = 100;
constexpr size_t kShortListCount = 20'000;
// All keys are listed again until so much time has passed.
constexpr double kLongListsSeconds = 2;

// Where the values come from that are read.
enum class Source {
  kAnywhere,
  kDevice,  // Not from a cache: the device itself is what is compared with.
};

// Opens a store that has `key_count` keys and nothing left to do.
absl::StatusOr<std::unique_ptr<EngineUnderTest>> MakeStore(const WorkloadRun& run,
                                                           const DataSet& data, size_t key_count,
                                                           FillOrder order, Source source) {
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<EngineUnderTest> engine,
                        OpenEngine(run.engine, {.directory = run.directory,
                                                .key_count = key_count,
                                                .value_bytes = kRangeValueBytes}));
  if (source == Source::kDevice && !engine->figures().reads_are_direct) {
    return absl::UnimplementedError("the directory's file system has no direct I/O");
  }
  SLIP_RETURN_IF_ERROR(Fill(*engine, data, key_count, order));
  SLIP_RETURN_IF_ERROR(engine->Settle());
  SLIP_RETURN_IF_ERROR(engine->Compact());
  return engine;
}

// Fails unless `value_count` values were read from the device since it had given `bytes_before`.
absl::Status CheckDeviceWasRead(uint64_t value_count, uint64_t bytes_before) {
  const uint64_t bytes = FiguresOfThisProcess().device_read_bytes - bytes_before;
  if (bytes >= value_count * kRangeValueBytes) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("only ", bytes, " bytes were read from the device for ",
                                          value_count, " values"));
}

absl::StatusOr<std::vector<ResultRow>> ListPrefixes(const WorkloadRun& run) {
  const size_t key_count = run.Scaled(kRangeKeyCount);
  const size_t list_count = run.Scaled(kShortListCount);
  constexpr size_t kCount = BenchKey::kCountWithPrefix;
  if (run.engine == kDevice) {
    return ReadListsFromDevice(
        run, {.key_count = key_count, .list_count = list_count, .value_count = kCount});
  }
  const DataSet data(DataSet::Kind::kIncompressible, kRangeValueBytes, BenchKey::Kind::kRising);
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<EngineUnderTest> engine,
                        MakeStore(run, data, key_count, FillOrder::kShuffled, Source::kDevice));
  const auto make_operation = [&data, key_count](size_t thread_index) {
    base::Random rng(thread_index + 1);
    return [rng, &data, key_count](EngineSession& session) mutable {
      // Not the last prefix, which may have fewer.
      const uint64_t first = rng.Below(key_count / kCount) * kCount;
      return ListAndVerify(session, data,
                           {.first = first,
                            .end = first + kCount,
                            .prefix_bytes = BenchKey::kPrefixBytes,
                            .detail = ListDetail::kValues});
    };
  };
  TimedPart part;
  const uint64_t bytes_before = FiguresOfThisProcess().device_read_bytes;
  SLIP_RETURN_IF_ERROR(RunThreads(*engine, /*thread_count=*/1, list_count, make_operation, part));
  SLIP_RETURN_IF_ERROR(CheckDeviceWasRead(list_count * kCount, bytes_before));
  const ResultRow row = RowOf(part, run.directory);
  SLIP_RETURN_IF_ERROR(engine->Close());
  return std::vector<ResultRow>{row};
}

struct LongList {
  ListDetail detail = ListDetail::kKeys;
  FillOrder fill = FillOrder::kShuffled;
  Source source = Source::kAnywhere;
};

absl::StatusOr<std::vector<ResultRow>> ListAll(const WorkloadRun& run, const LongList& list) {
  const size_t key_count = run.Scaled(kRangeKeyCount);
  if (run.engine == kDevice) return ReadValuesFromDevice(run, key_count);
  const DataSet data(DataSet::Kind::kIncompressible, kRangeValueBytes, BenchKey::Kind::kRising);
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<EngineUnderTest> engine,
                        MakeStore(run, data, key_count, list.fill, list.source));
  const std::unique_ptr<EngineSession> session = engine->NewSession();
  TimedPart part;
  const uint64_t bytes_before = FiguresOfThisProcess().device_read_bytes;
  const auto list_all = [&] {
    return ListAndVerify(*session, data, {.end = key_count, .detail = list.detail});
  };
  while (part.seconds < run.scale * kLongListsSeconds) {
    SLIP_RETURN_IF_ERROR(RunTimed(list_all, part));
    part.operation_count += key_count;
  }
  if (list.source == Source::kDevice) {
    SLIP_RETURN_IF_ERROR(CheckDeviceWasRead(part.operation_count, bytes_before));
  }
  const ResultRow row = RowOf(part, run.directory);
  SLIP_RETURN_IF_ERROR(engine->Close());
  return std::vector<ResultRow>{row};
}

Workload MakeLongList(std::string name, std::vector<std::string> engines, const LongList& list) {
  return {.name = std::move(name),
          .engines = std::move(engines),
          .run = [list](const WorkloadRun& run) { return ListAll(run, list); }};
}

}  // namespace

void AddRangeWorkloads(std::vector<Workload>& workloads) {
  workloads.push_back({.name = "range_10", .engines = {kSlipstream, kDevice}, .run = ListPrefixes});
  workloads.push_back(MakeLongList("range_keys", {kSlipstream, kLevelDb}, {}));
  workloads.push_back(
      MakeLongList("range_versions", {kSlipstream}, {.detail = ListDetail::kVersions}));
  workloads.push_back(MakeLongList("range_all", {kSlipstream, kDevice},
                                   {.detail = ListDetail::kValues, .source = Source::kDevice}));
  workloads.push_back(MakeLongList("range_all_rising", {kSlipstream, kLevelDb},
                                   {.detail = ListDetail::kValues, .fill = FillOrder::kByIndex}));
}

}  // namespace slipstream::bench
