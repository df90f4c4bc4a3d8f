#include "tests/sim/checkers/copies.h"

#include <algorithm>
#include <functional>

#include "absl/strings/str_cat.h"
#include "tests/sim/checkers/dump.h"

namespace slipstream::sim {
namespace {

// Lowers `shared` of each copy to what the others have now.
void LimitShared(std::vector<Copies::Copy>& copies) {
  const size_t needed = copies.size() / 2;
  if (needed == 0) return;
  for (Copies::Copy& own : copies) {
    std::vector<base::Version> others;
    for (const Copies::Copy& copy : copies) {
      if (&copy != &own) others.push_back(copy.durable);
    }
    std::sort(others.begin(), others.end(), std::greater());
    own.shared = std::min(own.shared, others[needed - 1]);
  }
}

}  // namespace

void Copies::OnExecuted(size_t node, const ExecutedWrite& write) {
  for (const storage::Record& record : write.records) {
    Key& key = Find(record.key);
    key.kept.insert(record.version);
    NoteVisible(node, key, record.version);
  }
}

void Copies::OnRecordReceived(size_t node, const storage::Record& record) {
  Key& key = Find(record.key);
  if (record.version <= key.copies[node].visible) return;
  NoteVisible(node, key, replica(node)->store().VersionOf(key.id));
}

void Copies::OnCrashed(size_t node) {
  NoteSyncs(nodes_[node]);
  nodes_[node].unsynced.clear();
  nodes_[node].replica = nullptr;
}

void Copies::OnStarted(size_t node, node::Replica& replica) {
  const bool must_keep = !nodes_[node].is_excused && crashes_cost_ == CrashesCost::kNothing;
  nodes_[node] = {.replica = &replica};
  for (Node& each : nodes_) NoteSyncs(each);
  std::map<base::KeyId, base::Version> versions = VersionsOf(replica.engine());
  for (auto& [name, key] : keys_) {
    Copy& own = key.copies[node];
    const base::Version found = versions[key.id];
    if (must_keep && found < own.durable) {
      failures_->Report("P1 durability",
                        absl::StrCat("node ", node, " restarts without ", name, "@",
                                     base::ToString(own.durable), ", which was durable"));
    }
    own = {.visible = found,
           .durable = found,
           .synced = found,
           .former = std::max(own.former, own.durable),
           .shared = std::max(own.shared, own.durable)};
    LimitShared(key.copies);
    // A node that is down counts with all that it may have, until its own start tells.
    base::Version greatest;
    for (const Copy& copy : key.copies) greatest = std::max(greatest, copy.visible);
    const auto first_lost = key.kept.upper_bound(greatest);
    key.lost.insert(first_lost, key.kept.end());
    key.kept.erase(first_lost, key.kept.end());
  }
}

const Copies::Key& Copies::Of(absl::string_view key) {
  for (Node& node : nodes_) NoteSyncs(node);
  return Find(key);
}

base::Version Copies::GreatestKept(absl::string_view key, const std::set<base::Version>& versions) {
  const std::set<base::Version>& lost = Find(key).lost;
  for (auto version = versions.rbegin(); version != versions.rend(); ++version) {
    if (!lost.contains(*version)) return *version;
  }
  return {};
}

Copies::Key& Copies::Find(absl::string_view key) {
  Key& found = keys_[std::string(key)];
  if (found.copies.empty()) {
    found.id = base::KeyIdOf(key);
    found.copies.resize(nodes_.size());
  }
  return found;
}

void Copies::NoteVisible(size_t node, Key& key, const base::Version& version) {
  Copy& copy = key.copies[node];
  if (version <= copy.visible) return;
  copy.visible = version;
  if (crashes_cost_ == CrashesCost::kUnsynced) copy.durable = version;
  const storage::Lsn lsn = replica(node)->engine().appended_lsn();
  nodes_[node].unsynced.push_back({.lsn = lsn, .copy = &copy, .version = version});
}

void Copies::NoteSyncs(Node& node) {
  for (; !node.unsynced.empty(); node.unsynced.pop_front()) {
    const Unsynced& next = node.unsynced.front();
    if (next.lsn > node.replica->engine().durable_lsn()) return;
    next.copy->synced = next.version;
    next.copy->durable = std::max(next.copy->durable, next.version);
  }
}

}  // namespace slipstream::sim
