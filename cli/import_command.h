// import: many keys from a file or a pipe, at the speed of the pipeline.
#ifndef SLIPSTREAM_CLI_IMPORT_COMMAND_H_
#define SLIPSTREAM_CLI_IMPORT_COMMAND_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "cli/client/client.h"
#include "cli/consistency_flags.h"
#include "cli/import_run.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"
#include "cli/transfer/dialect.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/pair_reader.h"
#include "cli/transfer/text/byte_input.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class ImportCommand {
 public:
  // Adds the command to `line`, which this object must outlive.
  void Register(CommandLine& line);

 private:
  absl::StatusOr<ExitCode> Import(Session& session) const;
  absl::StatusOr<ExitCode> ImportFromRedis(Session& session) const;
  absl::StatusOr<ReadOptions> ParseOptions() const;
  absl::StatusOr<DialectHints> ParseHints() const;
  // Reads all of `input`, and goes back to its start. Returns the first thing that is wrong.
  absl::Status Check(ByteInput& input, const ReadOptions& options, Session& session) const;
  absl::StatusOr<ExitCode> Store(ByteInput& input, const ReadOptions& options, Client& client,
                                 Session& session) const;
  absl::StatusOr<ExitCode> StoreSessions(ByteInput& input, ReadOptions options, Client& client,
                                         Session& session) const;
  void Report(const ImportCounts& counts, const PairReader& pairs, absl::Duration elapsed,
              Session& session) const;
  std::string file_name() const { return file_ == "-" ? "standard input" : file_; }
  // Puts the file's name before the message.
  absl::Status InFile(const absl::Status& status) const;

  std::string file_ = "-";
  bool delete_ = false;
  std::string format_text_ = "auto";
  std::string separator_text_;
  std::string encoding_text_ = "auto";
  std::string from_line_text_ = "1";
  std::string from_entry_text_ = "1";
  std::string key_prefix_;
  ColumnChoice columns_;
  bool heading_ = false;
  bool no_heading_ = false;
  bool sessions_ = false;
  bool merge_ = false;
  bool keep_going_ = false;
  ConsistencyFlags consistency_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_IMPORT_COMMAND_H_
