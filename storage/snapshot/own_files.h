// Which names in a snapshot's directory are Slipstream's. All others are of other programs, such as
// a NAS, a file manager or a script that adds checksums, and nothing reads them.
#ifndef SLIPSTREAM_STORAGE_SNAPSHOT_OWN_FILES_H_
#define SLIPSTREAM_STORAGE_SNAPSHOT_OWN_FILES_H_

#include "absl/strings/string_view.h"

namespace slipstream::storage {

// Returns whether `name` has the form of a snapshot's small files: lower-case letters alone. These
// make no path, and not the name of a segment or of an unfinished file.
bool IsSmallFileName(absl::string_view name);

// Returns whether a snapshot or a node could have a file of this name.
bool IsOwnFileName(absl::string_view name);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_SNAPSHOT_OWN_FILES_H_
