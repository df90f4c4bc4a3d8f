#include "storage/snapshot/own_files.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "storage/format/file_names.h"
#include "storage/format/snapshot_file.h"

namespace slipstream::storage {

bool IsSmallFileName(absl::string_view name) {
  return !name.empty() && name.size() < sizeof(SnapshotMember::name) &&
         std::all_of(name.begin(), name.end(), absl::ascii_islower);
}

bool IsOwnFileName(absl::string_view name) {
  return IsSmallFileName(name) || IsStoreFileName(name);
}

}  // namespace slipstream::storage
