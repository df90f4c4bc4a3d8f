// Manifest: the value that says which files make a version, and who has applied it.
// Format: docs/internals/folders.md.
#ifndef SLIPSTREAM_CLI_FOLDER_MANIFEST_H_
#define SLIPSTREAM_CLI_FOLDER_MANIFEST_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/folder/folder.h"

namespace slipstream::cli {

inline constexpr size_t kChangedPathsMax = 100;
inline constexpr size_t kRemovedModesMax = 100;

// The mode of every path, in little room.
struct ModeRules {
  static ModeRules Of(const FileModes& modes);

  FileMode ModeOf(const std::string& path) const;
  // Returns `files` with their modes.
  Folder ApplyTo(Files files) const;

  FileMode file = kPrivateFileMode;
  FileMode folder = kPrivateFolderMode;
  FileModes others;
};

struct Manifest {
  // Takes all of `folder` but its contents.
  void Describe(const Folder& folder);
  // Spells `packed_modes` out, which takes the files of this version.
  absl::Status Unpack(const Files& files);
  // Returns the version of `files`.
  Folder FolderOf(Files files) const;

  uint64_t number = 0;
  std::string applied_by;
  std::string applied_at;
  std::string message;
  std::vector<std::string> changed;
  uint64_t file_count = 0;
  std::string digest;
  ModeRules modes;
  FileModes removed_modes;  // Of private paths that earlier versions had, and this one lacks.
  std::set<std::string> empty_folders;
  Links links;
  // In place of `modes` where those would not fit in a value: three digits for each path.
  std::string packed_modes;
};

// Takes "644" or "0644", up to kModeMax.
std::optional<FileMode> ParseMode(absl::string_view text);

std::string ToString(const Manifest& manifest);
// UNIMPLEMENTED for a later format, and FAILED_PRECONDITION for what is no manifest.
absl::StatusOr<Manifest> ParseManifest(absl::string_view text);

// Returns "version 7 by ada@desk at 2027-01-31T12:00:00Z: its message", fit for a terminal.
std::string DescribeVersion(const Manifest& manifest);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_MANIFEST_H_
