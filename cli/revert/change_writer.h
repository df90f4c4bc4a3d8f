// ChangeWriter: carries out the plan of a revert, a batch at a time.
//
// It reads the keys of a batch again, saves what they hold, and then writes on the condition that
// they still hold it. So it replaces only what the plan has counted and the undo file has. A key
// that a client has written since the plan is left alone, as if that write had come after the
// revert.
#ifndef SLIPSTREAM_CLI_REVERT_CHANGE_WRITER_H_
#define SLIPSTREAM_CLI_REVERT_CHANGE_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/client/client.h"
#include "cli/revert/change.h"
#include "cli/revert/plan.h"
#include "cli/revert/revert_node.h"
#include "cli/revert/undo_file.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// What has become of the changes of a plan so far.
struct RevertOutcome {
  uint64_t written_count() const;

  ByKind<uint64_t> written;
  KeyTally changed_meanwhile;
  uint64_t expired_count = 0;     // Of the snapshot, which have expired since the plan.
  uint64_t superseded_count = 0;  // Written, but a member had a greater version.
};

// Not thread-safe.
class ChangeWriter {
 public:
  // All three must outlive this object.
  ChangeWriter(ChangeQueue* queue, RevertNode* node, UndoFile* undo);

  // Tries one batch; returns false if no change was left. Nothing may follow an error.
  absl::StatusOr<bool> Step();

  const RevertOutcome& outcome() const { return outcome_; }

 private:
  // What is done with the first few of the pending changes.
  struct Batch {
    size_t change_count = 0;
    v1::TransactRequest request;
    std::string undo_lines;
    RevertOutcome outcome;  // If the request succeeds.
  };

  // Returns how many of the pending changes fit in a batch, having fetched enough of them.
  absl::StatusOr<size_t> Gather();
  // Returns the end of the pending changes that are joined to the one at `index`.
  size_t EndOfJoined(size_t index) const;
  absl::StatusOr<Batch> Prepare(size_t change_count);
  void AddTo(Batch& batch, const Change& change, const v1::MultiGetResponse::Item& held) const;
  // ABORTED if a key has changed since it was read; then nothing is written, nor saved.
  absl::Status Write(Batch& batch);

  ChangeQueue& queue_;
  RevertNode& node_;
  UndoFile& undo_;
  std::deque<Change> pending_;  // At most a batch, a session and one change.
  size_t batch_keys_max_;
  RevertOutcome outcome_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REVERT_CHANGE_WRITER_H_
