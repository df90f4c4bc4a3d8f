// What nodes know of applied folders: where the manifest is, and how a version is named.
#ifndef SLIPSTREAM_BASE_MANIFEST_KEY_H_
#define SLIPSTREAM_BASE_MANIFEST_KEY_H_

#include <string>

#include "absl/strings/string_view.h"

namespace slipstream::base {

// Behind the prefix of a folder.
inline constexpr char kManifestPath[] = ".slipstream/manifest";

// As FolderReport.version in admin.proto. Numbers would not do, as a restore sets them back.
// Thread-safe.
std::string VersionIdOf(absl::string_view manifest);

}  // namespace slipstream::base

#endif  // SLIPSTREAM_BASE_MANIFEST_KEY_H_
