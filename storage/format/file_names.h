// Which names in a data directory belong to its store.
#ifndef SLIPSTREAM_STORAGE_FORMAT_FILE_NAMES_H_
#define SLIPSTREAM_STORAGE_FORMAT_FILE_NAMES_H_

#include "absl/strings/string_view.h"

namespace slipstream::storage {

// The folder in which a node keeps what it has discarded. The engine never looks into it.
inline constexpr absl::string_view kSetAsideDirectoryName = "set-aside";

// Whether `name` is that of a finished file of the engine.
bool IsStoreFileName(absl::string_view name);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_FORMAT_FILE_NAMES_H_
