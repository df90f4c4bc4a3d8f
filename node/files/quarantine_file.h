// The bytes of a list of keys in quarantine, between nodes and in the file `quarantine`.
// Layout: docs/internals/accidents.md.
#ifndef SLIPSTREAM_NODE_FILES_QUARANTINE_FILE_H_
#define SLIPSTREAM_NODE_FILES_QUARANTINE_FILE_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/engine_results.h"
#include "storage/io/file_system.h"

namespace slipstream::node {

inline constexpr absl::string_view kQuarantineFileName = "quarantine";
// A node with more keys in quarantine gives no marks by repair.
inline constexpr size_t kQuarantinedMax = 8192;

using QuarantinedKeys = std::vector<storage::QuarantinedKey>;

// Leaves out the names beyond 256 KiB, so that the list fits a message.
std::string PackQuarantined(const QuarantinedKeys& keys);
// INVALID_ARGUMENT if `bytes` are not of PackQuarantined, or have more than kQuarantinedMax keys.
absl::StatusOr<QuarantinedKeys> UnpackQuarantined(absl::string_view bytes);

// Errors as the file system.
absl::Status WriteQuarantineFile(storage::FileSystem* fs, absl::string_view directory,
                                 const QuarantinedKeys& keys);
// NOT_FOUND if there is none, DATA_LOSS if it fails its checks; others as the file system.
absl::StatusOr<QuarantinedKeys> ReadQuarantineFile(storage::FileSystem* fs,
                                                   absl::string_view directory);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_FILES_QUARANTINE_FILE_H_
