// RevertPlan: the writes that make a range of a node equal to a snapshot's. Making it changes
// nothing.
#ifndef SLIPSTREAM_CLI_REVERT_PLAN_H_
#define SLIPSTREAM_CLI_REVERT_PLAN_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/mirror/mirror_warnings.h"
#include "cli/offline/snapshot_keys.h"
#include "cli/revert/change.h"
#include "cli/revert/revert_node.h"
#include "cli/terminal/progress.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// Some keys, of which the first few are kept to be shown.
struct KeyTally {
  static constexpr size_t kExamplesMax = 3;

  void Add(const std::string& key);

  uint64_t count = 0;
  std::vector<std::string> examples;
};

struct RevertScope {
  v1::KeyRange range;
  bool is_missing_only = false;  // Keys that the node has stay as they are.
  bool includes_locks = false;   // Keys that look like locks are reverted like all others.
  bool covers_sessions = false;  // A key is reverted together with its further records.
  // The prefixes that edges upload and that are spared, with whether the hub keeps their history.
  // Of a history only the missing keys come back.
  std::map<std::string, bool> spared_uploads = {};
};

struct RevertPlan {
  uint64_t change_count() const;

  ByKind<KeyTally> changes;
  uint64_t equal_count = 0;    // Keys that need no write; with is_missing_only, that both have.
  uint64_t expired_count = 0;  // Keys of the snapshot that have expired, and count as absent.
  KeyTally held_locks;         // They stay, as a second holder could take a lock that was changed.
  KeyTally saved_locks;  // They count as absent, as no holder would release one that came back.
  KeyTally uploaded;     // They differ, and stay as their edges have them.
};

// Compares `snapshot`, the keys of the scope in byte order, with what `node` has, and adds a change
// to `queue` for each that differs. `warnings` hears of those.
absl::StatusOr<RevertPlan> MakeRevertPlan(const RevertScope& scope, SnapshotKeys& snapshot,
                                          RevertNode& node, ChangeQueue& queue,
                                          MirrorWarnings& warnings, Progress& progress);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REVERT_PLAN_H_
