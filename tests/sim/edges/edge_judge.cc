#include "tests/sim/edges/edge_judge.h"

#include <algorithm>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "node/mirror/state/prefixes.h"

namespace slipstream::sim {
namespace {

bool Lacks(NodeHost& node, const std::string& key) {
  const absl::StatusOr<storage::ReadResult> read = node.replica().Get(key, node.Now());
  return read.ok() && !read->found;
}

}  // namespace

void EdgeJudge::OnClientWrite(NodeHost& node, const storage::Mutation& write,
                              const base::Version& version) {
  const std::string key(write.key);
  const Written written(write.value, write.expires_at_ms);
  const bool is_at_edge = node.index() >= kUploader;
  versions_[written] = version;
  const bool deletes = write.kind == storage::Mutation::Kind::kDelete;
  const bool is_brief = storage::IsExpired(write.expires_at_ms, node.Now() + kLongLife);
  if ((is_at_edge && deletes) || is_brief) ended_.insert(key);
  if (!is_at_edge && deletes) deleted_at_hub_.insert(key);
  // An edge whose clock is a grace ahead drops a brief value while the hub has it, and fetches it.
  if (is_at_edge && !deletes && !is_brief) own_[node.index()].insert(written);
  if (node.index() == kUploader && absl::StartsWith(key, kLastingUp))
    node.WhenDurable(node.replica().engine().appended_lsn(), [this, key] { owed_.insert(key); });
}

void EdgeJudge::OnMirrorWrite(size_t node, const storage::Record& record) {
  if (absl::string_view key = record.key; absl::ConsumePrefix(&key, node::kReplacedPrefix))
    copied_.emplace(key.substr(0, key.rfind('@')));
  const bool is_down = absl::StartsWith(record.key, kDown);
  if (!is_down && !absl::StartsWith(record.key, kUp)) return;
  if (record.tombstone) return CheckDelete(node, record.key);
  if (!is_down && setting_.keeps) return CheckKept(node, record);
  const auto version = versions_.find({record.value, record.expires_at_ms});
  if (version == versions_.end())
    return world_.failures.Report("mirror content", "nobody wrote this " + record.key);
  // A known limit: an edge that a clone has stopped fetches what a restored hub has again.
  if (own_[node].contains(version->first) && !(has_restored_hub_ && has_other_disk_))
    world_.failures.Report("mirror revival", record.key + " comes back from the hub");
  if (!is_down || has_restored_hub_ || record.key == kLastingDown) return;
  if (node == kUploader && may_lack_) return;
  const base::Version before = std::exchange(shown_[node][record.key], version->second);
  if (before > version->second)
    world_.failures.Report("mirror order", record.key + " goes back in time");
  if (before == version->second && record.expires_at_ms == 0)
    world_.failures.Report("mirror rest", record.key + " is written again");
}

void EdgeJudge::CheckDelete(size_t node, const std::string& key) {
  bool is_right = key != kLastingDown;
  if (absl::StartsWith(key, kUp)) {
    // A known limit: a restored hub cannot tell two disks of an edge apart.
    const bool may_be_lacked = !absl::StartsWith(key, kLastingUp) || has_other_disk_;
    const bool is_pruned = may_prune_ && may_be_lacked && copied_.contains(key);
    is_right = !setting_.keeps && (ended_.contains(key) || is_pruned);
    // A resume deletes what the hub has deleted, or with --keep-edge what was fetched.
    if (node >= kUploader) {
      const bool has_cause =
          ended_.contains(key) || deleted_at_hub_.contains(key) || may_prune_ || has_restored_hub_;
      is_right = !setting_.keeps && is_resuming_ && has_cause && copied_.contains(key);
      ended_.insert(key);
    }
  }
  if (!is_right)
    world_.failures.Report("mirror loss", absl::StrCat("node ", node, " deletes ", key));
}

void EdgeJudge::CheckKept(size_t node, const storage::Record& record) {
  const auto version = versions_.lower_bound({record.value, 0});
  if (version == versions_.end() || version->first.first != record.value)
    world_.failures.Report("mirror content", "nobody wrote this " + record.key);
  if (node < kUploader && record.expires_at_ms != 0)
    world_.failures.Report("mirror content", record.key + " expires at a hub that keeps it");
  if (node >= kUploader && !may_lack_ && !(is_resuming_ && copied_.contains(record.key)))
    world_.failures.Report("mirror revival", record.key + " is fetched from a hub that keeps it");
}

std::function<void()> EdgeJudge::OnUpload(NodeHost& edge, const node::MirrorSide::Batch& batch) {
  // A merge only sets values aside, while it still fetches.
  const bool is_upload =
      std::any_of(batch.writes.begin(), batch.writes.end(),
                  [](const auto& each) { return absl::StartsWith(each.key, kUp); });
  const bool must_have_all =
      is_upload && !setting_.keeps && !may_lack_ && !(has_restored_hub_ && has_other_disk_);
  const bool is_stranger =
      must_have_all && std::any_of(uploaded_.begin(), uploaded_.end(),
                                   [&edge](const std::string& key) { return Lacks(edge, key); });
  return [this, is_stranger, writes = batch.writes, number = ++sent_count_] {
    // A known limit: a late batch can pass at a node that lags, also behind a resume.
    if (setting_.hub_count != 1 && (is_resuming_ || number < sent_count_)) return;
    if (std::exchange(taken_number_, number) > number)
      world_.failures.Report("mirror fence", "the hub has taken a late batch");
    if (is_stranger)
      world_.failures.Report("mirror takeover", "a disk uploads that lacks earlier uploads");
    for (const auto& [key, content] : writes) {
      if (absl::StartsWith(key, kLastingUp) && content.has_value()) uploaded_.insert(key);
    }
  };
}

void EdgeJudge::OnOtherDisk(size_t edge) {
  has_other_disk_ = true;
  own_.erase(edge);
  if (edge == kUploader) owed_.clear();
}

void EdgeJudge::OnLoss() {
  may_lack_ = true;
  own_.erase(kUploader);
  shown_.erase(kUploader);
}

void EdgeJudge::OnHubRestored() {
  has_restored_hub_ = may_prune_ = true;
  // The edge may have dropped what the hub had.
  std::erase_if(owed_, [this](const std::string& key) { return ended_.contains(key); });
}

void EdgeJudge::OnResume(size_t edge, node::ResumeSide side) {
  if (side == node::ResumeSide::kEdgeOnly && !setting_.keeps) {
    may_prune_ = may_lack_ = true;
    uploaded_.clear();
  }
  is_resuming_ = true;
  own_.erase(edge);
}

void EdgeJudge::OnSettled(NodeHost& hub) {
  is_resuming_ = may_prune_ = may_lack_ = false;
  for (const std::string& key : std::exchange(owed_, {})) {
    // A known limit: a clone can hide that the hub has gone back. The edge keeps a copy then.
    if (has_restored_hub_ && has_other_disk_ && copied_.contains(key)) continue;
    if (Lacks(hub, key)) world_.failures.Report("mirror loss", "the hub has not got " + key);
  }
}

}  // namespace slipstream::sim
