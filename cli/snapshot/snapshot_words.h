// How the commands that deal with snapshots take a path, and how they tell of a snapshot. What a
// snapshot says of itself is escaped here.
#ifndef SLIPSTREAM_CLI_SNAPSHOT_SNAPSHOT_WORDS_H_
#define SLIPSTREAM_CLI_SNAPSHOT_SNAPSHOT_WORDS_H_

#include <cstdint>
#include <ostream>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "cli/terminal/json.h"
#include "node/backup/snapshot_info.h"

namespace slipstream::cli {

// A node reads its whole log for a snapshot.
inline constexpr absl::Duration kSnapshotTimeout = absl::Minutes(10);

// Returns `path` as a process with another working directory must be told it, without "." and a
// slash at its end. A usage error if it is empty.
absl::StatusOr<std::string> AbsolutePath(const std::string& path);

// Returns "2026-01-31 12:00:00 UTC".
std::string DescribeMoment(const node::SnapshotInfo& info);

// Returns "made 2026-01-31 12:00:00 UTC by node n1 at 10.0.0.1:7400 on host db1, of cluster shop
// (id 0123456789abcdef)", without the parts that the snapshot does not know.
std::string DescribeOrigin(const node::SnapshotInfo& info);

// Writes a warning to `error` if the node of the snapshot was behind, or had lost records.
void WarnIfIncomplete(const node::SnapshotInfo& info, std::ostream& error);
// Gives only the warning that damage has cost the snapshot in `path` `count` records, if any.
void WarnOfLostRecords(const std::string& path, uint64_t count, std::ostream& error);

// Returns its path, root and number of keys, all of DescribeOrigin, and why it was forced.
Json SnapshotJson(const node::SnapshotInfo& info);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_SNAPSHOT_SNAPSHOT_WORDS_H_
