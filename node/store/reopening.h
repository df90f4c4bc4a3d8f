// The changes to a data directory that cannot be made while its store is open. The node notes one
// in its file `members`, and its owner opens the store again. That file is replaced last, so after
// a crash the next start finishes the change.
#ifndef SLIPSTREAM_NODE_STORE_REOPENING_H_
#define SLIPSTREAM_NODE_STORE_REOPENING_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "storage/io/file_system.h"
#include "storage/options.h"

namespace slipstream::node {

// Does what MembersFile::reopening asks for, if anything:
// * kStartOver moves the store to a folder below `set-aside`, where it can be opened by itself. The
// new store gets the old one's cluster name through `options`.
// * kDropFloor makes the store one that has never collected, and has no marks. It keeps its keys.
// Errors as the file system.
absl::Status PrepareReopening(storage::FileSystem* fs, absl::string_view directory,
                              storage::Options& options);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_REOPENING_H_
