// How much memory and how many cores this process may use: the machine's, or what its container or
// service is allowed.
#ifndef SLIPSTREAM_NODE_DAEMON_MACHINE_LIMITS_H_
#define SLIPSTREAM_NODE_DAEMON_MACHINE_LIMITS_H_

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/types/optional.h"

namespace slipstream::node {

// Returns the content of a file, or nothing if it cannot be read.
using ReadText = absl::FunctionRef<absl::optional<std::string>(const std::string& path)>;

// Returns the least memory limit of the control groups that this process is in, from its own up to
// the root, of version 2 and 1 (cgroups(7)); nothing if none has one.
absl::optional<uint64_t> CgroupMemoryLimit(ReadText read);

// Returns the machine's memory, or the control groups' limit if that is less; 0 if the system does
// not tell.
uint64_t MemoryForThisProcess();

// As CgroupMemoryLimit, for their quotas of CPU time. A part of a core counts as one.
absl::optional<uint64_t> CgroupCoreLimit(ReadText read);

// Returns on how many cores this process may run, or the control groups' limit if that is less.
uint64_t CoresForThisProcess();

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DAEMON_MACHINE_LIMITS_H_
