// OriginFile: the file `origin` of a snapshot, which says where it was made, and whether its node
// was behind. A snapshot is whole without it. Layout: docs/internals/storage_format.md, "Snapshot".
#ifndef SLIPSTREAM_NODE_BACKUP_ORIGIN_FILE_H_
#define SLIPSTREAM_NODE_BACKUP_ORIGIN_FILE_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/io/file_system.h"

namespace slipstream::node {

inline constexpr absl::string_view kOriginFileName = "origin";
inline constexpr absl::string_view kOriginMagic = "SLIPORIG";

// The texts may hold any bytes.
struct OriginFile {
  uint64_t cluster_id = 0;  // 0: the node was in no epoch.
  std::string host_name;
  std::string endpoint;
  std::string problem;  // Why the node would have refused, had it not been forced; empty: none.
  friend bool operator==(const OriginFile&, const OriginFile&) = default;
};

std::string EncodeOriginFile(const OriginFile& file);
// DATA_LOSS if `bytes` fail their checks, or are of another format.
absl::StatusOr<OriginFile> DecodeOriginFile(absl::string_view bytes);
// NOT_FOUND if `directory` has none; others as DecodeOriginFile and the file system.
absl::StatusOr<OriginFile> ReadOriginFile(storage::FileSystem* fs, absl::string_view directory);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_BACKUP_ORIGIN_FILE_H_
