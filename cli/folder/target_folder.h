// TargetFolder: the folder that a sync keeps, and replaces in one step. Its files on disk, and what
// a crash leaves: docs/internals/folders.md.
#ifndef SLIPSTREAM_CLI_FOLDER_TARGET_FOLDER_H_
#define SLIPSTREAM_CLI_FOLDER_TARGET_FOLDER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/folder/check_view.h"
#include "cli/folder/folder.h"
#include "cli/folder/folder_io.h"
#include "cli/folder/sync_options.h"

namespace slipstream::cli {

// Not thread-safe.
class TargetFolder {
 public:
  enum class Outcome { kUnchanged, kInstalled, kRestored };
  using Check = absl::FunctionRef<absl::Status(const CheckView&)>;
  using Say = std::function<void(absl::string_view)>;

  // Locks it. FAILED_PRECONDITION if another sync has, or if the folder holds what no sync has
  // made, or the files of another prefix.
  static absl::StatusOr<std::unique_ptr<TargetFolder>> Open(const SyncOptions& options, Say say);
  ~TargetFolder();
  TargetFolder(const TargetFolder&) = delete;
  TargetFolder& operator=(const TargetFolder&) = delete;

  // Puts `folder` in place, unless it is there. `number` is that of its manifest. An error of
  // `check` leaves the old one. What others have put into that is set aside.
  //
  // Files that others have added count as a difference only the first time, and so do other modes
  // or owners. A program that causes these would else be reloaded without end.
  absl::StatusOr<Outcome> Install(Folder folder, uint64_t number, Check check);

  // Returns whether the folder is just as some run has left it, if any has.
  bool is_as_installed() const;

  // From an Install until RunCommand succeeds, also over a crash.
  bool is_command_due() const;
  // Returns the error of `command`. The modes and owners that it sets count as right.
  absl::Status RunCommand(absl::FunctionRef<absl::Status()> command);

  const std::string& path() const { return path_; }  // Absolute.
  uint64_t number() const { return state_.number; }

 private:
  struct State {
    bool operator==(const State&) const = default;

    std::set<std::string> own;
    std::string version;
    std::string access;  // As of AccessTo.
    uint64_t number = 0;
    FileMode top_mode_max = kModeMax;
    bool is_command_due = false;
    std::string prefix = {};  // Escaped. Empty of version 0.5.0, as the next two.
    Inventory paths = {};
    Inventory earlier_paths = {};  // Of the folder before.
  };

  TargetFolder(const std::string& path, const std::string& prefix, Say say);

  absl::Status LockHome();
  absl::Status Load();
  absl::Status Save(State state);
  absl::Status CheckPrefix(const SyncOptions& options);
  // Returns the marks of what is in place, if that may be replaced.
  absl::StatusOr<std::set<std::string>> Claim();
  // Returns whether modes or owners have changed, and are to be restored.
  bool NeedsAccessRestored(const std::string& access);
  // Files that are not `changed` keep their times, which caches go by.
  absl::Status Stage(const Folder& folder, const std::set<std::string>& changed, Check check) const;
  absl::Status Swap(const Folder& folder, uint64_t number);
  // Sets aside what a folder that was in place has beside its version.
  absl::Status Rescue(const std::string& old) const;
  // Removes a folder of the home, or else leaves it under another name.
  absl::Status Discard(const std::string& path) const;
  absl::Status Leave(const std::string& path, const absl::Status& why) const;

  const std::string path_;
  const std::string prefix_;
  const std::string home_;  // Beside it, with the state and the staged folder.
  const std::string staged_;
  const std::string previous_;
  const Say say_;
  int home_descriptor_ = -1;
  State state_;
  std::optional<FileModes> modes_;  // Of what is in place, once this run has seen that.
  std::string undone_access_;       // What the last look has found, and restored.
  std::string tolerated_access_;    // The same, if it came back right after that.
  bool has_told_of_foreign_ = false;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_TARGET_FOLDER_H_
