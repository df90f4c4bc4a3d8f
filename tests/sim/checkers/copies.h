// Copies: which writes were made, and which node has what on its disk. The oracle of the checkers
// of marks, levels, tokens and watches. It looks at engines only, never at marks.
//
// A write is *lost* once no node has it or a newer one of its key. Nothing is promised of it from
// then on, even if a late message brings it back: "Where it ends" in docs/internals/replication.md.
// So that this excuses no fault, a disk that was left alone must keep all that was durable (P1).
#ifndef SLIPSTREAM_TESTS_SIM_CHECKERS_COPIES_H_
#define SLIPSTREAM_TESTS_SIM_CHECKERS_COPIES_H_

#include <cstddef>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "base/key_id.h"
#include "base/version.h"
#include "storage/entry.h"
#include "tests/sim/checkers/checker.h"
#include "tests/sim/failure.h"

namespace slipstream::sim {

// It must hear of each event before the checkers that ask it.
class Copies final : public Checker {
 public:
  // What one node has of one key.
  struct Copy {
    base::Version visible;
    base::Version durable;  // Under a weak sync policy: what is visible.
    base::Version synced;   // What a power loss would leave, under any policy.
    base::Version former;   // The greatest that was durable in an earlier run.
    // As much of `former` as enough others have had ever since to make a majority with this node.
    base::Version shared;
  };
  struct Key {
    base::KeyId id;
    std::set<base::Version> kept;  // Its writes,
    std::set<base::Version> lost;  // each in one of the two.
    std::vector<Copy> copies;      // By node.
  };

  // `failures` must outlive this object.
  Copies(size_t node_count, CrashesCost crashes_cost, FailureLog* failures)
      : crashes_cost_(crashes_cost), failures_(failures), nodes_(node_count) {}

  void OnExecuted(size_t node, const ExecutedWrite& write) override;
  void OnRecordReceived(size_t node, const storage::Record& record) override;
  void OnCrashed(size_t node) override;
  void OnStarted(size_t node, node::Replica& replica) override;
  void OnDamaged(size_t node) override { nodes_[node].is_excused = true; }

  // Returns what is known of `key` at this moment.
  const Key& Of(absl::string_view key);
  // Returns the greatest of `versions` of `key` that is not lost; zero if there is none.
  base::Version GreatestKept(absl::string_view key, const std::set<base::Version>& versions);
  const std::map<std::string, Key>& keys() const { return keys_; }
  CrashesCost crashes_cost() const { return crashes_cost_; }
  // Null while the node is down.
  node::Replica* replica(size_t node) const { return nodes_[node].replica; }

 private:
  struct Unsynced {
    storage::Lsn lsn = 0;
    Copy* copy = nullptr;
    base::Version version;
  };
  struct Node {
    node::Replica* replica = nullptr;
    std::deque<Unsynced> unsynced;
    bool is_excused = false;  // At its next start.
  };

  Key& Find(absl::string_view key);
  void NoteVisible(size_t node, Key& key, const base::Version& version);
  void NoteSyncs(Node& node);

  const CrashesCost crashes_cost_;
  FailureLog* const failures_;
  std::vector<Node> nodes_;
  std::map<std::string, Key> keys_;
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CHECKERS_COPIES_H_
