#include "cli/folder/sync_command.h"

#include <optional>

#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/client/behind.h"
#include "cli/folder/sync_run.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

absl::StatusOr<SyncOptions> SyncCommand::ParseOptions() const {
  SyncOptions options = options_;
  if (!time_limit_text_.empty()) {
    SLIP_ASSIGN_OR_RETURN(options.time_limit, ParseDurationFlag("--time-limit", time_limit_text_));
  }
  if (!options.ignores_manifest) {
    if (quiet_time_text_.empty() && mode_text_.empty()) return options;
    return UsageError("--quiet-time and --mode go with --no-manifest");
  }
  if (options.allows_behind)
    return UsageError("--allow-behind needs a manifest, or a missing key would delete its file");
  SLIP_ASSIGN_OR_RETURN(
      options.quiet_time,
      ParseDurationFlag("--quiet-time", quiet_time_text_.empty() ? "2s" : quiet_time_text_));
  if (mode_text_.empty()) return options;
  const std::optional<FileMode> mode = ParseMode(mode_text_);
  if (!mode.has_value() || (*mode & 0400) == 0)
    return UsageError("--mode: write three octal digits from 400 to 777, such as 644");
  options.modes = {.file = *mode, .folder = FolderModeFor(*mode)};
  return options;
}

void SyncCommand::Register(CommandLine& line) {
  CLI::App& sync = line.Add(
      {.name = "sync",
       .help = {.group = "Keys",
                .summary = "Keep a local folder in sync with keys",
                .details =
                    "Waits until the keys of PREFIX match the manifest of slipctl apply. It then\n"
                    "stages that version, runs --check, swaps DIR atomically, and runs --exec.\n"
                    "After a failed check it keeps the last good version. A failed --exec is\n"
                    "retried.\n"
                    "Both commands run with /bin/sh. $SLIPCTL_DIR is the staged folder for\n"
                    "--check, and DIR for --exec. As root, --check also finds the staged folder\n"
                    "at DIR; $SLIPCTL_CURRENT is the old one. DIR must be absent, empty, or\n"
                    "created by sync. The default timeout is 10s.",
                .examples = {"slipctl sync app --prefix config/app/ --once",
                             "slipctl sync www --prefix config/www/ --check 'nginx -t -c "
                             "$SLIPCTL_DIR/nginx.conf'",
                             "slipctl sync motd --prefix motd/ --no-manifest --mode 644 "
                             "--exec 'wall <motd/today'"}},
       .timeout = absl::Seconds(10)},
      [this](Session& session) -> absl::StatusOr<ExitCode> {
        SLIP_ASSIGN_OR_RETURN(const SyncOptions options, ParseOptions());
        SLIP_RETURN_IF_ERROR(Sync(options, session));
        return ExitCode::kOk;
      });
  const auto add = [&sync](const char* flag, const char* type, std::string& value,
                           const char* help) {
    sync.add_option(flag, value, help)->type_name(type)->check(base::WhyNoValue);
  };
  sync.add_option("DIR", options_.directory, "The folder to keep in sync")
      ->required()
      ->check(base::WhyNoValue);
  sync.add_option("--prefix", options_.prefix, "Key prefix of the files")
      ->type_name("PREFIX")
      ->required()
      ->check(WhyNoFolderPrefix);
  add("--check", "COMMAND", options_.check, "Install a version only if this exits with 0");
  add("--exec", "COMMAND", options_.command, "Run this after installing a version");
  add("--time-limit", "DURATION", time_limit_text_, "Timeout of --check and --exec (default 5m)");
  sync.add_flag("--once", options_.is_once, "Sync the current version, then exit");
  sync.add_flag("--allow-empty", options_.allows_empty, "Accept a version without files");
  sync.add_flag("--allow-outside-links", options_.allows_outside_links,
                "Accept symlinks that point outside DIR");
  sync.add_flag("--allow-behind", options_.allows_behind, kAllowBehindHelp);
  sync.add_flag("--switch-prefix", options_.switches_prefix, "Replace the files of another prefix");
  sync.add_flag("--no-namespace", options_.shuns_namespace,
                "Let --check see the old folder at DIR");
  sync.add_flag("--no-manifest", options_.ignores_manifest,
                "Sync without a manifest, once changes pause");
  add("--quiet-time", "DURATION", quiet_time_text_,
      "With --no-manifest: debounce time (default 2s)");
  add("--mode", "MODE", mode_text_, "With --no-manifest: file permissions (default 600)");
}

}  // namespace slipstream::cli
