// Reads a Folder from the disk, and writes one to it.
#ifndef SLIPSTREAM_CLI_FOLDER_FOLDER_IO_H_
#define SLIPSTREAM_CLI_FOLDER_FOLDER_IO_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/folder/exclusion.h"
#include "cli/folder/folder.h"

namespace slipstream::cli {

// Follows no link. Leaves out the bits of modes beyond kModeMax, and what is `excluded`, but
// never kModesPath.
// FAILED_PRECONDITION names special files, and files that are unreadable, too large or of a bad
// name.
absl::StatusOr<Folder> ReadFolder(const std::string& top,
                                  const std::vector<Exclusion>& excluded = {});

// How a folder on the disk differs from a version, by paths. Modes and owners do not count.
struct Drift {
  std::set<std::string> changed;  // Also those that are missing or unreadable.
  std::set<std::string> foreign;  // Of a foreign folder, only its own path.
};
Drift FindDrift(const std::string& top, const Folder& folder);

// A hash of each path of a version together with what stands there.
using Inventory = std::set<std::string>;
Inventory InventoryOf(const Folder& folder);
// Returns the paths below `top` that `known` lacks, or has otherwise. Of a folder, only its own.
std::set<std::string> FindUnknown(const std::string& top, const Inventory& known);

// Returns a hash of the modes and owners that the paths of `modes` have below `top`.
std::string AccessTo(const std::string& top, const FileModes& modes);

// Gives its owner all rights to a folder, if this user lacks any. Returns whether `path` is a
// folder that this user may now change.
bool OpenToOwner(const std::string& path);

// Makes `top`, which must not exist, in a folder that nobody else can enter. Flushes nothing.
absl::Status WriteFolder(const Folder& folder, const std::string& top);

// FAILED_PRECONDITION if something is mounted at or below `top`.
absl::Status CheckNoMounts(const std::string& top);

// Removes all of `top`, also what is read-only, if it is there and has no mounts. Follows no link.
absl::Status RemoveFolder(const std::string& top);

// Returns UNKNOWN: "cannot `verb` `path`", with the reason in errno.
absl::Status DiskError(const char* verb, const std::string& path);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_FOLDER_IO_H_
