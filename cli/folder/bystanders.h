// What others have in a folder that sync replaces: files of their own, and processes.
#ifndef SLIPSTREAM_CLI_FOLDER_BYSTANDERS_H_
#define SLIPSTREAM_CLI_FOLDER_BYSTANDERS_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>

#include "absl/status/statusor.h"

namespace slipstream::cli {

// The newest one stays, whatever its size.
inline constexpr size_t kAsidesMax = 10;
inline constexpr uint64_t kAsideBytesMax = 256 << 20;

// Moves `paths` from below `top` into a new folder within `store`, and returns that. It removes the
// oldest ones beyond the bounds.
absl::StatusOr<std::string> SetAside(const std::string& top, const std::set<std::string>& paths,
                                     const std::string& store);

// Returns "nginx (pid 12)" for a process whose working directory is in `top`; empty if none is
// seen.
std::string FindProcessWithin(const std::string& top);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_BYSTANDERS_H_
