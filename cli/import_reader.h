// ImportReader: gathers the pairs of a file into groups of operations for the pipeline.
#ifndef SLIPSTREAM_CLI_IMPORT_READER_H_
#define SLIPSTREAM_CLI_IMPORT_READER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/pair_reader.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// A group has at most so many operations, and so many bytes of keys and values unless it has only
// one operation.
inline constexpr int kGroupOperationsMax = 1000;
inline constexpr size_t kGroupBytesMax = 128 << 10;

// Not thread-safe.
class ImportReader {
 public:
  // Told what is wrong with a line that is left out.
  using LeaveOut = std::function<void(const absl::Status& fault)>;

  // Without `leave_out`, what is wrong with a line ends the reading. `pairs` must outlive this
  // object.
  ImportReader(PairReader& pairs, ImportMode mode, LeaveOut leave_out)
      : pairs_(pairs), mode_(mode), leave_out_(std::move(leave_out)) {}

  // Puts the next pairs into `group`, and the place of each into `places`; both must be empty. A
  // pair that has expired at `now` is left out, any other gets what is left of its time to live.
  // Returns false when nothing is left. Errors are those of PairReader, when all pairs before them
  // were handed out.
  absl::StatusOr<bool> Next(absl::Time now, v1::PipelineRequest& group,
                            std::vector<uint64_t>& places);

  // All places before this one were handed out or left out.
  uint64_t next_place() const;
  uint64_t expired_count() const { return expired_count_; }

 private:
  // Makes the next pair to send the pending one, if there is none. Returns false at the end.
  absl::StatusOr<bool> Fetch(absl::Time now);
  void AddOperation(v1::PipelineRequest& group) const;

  PairReader& pairs_;
  ImportMode mode_;
  LeaveOut leave_out_;
  Pair pending_;  // Read, but in no group yet, if is_pending_.
  bool is_pending_ = false;
  absl::Status error_;  // Of the line after the last group.
  uint64_t group_count_ = 0;
  uint64_t expired_count_ = 0;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_IMPORT_READER_H_
