// ExternalSorter: a merge sort of any number of rows in bounded memory.
//
// Rows are gathered in memory. Each time that is full, they go to a scratch file as one sorted run,
// and in the end the runs are merged. Rows that fit in memory touch no disk.
#ifndef SLIPSTREAM_CLI_OFFLINE_EXTERNAL_SORTER_H_
#define SLIPSTREAM_CLI_OFFLINE_EXTERNAL_SORTER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "cli/offline/scratch_file.h"
#include "storage/snapshot/snapshot_reader.h"

namespace slipstream::cli {

struct SortOptions {
  bool is_descending = false;
  size_t run_bytes_max = 8 << 20;  // A single row may be longer.
  // So many runs are merged at a time, each through a buffer of 32 KiB. At least 2.
  size_t fan_in_max = 256;
};

// Errors are those of ScratchFile. Not thread-safe.
class ExternalSorter final : public storage::RowSorter {
 public:
  explicit ExternalSorter(const SortOptions& options = {});
  ~ExternalSorter() override;

  absl::Status Add(const Row& row) override;
  absl::StatusOr<absl::optional<Row>> Next() override;

 private:
  class Merge;
  // A row in memory.
  struct Slot {
    uint64_t key_prefix;  // Decides most comparisons without a look at the row.
    size_t offset;
  };
  // Sorted rows in the file.
  struct Run {
    uint64_t begin;
    uint64_t end;
  };

  Row RowOf(const Slot& slot) const;
  void SortSlots();
  // Moves the rows in memory to a new run.
  absl::Status Spill();
  // Makes one run of each `fan_in_max`, in a new file.
  absl::Status MergeRuns();
  absl::Status EndAdding();

  const SortOptions options_;
  bool is_adding_ = true;
  std::string rows_;
  std::vector<Slot> slots_;
  size_t next_slot_index_ = 0;
  std::unique_ptr<ScratchFile> file_;
  std::vector<Run> runs_;         // As they were added.
  std::unique_ptr<Merge> merge_;  // Null while all rows are in memory.
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_OFFLINE_EXTERNAL_SORTER_H_
