#include "tests/bench/workload/device_reads.h"

#include <algorithm>
#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "base/status_macros.h"
#include "tests/bench/engine/device.h"
#include "tests/bench/workload/measure.h"

namespace slipstream::bench {
namespace {

// More than Slipstream's log takes for a key.
constexpr uint64_t kFileBytesPerKey = 320;
constexpr double kSeconds = 5;
// A block of the index has 512 of these keys, some 2 KiB, and begins anywhere:
// docs/internals/key_index.md.
constexpr size_t kIndexBlockPages = 2;

}  // namespace

absl::StatusOr<std::vector<ResultRow>> ReadValuesFromDevice(const WorkloadRun& run,
                                                            size_t key_count) {
  SLIP_ASSIGN_OR_RETURN(
      const ResultRow row,
      MeasureDevice({.directory = run.directory,
                     .file_bytes = key_count * kFileBytesPerKey,
                     .depth = run.disk_depth,
                     .seconds = static_cast<int>(std::max(1.0, run.scale * kSeconds))}));
  return std::vector<ResultRow>{row};
}

absl::StatusOr<std::vector<ResultRow>> ReadListsFromDevice(const WorkloadRun& run,
                                                           const DeviceLists& lists) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<DeviceReader> device,
                        DeviceReader::Create(run.directory, lists.key_count * kFileBytesPerKey));
  TimedPart part;
  const auto read_list = [&]() -> absl::Status {
    SLIP_RETURN_IF_ERROR(device->ReadAdjacent(kIndexBlockPages));
    return device->ReadScattered(lists.value_count);
  };
  SLIP_RETURN_IF_ERROR(RunHere(lists.list_count, read_list, part));
  return std::vector<ResultRow>{RowOf(part, run.directory)};
}

}  // namespace slipstream::bench
