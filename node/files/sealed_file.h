// What the small files of a replica have in common: eight bytes of magic, a CRC32C of all that
// follows, the version of the format, and a body.

#ifndef SLIPSTREAM_NODE_FILES_SEALED_FILE_H_
#define SLIPSTREAM_NODE_FILES_SEALED_FILE_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/io/file_system.h"

namespace slipstream::node {

struct SealedFormat {
  absl::string_view name;  // Of the file.
  absl::string_view magic;
  uint32_t version = 0;  // Unseal also takes the earlier ones, from 1 on.
};

std::string Seal(const SealedFormat& format, absl::string_view body);

// Returns the body, a part of `bytes`. DATA_LOSS if they fail their checks, or have another format.
absl::StatusOr<absl::string_view> Unseal(const SealedFormat& format, absl::string_view bytes);

// Returns all bytes of the file. NOT_FOUND if `directory` has none, DATA_LOSS if it is far too
// long; others as the file system.
absl::StatusOr<std::string> ReadSealedFile(const SealedFormat& format, storage::FileSystem* fs,
                                           absl::string_view directory);

// DATA_LOSS that names the file.
absl::Status SealedFileDamaged(const SealedFormat& format, absl::string_view what);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_FILES_SEALED_FILE_H_
