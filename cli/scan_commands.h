// scan and count: which keys there are, and how many.
#ifndef SLIPSTREAM_CLI_SCAN_COMMANDS_H_
#define SLIPSTREAM_CLI_SCAN_COMMANDS_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/consistency_flags.h"
#include "cli/range_flags.h"
#include "cli/snapshot_flag.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class ScanCommands {
 public:
  // Adds the commands to `line`, which this object must outlive.
  void Register(CommandLine& line);

 private:
  void RegisterScan(CommandLine& line);
  void RegisterCount(CommandLine& line);

  absl::StatusOr<ExitCode> Scan(Session& session) const;
  absl::StatusOr<ExitCode> Count(Session& session) const;
  absl::StatusOr<uint64_t> CountOf(const v1::KeyRange& range, const Session& session) const;
  absl::StatusOr<v1::ListRequest> ParseRequest(OutputFormat format) const;
  void Print(const v1::ScanResponse::Item& item, Session& session) const;

  RangeFlags scan_range_;
  RangeFlags count_range_;
  std::string limit_text_;
  std::string order_text_ = "key";
  bool reverse_ = false;
  bool keys_only_ = false;
  ConsistencyFlags consistency_;
  SnapshotFlag snapshot_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_SCAN_COMMANDS_H_
