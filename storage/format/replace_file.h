// ReplaceFile: a small file that is written anew as a whole.
#ifndef SLIPSTREAM_STORAGE_FORMAT_REPLACE_FILE_H_
#define SLIPSTREAM_STORAGE_FORMAT_REPLACE_FILE_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "storage/io/file_system.h"

namespace slipstream::storage {

// Gives the file `name` in `directory` the content `bytes`, durably: whatever happens, it has its
// old content, if there was any, or the new one. What a crash leaves is under TemporaryName(name).
absl::Status ReplaceFile(FileSystem* fs, absl::string_view directory, absl::string_view name,
                         absl::string_view bytes);

// Creates the file `path` in the place of any other, with the content `bytes`, and syncs that.
absl::Status WriteWholeFile(FileSystem* fs, absl::string_view path, absl::string_view bytes);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_FORMAT_REPLACE_FILE_H_
