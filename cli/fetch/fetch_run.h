// FetchSnapshot: brings one snapshot from a node into a directory, across breaks of the connection.
// The rules: docs/slipctl.md, "fetch".
#ifndef SLIPSTREAM_CLI_FETCH_FETCH_RUN_H_
#define SLIPSTREAM_CLI_FETCH_FETCH_RUN_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "cli/fetch/backup_directory.h"
#include "cli/fetch/completeness.h"
#include "cli/terminal/session.h"
#include "node/backup/if_behind.h"
#include "node/backup/snapshot_info.h"
#include "storage/io/file_system.h"

namespace slipstream::cli {

// How often it begins anew after a break. The pauses double, and take the timeout in all.
inline constexpr int kFetchRetriesMax = 7;

struct FetchedSnapshot {
  node::SnapshotInfo info;
  uint64_t moved_bytes = 0;        // Of segments, over the network, in all attempts.
  uint64_t reused_bytes = 0;       // Of segments, that were in the directory before.
  Completeness completeness = {};  // What the node has said of its keys.
};

// Returns when the snapshot is verified, named and durable. Shows progress and warnings on
// session.error. SIGINT and SIGTERM end the process. Errors as Client, AskNodesForBackup and
// storage::CopySnapshot; what has arrived stays for the next time, unless it is damaged or the disk
// is full.
absl::StatusOr<FetchedSnapshot> FetchSnapshot(storage::FileSystem* fs, BackupDirectory& directory,
                                              node::IfBehind if_behind, const Session& session);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FETCH_FETCH_RUN_H_
