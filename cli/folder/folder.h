// Folder: one version of some files, in memory, and which paths it may have. It knows neither the
// disk nor a node. Rules: docs/internals/folders.md.
#ifndef SLIPSTREAM_CLI_FOLDER_FOLDER_H_
#define SLIPSTREAM_CLI_FOLDER_FOLDER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "base/digest.h"
#include "base/manifest_key.h"

namespace slipstream::cli {

inline constexpr size_t kFolderFilesMax = 100'000;
inline constexpr size_t kFolderBytesMax = 256 << 20;    // Of paths and contents.
inline constexpr size_t kFolderFileBytesMax = 3 << 20;  // So that it fits in a batch.
inline constexpr size_t kPathBytesMax = 1024;
inline constexpr size_t kPathPartBytesMax = 255;

// The keys of apply itself, behind the prefix.
using base::kManifestPath;
inline constexpr char kLockPath[] = ".slipstream/lock";
inline constexpr char kIntentPath[] = ".slipstream/intent";

// In a checkout. It is in no version, as a service may read all files of its folder.
inline constexpr char kModesPath[] = ".slipstream-modes";

inline constexpr char kTopPath[] = "./";

using FileMode = uint32_t;
inline constexpr FileMode kModeMax = 0777;
inline constexpr FileMode kPrivateFileMode = 0600;
inline constexpr FileMode kPrivateFolderMode = 0700;  // Every folder has these bits at least.

// Thread-compatible.
class Content {
 public:
  explicit Content(std::string bytes);

  const std::string& bytes() const { return *bytes_; }
  const base::Digest& digest() const { return digest_; }
  bool operator==(const Content& other) const { return digest_ == other.digest_; }

 private:
  base::Digest digest_;
  std::shared_ptr<const std::string> bytes_;  // Versions share the files that stay.
};

// All by path.
using Files = std::map<std::string, Content>;
using FileModes = std::map<std::string, FileMode>;
using Links = std::map<std::string, std::string>;  // What each leads to.

struct Folder {
  Files files;
  FileModes modes;  // Of all PathsOf(files), and of the folders without a file below them.
  Links links = {};
};

bool IsFolderPath(absl::string_view path);
// Returns the folders that have no file below them.
std::set<std::string> EmptyFoldersOf(const Folder& folder);
// Adds those above `path`, but for the top.
void AddFoldersAbove(const std::string& path, std::set<std::string>& paths);

// Returns the paths of `files`, of the folders above them, which end in "/", and kTopPath.
std::set<std::string> PathsOf(const Files& files);

// Returns the bits of a mode that let other users than the owner read a file, or enter a folder.
FileMode ReadingBitsOf(const std::string& path);
// Returns whether `mode` keeps some user out.
bool IsPrivate(const std::string& path, FileMode mode);
// Returns the reading bits of the file at `path` that the folders above it leave in force.
FileMode ReadersOf(const std::string& path, const FileModes& modes);
// Returns the mode of a folder that lets in whoever may read a file with `mode`.
FileMode FolderModeFor(FileMode mode);

// Returns 64 hexadecimal digits.
std::string DigestOf(const Files& files);

// Returns the first few of `paths`, in quotes.
std::string NamePaths(const std::set<std::string>& paths);

// Returns whether a key stands for a file. Those of apply do not, nor the empty values by which
// Consul marks its folders.
bool IsFileKey(absl::string_view path, absl::string_view value);

// Returns a line for each of `files` that no folder can hold.
std::vector<std::string> FaultsOfPaths(const Files& files);
// The same of its links and folders too. So no path leads through a link.
std::vector<std::string> FaultsOfFolder(const Folder& folder);

// Returns FAILED_PRECONDITION with `heading` and the first few `faults`; OK if there are none.
absl::Status RefuseFaults(absl::string_view heading, const std::vector<std::string>& faults);

// RESOURCE_EXHAUSTED if `what` is beyond the bounds of a folder.
absl::Status CheckFolderSize(absl::string_view what, size_t file_count, uint64_t bytes);

// Returns why the keys of a folder cannot have this prefix; empty if they can.
std::string WhyNoFolderPrefix(const std::string& prefix);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_FOLDER_H_
