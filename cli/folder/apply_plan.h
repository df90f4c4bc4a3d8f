// ApplyPlan: the writes that make the keys of a prefix equal to a folder. Making it calls no node.
#ifndef SLIPSTREAM_CLI_FOLDER_APPLY_PLAN_H_
#define SLIPSTREAM_CLI_FOLDER_APPLY_PLAN_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/version.h"
#include "cli/folder/declared_modes.h"
#include "cli/folder/folder.h"
#include "cli/folder/manifest.h"
#include "cli/revert/plan.h"
#include "cli/terminal/json.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// What a node has under a prefix.
struct HeldKeys {
  // Refuses more than a folder may hold, and a folder that was applied below the prefix.
  absl::Status Add(const std::string& prefix, const v1::ScanResponse::Item& item);

  Files files;
  std::string manifest;  // Empty if there is none.
  std::optional<std::set<std::string>> intent;
  std::map<std::string, base::Version> versions;  // By path, also of the manifest.
  std::set<std::string> expiring;                 // Likewise.
  uint64_t bytes = 0;
};

// Returns the refusal of a prefix that overlaps the folder of that key.
absl::Status NestingError(const std::string& manifest_key);

enum class Prune { kNo, kYes };

struct ApplyPlan {
  std::optional<Manifest> present;
  bool is_present_whole = false;  // The keys match it.
  Folder wanted;                  // With the keys that stay without a file.
  bool needs_manifest = false;    // Else there is nothing to do.

  // A path is put if `wanted` has it, and else deleted. A run that broke off may have written those
  // in doubt; they come first.
  std::vector<std::string> in_doubt;
  std::vector<std::string> writes;

  RevertPlan counts;
  std::map<std::string, std::string> actions;  // What users are told of each path that changes.
  KeyTally new_modes;
  std::vector<std::string> exposed;  // A line for each path that more users could read.
  bool locks_out = false;            // Some users could read none of the paths that they can now.
  FileModes removed_modes;           // For the manifest.
  KeyTally strays;                   // Keys that stay without a file,
  KeyTally private_strays;           // and those of them whose mode no manifest tells.
};

// FAILED_PRECONDITION names the keys that would stay, but cannot be part of a folder.
absl::StatusOr<ApplyPlan> MakeApplyPlan(const Source& local, const HeldKeys& held, Prune prune);

std::string ApplyPlanText(const ApplyPlan& plan);
// Returns the line of that on the keys that have lost their file; may be empty.
std::string StraysText(const ApplyPlan& plan);
// Returns a line for each action.
std::string ActionsText(const ApplyPlan& plan);
Json ApplyPlanJson(const ApplyPlan& plan);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_APPLY_PLAN_H_
