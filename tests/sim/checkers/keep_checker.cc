#include "tests/sim/checkers/keep_checker.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/key_id.h"
#include "base/version.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/level.h"
#include "gossip/members/epoch.h"
#include "node/replica/replica.h"
#include "tests/sim/checkers/dump.h"

namespace slipstream::sim {
namespace {

constexpr base::Hlc kAll = ~base::Hlc{0};

}  // namespace

void KeepChecker::OnStarted(size_t node, node::Replica& replica) {
  replicas_[node] = &replica;
  node_ids_[node] = replica.engine().node_id();
  OnGlance(node, replica);
}

void KeepChecker::OnEntered(size_t, const gossip::Epoch& epoch) {
  if (epoch.number <= epoch_) return;
  epoch_ = epoch.number;
  members_.clear();
  for (const gossip::Seat& seat : epoch.seats) members_.insert(seat.node_id);
  std::erase_if(written_at_,
                [this](const auto& each) { return !members_.contains(node_ids_[each.first]); });
}

void KeepChecker::OnReady(size_t node, uint64_t epoch) {
  std::map<base::KeyId, base::Version> versions = VersionsOf(replicas_[node]->engine());
  for (const auto& [name, key] : keys_) {
    for (const auto& [number, write] : key.by_epoch) {
      if (number >= epoch || Honours(name, versions[base::KeyIdOf(name)], write)) continue;
      failures_->Report("state transfer",
                        absl::StrCat("node ", node, " is ready in epoch ", epoch, " without ", name,
                                     "@", base::ToString(write), " of epoch ", number));
    }
  }
}

void KeepChecker::OnExecuted(size_t node, const ExecutedWrite& write) {
  const gossip::EpochProgress progress = replicas_[node]->heartbeat().progress;
  for (const storage::Record& record : write.records) {
    Key& key = keys_[record.key];
    if (progress.is_ready && progress.epoch == epoch_) signed_when_ready_.insert(record.version);
    if (!record.tombstone && record.expires_at_ms == 0) continue;
    key.mortals.insert(record.version);
    key.greatest_mortal = std::max(key.greatest_mortal, record.version);
  }
}

void KeepChecker::OnAcknowledged(size_t node, const ExecutedWrite& write) {
  const bool is_current = replicas_[node]->heartbeat().progress.epoch == epoch_;
  for (const storage::Record& record : write.records) {
    if (signed_when_ready_.erase(record.version) == 0 || !is_current ||
        !members_.contains(node_ids_[node]))
      continue;
    written_at_[node][record.key].insert(record.version);
  }
}

void KeepChecker::OnLevelAsked(const LevelCall& call) {
  const std::set<base::Version>& at_level = keys_[call.key].at_level;
  if (call.is_read && !at_level.empty()) asked_[call.id] = *at_level.rbegin();
}

void KeepChecker::OnLevelReached(const LevelCall& call, const base::Version& version) {
  Key& key = keys_[call.key];
  if (version.hlc != 0) key.at_level.insert(version);
  if (!call.is_read) key.written_at_level.insert(version);
  key.by_epoch[epoch_] = std::max(key.by_epoch[epoch_], version);
  const auto owed = asked_.extract(call.id);
  if (owed.empty() || Honours(call.key, version, owed.mapped())) return;
  failures_->Report("register", absl::StrCat("a read at level ", gossip::LevelName(call.level),
                                             " returns ", call.key, "@", base::ToString(version),
                                             " after ", base::ToString(owed.mapped())));
}

void KeepChecker::OnTold(size_t client, absl::string_view key, const base::Version& version) {
  const std::string name(key);
  base::Version& told = told_[client][name];
  if (!Honours(name, version, told)) {
    failures_->Report("session",
                      absl::StrCat("client ", client, " is told of ", key, "@",
                                   base::ToString(version), " after ", base::ToString(told)));
  }
  if (keys_[name].at_level.contains(version)) told = std::max(told, version);
}

void KeepChecker::OnWatchOpened(size_t client, const storage::ListRange& range) {
  ranges_[client] = range;
}

void KeepChecker::OnWatched(size_t client, const storage::Record& record) {
  base::Version& greatest = watched_[client][record.key];
  greatest = std::max(greatest, record.version);
}

void KeepChecker::OnGlance(size_t node, node::Replica& replica) {
  // It may have discarded a key, and be about to fetch an older version.
  if (replica.store().floors().is_stale()) return;
  CheckOwed(node, replica, replica.store().ledger().stable(), "stable mark");
}

void KeepChecker::OnQuiesced(const std::vector<RestingNode>& nodes) {
  for (size_t index = 0; index < nodes.size(); ++index) {
    CheckOwed(index, *nodes[index].replica, kAll, "P1 durability");
  }
  std::map<base::KeyId, base::Version> held = VersionsOf(nodes[0].replica->engine());
  for (auto& [client, watched] : watched_) {
    for (const auto& [name, key] : keys_) {
      const base::Version seen = watched[name];
      const base::Version present = held[base::KeyIdOf(name)];
      if (!ranges_[client].Contains(name) || seen == present) continue;
      // What it has seen may have been lost; and it knows when a key expires.
      const bool is_excused = present.hlc == 0
                                  ? !key.at_level.contains(seen) || key.mortals.contains(seen)
                                  : seen > present || !key.at_level.contains(present);
      // The present state shows a delete by the key's absence, also one that is then lost.
      const bool saw_lost_delete = seen.hlc == 0 && key.greatest_mortal > present;
      if (is_excused || saw_lost_delete) continue;
      failures_->Report(
          "watch", absl::StrCat("client ", client, " ends with ", name, "@", base::ToString(seen),
                                " in place of ", base::ToString(present)));
    }
  }
}

bool KeepChecker::Honours(const std::string& key, const base::Version& held,
                          const base::Version& write) const {
  return held >= write || (held.hlc == 0 && keys_.at(key).greatest_mortal >= write);
}

void KeepChecker::CheckOwed(size_t node, node::Replica& replica, base::Hlc hlc,
                            absl::string_view invariant) {
  std::map<base::KeyId, base::Version> versions = VersionsOf(replica.engine());
  for (const auto& [name, key] : keys_) {
    std::set<base::Version> owed = hlc == kAll ? key.at_level : key.written_at_level;
    for (auto& [writer, written] : written_at_)
      owed.insert(written[name].begin(), written[name].end());
    const base::Version held = versions[base::KeyIdOf(name)];
    for (const base::Version& write : owed) {
      if (write.hlc > hlc || Honours(name, held, write)) continue;
      failures_->Report(key.mortals.contains(write) ? "P4 no resurrection" : invariant,
                        absl::StrCat("node ", node, " holds ", name, "@", base::ToString(held),
                                     ", but owes ", base::ToString(write)));
    }
  }
}

}  // namespace slipstream::sim
