// ShareFileSystem: the file system of this machine, for a directory that may be a network share.
// Some shares cannot sync a directory, and their server decides when a new name is durable. That is
// good enough for a backup, whereas a node refuses to keep its data there.
#ifndef SLIPSTREAM_CLI_FETCH_SHARE_FILE_SYSTEM_H_
#define SLIPSTREAM_CLI_FETCH_SHARE_FILE_SYSTEM_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "storage/io/posix_file_system.h"

namespace slipstream::cli {

// Thread-safe.
class ShareFileSystem final : public storage::PosixFileSystem {
 public:
  // Succeeds also where there is no such operation, but not where it fails.
  absl::Status SyncDirectory(absl::string_view path) override;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FETCH_SHARE_FILE_SYSTEM_H_
