// The boot clock, by which all times of a lock are counted. Unlike the steady clock it goes on
// while the machine is suspended, as the lock's time to live does in the cluster.
#ifndef SLIPSTREAM_CLI_LOCK_BOOT_CLOCK_H_
#define SLIPSTREAM_CLI_LOCK_BOOT_CLOCK_H_

#include <vector>

#include "absl/time/time.h"

namespace slipstream::cli {

// Returns the time since the machine was started. May be called by the handler of a signal.
absl::Duration BootNow();

// Waits for one of `descriptors` to be readable, until `deadline` on the boot clock at most. May
// return earlier.
void AwaitReadable(const std::vector<int>& descriptors, absl::Duration deadline);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_LOCK_BOOT_CLOCK_H_
