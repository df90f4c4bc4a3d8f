// Installer: decides whether some keys are a version, has that checked and put in place, and runs
// the command. When to do so is for sync_run.h.
#ifndef SLIPSTREAM_CLI_FOLDER_INSTALLER_H_
#define SLIPSTREAM_CLI_FOLDER_INSTALLER_H_

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "cli/folder/key_feed.h"
#include "cli/folder/sync_options.h"
#include "cli/folder/target_folder.h"
#include "cli/rollout/reporter.h"
#include "cli/terminal/session.h"
#include "cli/terminal/shell.h"

namespace slipstream::cli {

// Not thread-safe, but for Say.
class Installer {
 public:
  // Both must outlive the result. Errors as TargetFolder::Open.
  static absl::StatusOr<std::unique_ptr<Installer>> Open(const SyncOptions* options,
                                                         Session* session);

  // Makes the folder equal to `keys`, and prints what it did. UNAVAILABLE if they are no version
  // yet, FAILED_PRECONDITION if that is refused, and UNKNOWN for an error of the disk.
  absl::Status Install(const SyncedKeys& keys);

  // Undoes changes to the folder while no newer version can be installed. If this run has never had
  // the files, FAILED_PRECONDITION tells of such changes, once.
  absl::Status RestoreLast();

  bool is_command_due() const { return target_->is_command_due(); }
  absl::Status RunCommand();

  Reporter& reporter() { return *reporter_; }

  // Returns words on how `keys` differ from the folder, to follow a message; may be empty.
  std::string DescribeDifference(const SyncedKeys& keys) const;

  // Writes a line to standard error.
  void Say(absl::string_view message) ABSL_LOCKS_EXCLUDED(streams_mutex_);

 private:
  Installer(const SyncOptions* options, Session* session)
      : options_(*options), session_(*session) {}

  // What is in place runs.
  void NoteSuccess();
  absl::Status InstallVersion(const SyncedKeys& keys);
  // Without a manifest, the result has the number 0.
  absl::StatusOr<Manifest> FindVersion(const SyncedKeys& keys) const;
  // A node that is behind must not take the folder back.
  absl::Status ConfirmOlder(const std::string& manifest) const;
  absl::StatusOr<TargetFolder::Outcome> Place(const Manifest& manifest, const Files& files);
  absl::Status RunCheck(const CheckView& view, const Files& files);
  absl::Status RunCheckAt(const std::string& staged, const std::string& current);
  void WarnOfAbsolutePaths(const Files& files);
  void Warn(const std::string& warning);
  void Print(TargetFolder::Outcome outcome, const Manifest& manifest)
      ABSL_LOCKS_EXCLUDED(streams_mutex_);

  const SyncOptions& options_;
  Session& session_;
  std::unique_ptr<TargetFolder> target_;
  std::unique_ptr<Shell> shell_;
  std::optional<std::pair<Manifest, Files>> last_;  // What this run has had in place.
  VersionName wanted_;                              // That of the last Install.
  VersionName placed_;                              // That of `last_`.
  std::string check_output_;                        // Of the last check, if that has failed.
  std::string warning_;                             // Of the last check.
  std::string earlier_warning_;
  bool has_told_of_edit_ = false;
  bool is_settled_ = false;           // The last Install has succeeded.
  absl::Mutex streams_mutex_;         // Held while a line is written to the session's streams.
  std::optional<Reporter> reporter_;  // It ends first, as it may say something.
};

// UNAVAILABLE if the node is an edge that downloads `prefix`, and may lack its hub's manifest.
absl::Status CheckEdgeIsCurrent(const std::string& prefix, absl::Duration timeout, Client& client);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_INSTALLER_H_
