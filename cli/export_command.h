// export: keys as a file that import reads back exactly.
#ifndef SLIPSTREAM_CLI_EXPORT_COMMAND_H_
#define SLIPSTREAM_CLI_EXPORT_COMMAND_H_

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/client/client.h"
#include "cli/consistency_flags.h"
#include "cli/range_flags.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/interrupt.h"
#include "cli/terminal/progress.h"
#include "cli/terminal/session.h"
#include "cli/transfer/pair.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class ExportCommand {
 public:
  // Adds the command to `line`, which this object must outlive.
  void Register(CommandLine& line);

 private:
  using Write = std::function<absl::Status(absl::string_view bytes)>;
  struct Selection {
    v1::KeyRange range;
    PairFormat format = PairFormat::kJsonLines;
  };

  absl::StatusOr<ExitCode> Export(Session& session) const;
  absl::StatusOr<Amount> WriteFile(Client& client, const Selection& selection,
                                   const Interrupt& interrupt, Session& session) const;
  // Hands the text of all pairs to `write`, in pieces. CANCELLED if `interrupt` notes a signal.
  absl::StatusOr<Amount> WritePairs(Client& client, const Selection& selection,
                                    const Interrupt& interrupt, Session& session,
                                    const Write& write) const;

  std::string file_ = "-";
  std::string format_text_ = "jsonl";
  RangeFlags range_;
  bool force_ = false;
  ConsistencyFlags consistency_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_EXPORT_COMMAND_H_
