// What the command line tells a sync. The meanings: docs/folders.md.
#ifndef SLIPSTREAM_CLI_FOLDER_SYNC_OPTIONS_H_
#define SLIPSTREAM_CLI_FOLDER_SYNC_OPTIONS_H_

#include <string>

#include "absl/time/time.h"
#include "cli/folder/manifest.h"

namespace slipstream::cli {

struct SyncOptions {
  std::string directory;
  std::string prefix;
  std::string check;  // Both for the shell; may be empty.
  std::string command;
  absl::Duration time_limit = absl::Minutes(5);  // Of either.
  bool is_once = false;
  bool allows_empty = false;
  bool allows_outside_links = false;
  bool allows_behind = false;
  bool switches_prefix = false;
  bool shuns_namespace = false;
  // Then the keys are a version once they were quiet for so long, and get these modes.
  bool ignores_manifest = false;
  absl::Duration quiet_time;
  ModeRules modes;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_SYNC_OPTIONS_H_
