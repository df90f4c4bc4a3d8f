// ImportRun: sends the pairs of a file to a node, and knows at any time which lines are surely
// done.
#ifndef SLIPSTREAM_CLI_IMPORT_RUN_H_
#define SLIPSTREAM_CLI_IMPORT_RUN_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/client/client.h"
#include "cli/import_reader.h"
#include "cli/mirror/mirror_warnings.h"
#include "cli/sessions/session_writer.h"
#include "cli/terminal/interrupt.h"
#include "cli/terminal/progress.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/pair_reader.h"
#include "cli/transfer/text/byte_input.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

enum class OnFault {
  kStop,
  kLeaveOut,  // Says what is wrong with the line, and goes on.
};

// Not thread-safe.
class ImportRun {
 public:
  struct Options {
    ImportMode mode = ImportMode::kPut;
    OnFault on_fault = OnFault::kStop;
    std::string file_name;  // For messages.
    MirrorWarnings warnings = {};
  };

  // All must outlive this object. `input` is what `pairs` reads.
  ImportRun(PairReader& pairs, const ByteInput& input, Client& client, Progress& progress,
            const Options& options);

  // Sends all pairs and waits until the node has them. An error says how far it came and how to go
  // on from there; CANCELLED if `interrupt` notes a signal.
  absl::Status Run(const Interrupt& interrupt);

  ImportCounts counts() const;
  // Returns a narrow range that holds all keys that were sent; nothing if none was.
  std::optional<v1::KeyRange> SentRange() const;

 private:
  struct Sent {
    uint64_t place = 0;
    bool is_delete = false;
  };

  bool SendNext(v1::PipelineRequest& group);
  absl::Status TakeResults(const v1::PipelineResponse& response);
  absl::Status TakeResult(const v1::PipelineResponse::Result& result, const Sent& sent);
  void LeaveOut(const absl::Status& fault);
  // Puts the file's name before the message.
  absl::Status InFile(const absl::Status& status) const;
  // Adds to `status` which lines are done.
  absl::Status WithProgress(const absl::Status& status) const;

  PairReader& pairs_;
  const ByteInput& input_;
  Client& client_;
  Progress& progress_;
  Options options_;
  ImportReader reader_;
  absl::Status read_;  // How reading ended.
  // The operations that are not answered yet, a list for each group.
  std::deque<std::vector<Sent>> in_flight_;
  uint64_t unsure_place_ = 0;  // Of the operation that was refused; 0: none was.
  std::string least_key_;      // Of those that were sent.
  std::string greatest_key_;
  uint64_t done_count_ = 0;
  uint64_t deleted_count_ = 0;  // Of those that are done.
  uint64_t sent_bytes_ = 0;
  uint64_t left_out_count_ = 0;
  uint64_t superseded_count_ = 0;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_IMPORT_RUN_H_
