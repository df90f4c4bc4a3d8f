// GroupRun: a group of operations of a pipeline, run in order, each with its own outcome.
//
// Writes that follow each other become one write of the engine, each for itself. Once the values
// read fill an answer, further gets are RESOURCE_EXHAUSTED (ANSWER_SIZE).
#ifndef SLIPSTREAM_NODE_SERVICE_GROUP_RUN_H_
#define SLIPSTREAM_NODE_SERVICE_GROUP_RUN_H_

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/version.h"
#include "node/read/read_view.h"
#include "node/service/consistency.h"
#include "node/service/host.h"
#include "node/service/operation.h"
#include "storage/engine_results.h"
#include "storage/entry.h"

namespace slipstream::node {

struct OperationResult {
  absl::Status status = {};
  bool is_absent = false;  // Of a get.
  base::Version version = {};
  std::string value = {};
};

// Not thread-safe. It must live until what it was given to run has run.
class GroupRun {
 public:
  // Errors as CheckBatch and CheckGrants. They end the pipeline.
  static absl::Status Check(absl::Span<const Operation> operations, const Service& service,
                            const Grants& grants);

  // `consistency` must outlive the run. Check has passed `operations`.
  GroupRun(Consistency* consistency, std::vector<Operation> operations);

  // Runs as much as it can without waiting, and returns whether that was all.
  bool RunAtOnce();
  // Runs the rest on a reader, and then `then`. An error says that no reader could be had.
  void RunRest(Then then);
  // In place of these: each operation fails with `status`.
  void Refuse(const absl::Status& status);

  // When all have run: one result for each. The bytes of the request are not needed any more.
  std::vector<OperationResult> TakeResults();
  // As Consistency::WhenReached, for these results. If `then` is told OUTCOME_UNKNOWN, that is the
  // outcome of each operation in written(), and the others stand.
  void WhenReached(Then then) { consistency_.WhenReached(lsn_, std::move(then)); }
  storage::Lsn lsn() const { return lsn_; }
  // The indexes of the operations that wrote.
  const std::vector<size_t>& written() const { return written_; }

 private:
  enum class Reads { kInMemory, kAlsoFromDisk };
  // For kInMemory up to an operation that may have to wait for the disk; returns whether that was
  // all. Consecutive gets from memory share a view, as taking one reads two clocks; `view` is for
  // those at the front.
  bool Run(Reads reads, absl::optional<ReadView> view);
  // The keys of its gets, if the node has to ask other members for them; else none.
  std::vector<absl::string_view> KeysToReadThrough(const ReadView& view) const;
  // Each get that has yet to run is to fail with `status`.
  void RefuseGets(const absl::Status& status);
  void Gather(const Operation& operation);
  // Returns false if that would block. The gathered operations have then not run.
  bool WriteGathered();
  void GetConsecutive();
  void AnswerGet(storage::ReadResult read);

  Consistency& consistency_;
  const Service& service_;
  std::vector<Operation> operations_;
  std::vector<OperationResult> results_;  // Of those that have run or are gathered.
  Behind behind_ = consistency_.behind();
  storage::Lsn lsn_ = 0;
  size_t value_bytes_ = 0;
  std::vector<storage::Mutation> gathered_;  // Writes since the last get.
  std::vector<size_t> written_;              // Those of `gathered_` are the last.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_GROUP_RUN_H_
