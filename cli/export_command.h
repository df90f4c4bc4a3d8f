// export: keys as a file that import reads back exactly.
#ifndef SLIPSTREAM_CLI_EXPORT_COMMAND_H_
#define SLIPSTREAM_CLI_EXPORT_COMMAND_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/client/client.h"
#include "cli/consistency_flags.h"
#include "cli/range_flags.h"
#include "cli/snapshot_flag.h"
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
  // The keys to write: those of a node, or of a snapshot.
  struct Source {
    std::shared_ptr<Client> client = nullptr;  // Of a node. `list` has it too.
    std::function<absl::Status(Client::TakeItems take)> list = nullptr;
    std::optional<uint64_t> key_count = std::nullopt;  // If it is known.
  };

  absl::StatusOr<ExitCode> Export(Session& session) const;
  absl::StatusOr<PairFormat> ChooseFormat() const;
  absl::StatusOr<Source> OpenNode(const v1::ListRequest& request,
                                  const std::vector<v1::KeyRange>& ranges, Session& session) const;
  absl::StatusOr<Source> OpenSnapshot(const v1::ListRequest& request, Session& session) const;
  absl::StatusOr<Amount> WriteFile(const Source& source, PairFormat format,
                                   const Interrupt& interrupt, Session& session) const;
  // Hands the text of all pairs to `write`, in pieces. CANCELLED if `interrupt` notes a signal.
  absl::StatusOr<Amount> WritePairs(const Source& source, PairFormat format,
                                    const Interrupt& interrupt, Session& session,
                                    const Write& write) const;

  std::string file_ = "-";
  std::string format_text_;
  bool spreadsheet_ = false;
  RangeFlags range_;
  bool sessions_ = false;
  bool force_ = false;
  ConsistencyFlags consistency_;
  SnapshotFlag snapshot_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_EXPORT_COMMAND_H_
