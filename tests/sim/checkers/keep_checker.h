// KeepChecker: what a cluster keeps while its members change and it forgets deletes (P1, P4, P7).
//
// A node *honours* a write if it has that or a newer one of the key; or nothing, and the write or a
// newer one was a delete or had a time to live. A write is *owed* once it has reached a level above
// ONE, or was read there. One at ONE is owed while its node was ready, keeps its disk and stays a
// member. Of the others nothing is promised. A stable mark need not cover a write that was only
// read at a level: it may have come from a node that was no member when it wrote.

#ifndef SLIPSTREAM_TESTS_SIM_CHECKERS_KEEP_CHECKER_H_
#define SLIPSTREAM_TESTS_SIM_CHECKERS_KEEP_CHECKER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "base/version.h"
#include "gossip/members/epoch.h"
#include "gossip/node_summary.h"
#include "node/replica/replica.h"
#include "tests/sim/checkers/checker.h"
#include "tests/sim/failure.h"

namespace slipstream::sim {

class KeepChecker final : public Checker {
 public:
  // `failures` must outlive the checker.
  explicit KeepChecker(FailureLog* failures) : failures_(failures) {}

  void OnStarted(size_t node, node::Replica& replica) override;
  void OnEntered(size_t node, const gossip::Epoch& epoch) override;
  void OnReady(size_t node, uint64_t epoch) override;
  void OnDamaged(size_t node) override { written_at_.erase(node); }
  void OnExecuted(size_t node, const ExecutedWrite& write) override;
  void OnAcknowledged(size_t node, const ExecutedWrite& write) override;
  void OnLevelAsked(const LevelCall& call) override;
  void OnLevelReached(const LevelCall& call, const base::Version& version) override;
  void OnTold(size_t client, absl::string_view key, const base::Version& version) override;
  void OnTokenDropped(size_t client) override { told_.erase(client); }
  void OnWatchOpened(size_t client, const storage::ListRange& range) override;
  void OnWatchStartedOver(size_t client) override { watched_[client].clear(); }
  void OnWatched(size_t client, const storage::Record& record) override;
  void OnGlance(size_t node, node::Replica& replica) override;
  void OnQuiesced(const std::vector<RestingNode>& nodes) override;

 private:
  using Versions = std::map<std::string, base::Version, std::less<>>;  // The greatest, by key.
  struct Key {
    base::Version greatest_mortal;
    std::set<base::Version> mortals;
    std::set<base::Version> at_level;
    std::set<base::Version> written_at_level;    // Of those.
    std::map<uint64_t, base::Version> by_epoch;  // The greatest of those, by the latest epoch then.
  };

  bool Honours(const std::string& key, const base::Version& held, const base::Version& write) const;
  // Reports an owed write, up to `hlc`, that `replica` does not honour.
  void CheckOwed(size_t node, node::Replica& replica, base::Hlc hlc, absl::string_view invariant);

  FailureLog* const failures_;
  std::map<size_t, node::Replica*> replicas_;
  std::map<size_t, gossip::NodeId> node_ids_;
  std::map<std::string, Key, std::less<>> keys_;
  std::set<base::Version> signed_when_ready_;
  std::map<size_t, std::map<std::string, std::set<base::Version>>> written_at_;  // By node, at ONE.
  uint64_t epoch_ = 0;
  std::set<gossip::NodeId> members_;
  std::map<uint64_t, base::Version> asked_;  // By read: what was owed when it began.
  std::map<size_t, Versions> told_;          // By client, of the writes at a level.
  std::map<size_t, storage::ListRange> ranges_;
  std::map<size_t, Versions> watched_;
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CHECKERS_KEEP_CHECKER_H_
