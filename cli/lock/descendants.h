// The processes below this one, as /proc shows them. A process that calls these is a subreaper, so
// that none gets away by outliving its parent. Process groups would not do: a shell with job
// control, timeout(1) and setsid(1) all leave theirs.
#ifndef SLIPSTREAM_CLI_LOCK_DESCENDANTS_H_
#define SLIPSTREAM_CLI_LOCK_DESCENDANTS_H_

#include <sys/types.h>

#include <vector>

#include "absl/status/status.h"

namespace slipstream::cli {

// FAILED_PRECONDITION unless /proc numbers processes as this one does. The others rely on that.
absl::Status CheckProcessTable();

// Returns parents before their children. Leaves out `spared`, and all below those.
std::vector<pid_t> ListDescendants(const std::vector<pid_t>& spared = {});

// Returns the descendants whose input is a pipe, but for this process's own input.
std::vector<pid_t> ListPipeReaders();

// Returns those of them to whose pipe no descendant writes any more. Such a *filter* has all its
// input, and is about to write the last of its output, as gzip is after `dump > >(gzip >file)` has
// ended.
std::vector<pid_t> ListFilters();

// Kills the descendants but for `spared`, and takes the exit status of every child that has ended.
// Returns whether they were gone within some seconds: one may be another user's, or wait for a
// device.
bool KillDescendants(const std::vector<pid_t>& spared = {});

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_LOCK_DESCENDANTS_H_
