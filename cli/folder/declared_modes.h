// Which modes the paths of a checkout get on the hosts. The rules: docs/folders.md.
#ifndef SLIPSTREAM_CLI_FOLDER_DECLARED_MODES_H_
#define SLIPSTREAM_CLI_FOLDER_DECLARED_MODES_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/folder/folder.h"

namespace slipstream::cli {

// A folder as it is to be applied.
struct Source {
  Folder folder;
  bool declares_modes = false;
  // The files that are readable only by default, while the checkout cannot tell a private one.
  std::set<std::string> maybe_private = {};
  std::vector<std::string> notes = {};  // For the user.
};

// `checkout` has the modes of the disk. FAILED_PRECONDITION names the wrong lines of its modes
// file, the private paths that have no line, and what looks like that file but would not count.
absl::StatusOr<Source> SettleModes(Folder checkout);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_DECLARED_MODES_H_
