// ReplaceFile: a small file that is written anew as a whole. It may have a spare: a file of zeros
// that keeps space for its next content, even when another program has filled the disk.
#ifndef SLIPSTREAM_STORAGE_FORMAT_REPLACE_FILE_H_
#define SLIPSTREAM_STORAGE_FORMAT_REPLACE_FILE_H_

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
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

// What follows the name of a file in that of its spare.
inline constexpr absl::string_view kSpareSuffix = ".spare";

// Gives the file `path`, which is about `file_bytes` long, a spare unless it has one that is large
// enough. Errors as the file system.
absl::Status KeepSpare(FileSystem* fs, const std::string& path, uint64_t file_bytes);

// Runs `replace`, which replaces the file `path`. If the disk is full, it gives the spare up, runs
// `replace` again, and makes a new spare of the space that is left, if that is enough.
absl::Status ReplaceWithSpare(FileSystem* fs, const std::string& path, uint64_t file_bytes,
                              absl::FunctionRef<absl::Status()> replace);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_FORMAT_REPLACE_FILE_H_
