#include "tests/sim/edges/edges.h"

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "node/mirror/anchor.h"
#include "tests/sim/edges/edge_host.h"
#include "tests/sim/simulation_config.h"

namespace slipstream::sim {
namespace {

// The indexes of the nodes behind those of the hub.
constexpr size_t kStandIn = 3;
constexpr size_t kUploader = 4;
constexpr size_t kDownloader = 5;
constexpr size_t kClone = 6;

constexpr size_t kRoundCount = 4;
constexpr absl::Duration kSettleTimeMax = absl::Seconds(60);
constexpr absl::Duration kSettleStep = absl::Milliseconds(100);
constexpr absl::Duration kRestTime = absl::Milliseconds(500);
// What lives shorter than this is left out at rest, as the clocks differ.
constexpr absl::Duration kLongLife = absl::Hours(1);

constexpr absl::string_view kDown = "c/";
constexpr absl::string_view kUp = "e/";
// Clients never delete these: a key, and the keys with a prefix.
constexpr absl::string_view kLastingDown = "c/lasting";
constexpr absl::string_view kLastingUp = "e/lasting/";

using Content = std::map<std::string, node::KeyContent>;

class EdgesRun {
 public:
  explicit EdgesRun(uint64_t seed)
      : seed_(seed),
        rng_(seed),
        world_(absl::FromUnixSeconds(1'800'000'000), rng_.Fork()),
        way_{.world = &world_, .rng = rng_.Fork()} {
    const size_t hub_count = rng_.OneIn(2) ? 1 : 3;
    NodeConfig config = DrawConfig(seed, Kind::kPast, rng_).nodes[0];
    for (size_t index = 0; index <= kClone; ++index) {
      config.replica.name = config.replica.machine.node = absl::StrCat("name", index);
      config.replica.peers.clear();
      if (hub_count == 3 && index < 3) config.replica.peers = {"node0", "node1", "node2"};
      if (index == kUploader && rng_.OneIn(3))
        config.replica.storage.sync = storage::SyncPolicy::kInterval;
      config.clock_offset = absl::Milliseconds(index < 3 ? 50 : 600) * (2 * rng_.Fraction() - 1);
      hosts_.push_back(std::make_unique<NodeHost>(index, config, &world_, rng_.Fork()));
      if (index < hub_count) way_.nodes.push_back(hosts_.back().get());
    }
    std::vector<NodeHost*> all;
    for (const auto& host : hosts_) all.push_back(host.get());
    for (NodeHost* const host : all) host->Connect(all);
    options_ = {.comparison = {.part_count = 2 + rng_.Below(3), .page_keys_max = 2 + rng_.Below(8)},
                .dirty_bytes_max = rng_.OneIn(3) ? size_t{500} : size_t{1} << 20,
                .batch_keys_max = 1 + rng_.Below(10),
                .upload_interval = absl::Milliseconds(rng_.Below(100)),
                .silence_max = absl::Milliseconds(600),
                .pause_max = absl::Milliseconds(50)};
    way_.delay_max = absl::Milliseconds(1 + rng_.Below(20));
    way_.on_upload = std::bind_front(&EdgesRun::OnUpload, this);
    world_.checkers.push_back(std::make_unique<Listener>(this));
  }

  SimulationResult Run() {
    StartAll();
    hosts_[kStandIn]->Start();
    Put(*hosts_[0], kLastingDown, {});
    Put(*hosts_[0], node::AnchorKeyOf(kDown),
        {ToString(node::Anchor{node::MirrorDirection::kDownload, 1})});
    Put(*hosts_[0], node::AnchorKeyOf(kUp),
        {ToString(node::Anchor{node::MirrorDirection::kUpload, 2})});
    Settle();
    for (size_t round = 0; round < kRoundCount && !HasFailed(); ++round) {
      RunRound();
      Settle();
    }
    return {.seed = seed_,
            .trace_hash = world_.trace.hash(),
            .operation_count = write_count_,
            .fault_count = fault_count_,
            .node_count = way_.nodes.size(),
            .failure = world_.failures.first(),
            .trace_tail = HasFailed() ? world_.trace.Tail() : ""};
  }

 private:
  struct Listener : Checker {
    explicit Listener(EdgesRun* run) : run(*run) {}

    void OnStarted(size_t node, node::Replica&) override { run.StartMirrors(node); }
    void OnCrashed(size_t node) override {
      run.edges_.erase(node);
      run.way_.ends.erase(node);
      run.shown_.erase(node);
    }
    // Clients write past the service, so these are the writes of mirrors.
    void OnExecuted(size_t node, const ExecutedWrite& write) override {
      for (const storage::Record& record : write.records) run.CheckCopied(node, record);
    }

    EdgesRun& run;
  };

  void StartMirrors(size_t index) {
    if (index < kUploader) return;
    std::vector<node::MirrorOptions> options(index == kDownloader ? 1 : 2, options_);
    options.back().mirrored = {node::MirrorDirection::kUpload, std::string(kUp)};
    options.front().mirrored = {node::MirrorDirection::kDownload, std::string(kDown)};
    edges_[index] = std::make_unique<EdgeHost>(hosts_[index].get(), &way_, options);
  }

  void StartAll() {
    for (NodeHost* const node : way_.nodes) node->Start();
    for (const size_t edge : {kUploader, kDownloader}) hosts_[edge]->Start();
  }

  void RunRound() {
    using Event = void (EdgesRun::*)();
    std::vector<Event> faults;
    // A round without faults shows the races that a new run would hide.
    const bool is_calm = rng_.OneIn(4);
    for (const Event fault :
         {&EdgesRun::CrashSome, &EdgesRun::CutEdge, &EdgesRun::CutHubNodes, &EdgesRun::Misdirect,
          &EdgesRun::ReplaceUploaderDisk, &EdgesRun::CloneUploader, &EdgesRun::RestoreHub,
          &EdgesRun::ResumeUploader}) {
      if (!is_calm && rng_.OneIn(3)) faults.push_back(fault);
    }
    way_.fault_rate = is_calm || rng_.OneIn(2) ? 0 : 0.15 * rng_.Fraction();
    const absl::Duration pause_max = absl::Milliseconds(5 + rng_.Below(100));
    for (size_t left = 20 + rng_.Below(80); left > 0 && !HasFailed(); --left) {
      if (!faults.empty() && rng_.OneIn(10)) {
        ++fault_count_;
        (this->*faults[rng_.Below(faults.size())])();
      }
      if (rng_.OneIn(10)) StartAll();
      WriteSome();
      RunFor(pause_max * rng_.Fraction());
    }
    way_.fault_rate = 0;
    way_.cut_off.clear();
    way_.stand_in = nullptr;
    world_.network.MendAll();
    hosts_[kClone]->Crash(Death::kKill);
    StartAll();
  }

  NodeHost& SomeHubNode() { return *way_.nodes[rng_.Below(way_.nodes.size())]; }

  void WriteSome() {
    const bool is_at_hub = rng_.OneIn(2);
    const bool is_at_clone = hosts_[kClone]->is_up() && rng_.OneIn(2);
    NodeHost& node = is_at_hub ? SomeHubNode() : *hosts_[is_at_clone ? kClone : kUploader];
    if (!node.is_up()) return;
    node::KeyContent content{.value = absl::StrCat(++write_count_)};
    if (!is_at_hub && rng_.OneIn(4))
      return Put(node, absl::StrCat(kLastingUp, write_count_), content);
    // Now and then a client of the hub writes where it should not.
    const std::string key =
        absl::StrCat(is_at_hub && !rng_.OneIn(8) ? kDown : kUp, rng_.Below(key_count_));
    if (rng_.OneIn(4)) return Write(node, {.kind = storage::Mutation::Kind::kDelete, .key = key});
    if (rng_.OneIn(2)) {
      const absl::Duration life = rng_.OneIn(2) ? 2 * kLongLife : absl::Seconds(rng_.Fraction());
      content.expires_at_ms = absl::ToUnixMillis(node.Now() + life) + write_count_;
      const absl::StatusOr<storage::ReadResult> old = node.replica().Get(key, node.Now());
      if (old.ok() && old->found && rng_.OneIn(2)) content.value = old->value;
    }
    Put(node, key, content);
  }

  void Put(NodeHost& node, absl::string_view key, const node::KeyContent& content) {
    Write(node, {.key = key, .value = content.value, .expires_at_ms = content.expires_at_ms});
  }

  void Write(NodeHost& node, const storage::Mutation& write) {
    const auto written = node.replica().Write({write}, storage::Atomicity::kEach, node.Now());
    node.Record("client writes", written.ok(), write.expires_at_ms,
                absl::StrCat(write.key, "=", write.value));
    if (!written.ok()) return;
    versions_[{std::string(write.value), write.expires_at_ms}] = written->versions[0];
    node.Wake();
  }

  void CrashSome() {
    NodeHost& node =
        rng_.OneIn(3) ? SomeHubNode() : *hosts_[rng_.OneIn(3) ? kDownloader : kUploader];
    node.Crash(rng_.OneIn(2) ? Death::kPowerLoss : Death::kKill);
  }

  void CutEdge() {
    const size_t edge = rng_.OneIn(2) ? kUploader : kDownloader;
    if (way_.cut_off.erase(edge) == 0) way_.cut_off.insert(edge);
  }

  void CutBothWays(size_t one, size_t other) {
    world_.network.Cut(one, other);
    world_.network.Cut(other, one);
  }

  // Each of the two still has a majority, and lags behind the other.
  void CutHubNodes() {
    world_.network.MendAll();
    const size_t one = rng_.Below(3);
    CutBothWays(one, (one + 1) % 3);
    if (way_.nodes.size() == 3 && write_count_ % 2 == 0) DieWithLoneWrite(*hosts_[one]);
  }

  // Its edges go on at nodes that have only the write before.
  void DieWithLoneWrite(NodeHost& node) {
    for (const bool is_alone : {false, true}) {
      if (is_alone) CutBothWays(node.index(), (node.index() + 2) % 3);
      if (node.is_up()) Put(node, absl::StrCat(kDown, 0), {absl::StrCat(++write_count_)});
      RunFor(kSettleStep);
    }
    node.Crash(Death::kKill);
    RunFor(3 * options_.silence_max);
  }

  void Misdirect() { way_.stand_in = way_.stand_in == nullptr ? hosts_[kStandIn].get() : nullptr; }

  void StartFrom(NodeHost& node, std::unique_ptr<storage::MemoryFileSystem> disk) {
    node.Crash(Death::kKill);
    node.ReplaceDisk(std::move(disk), Replacement::kOldCopy);
    node.Start();
  }

  void ReplaceUploaderDisk() {
    if (edge_backup_ == nullptr && rng_.OneIn(2)) {
      edge_backup_ = hosts_[kUploader]->disk().Clone();
      return;
    }
    has_other_disk_ = true;
    if (edge_backup_ == nullptr) edge_backup_ = std::make_unique<storage::MemoryFileSystem>();
    StartFrom(*hosts_[kUploader], std::move(edge_backup_));
  }

  void CloneUploader() {
    has_other_disk_ = true;
    StartFrom(*hosts_[kClone], hosts_[kUploader]->disk().Clone());
  }

  void RestoreHub() {
    if (way_.nodes.size() != 1) return;
    if (hub_backup_ == nullptr) {
      hub_backup_ = hosts_[0]->disk().Clone();
      return;
    }
    has_restored_hub_ = true;
    StartFrom(*hosts_[0], std::move(hub_backup_));
  }

  void ResumeUploader() {
    if (!edges_.contains(kUploader)) return;
    node::Mirror& upload = *edges_[kUploader]->mirrors().back();
    if (upload.Report().phase != node::MirrorPhase::kStopped) return;
    if (!has_other_disk_) Report("mirror stop", upload.Report().problem.ToString());
    hosts_[kUploader]->Record("resume", 0, 0);
    SLIP_CHECK_OK(upload.Resume(node::ResumeKeeps::kHub));
    is_resuming_ = true;
  }

  std::function<void()> OnUpload(const node::MirrorSide::Batch& batch) {
    return [this, writes = batch.writes, number = ++sent_count_] {
      // A known limit: a late batch can pass at a node that lags, also behind a resume.
      if (way_.nodes.size() != 1 && (is_resuming_ || number < sent_count_)) return;
      if (std::exchange(taken_number_, number) > number)
        Report("mirror fence", "the hub has taken a late batch");
      for (const auto& [key, content] : writes) {
        if (absl::StartsWith(key, kLastingUp) && content.has_value()) uploaded_.insert(key);
      }
    };
  }

  void CheckCopied(size_t node, const storage::Record& record) {
    hosts_[node]->Record("mirror writes", record.tombstone, record.expires_at_ms,
                         record.key + "=" + record.value);
    const bool is_down = absl::StartsWith(record.key, kDown);
    if (!is_down && !absl::StartsWith(record.key, kUp)) return;
    if (record.tombstone) {
      // Another known limit: a restored hub cannot tell two disks of an edge apart.
      const bool is_excused = has_restored_hub_ && has_other_disk_;
      if (record.key == kLastingDown || (uploaded_.contains(record.key) && !is_excused) ||
          (!is_down && node >= kUploader)) {
        Report("mirror loss", absl::StrCat("node ", node, " deletes ", record.key));
      }
      return;
    }
    const auto version = versions_.find({record.value, record.expires_at_ms});
    if (version == versions_.end())
      return Report("mirror content", "nobody wrote this " + record.key);
    if (!is_down || has_restored_hub_ || record.key == kLastingDown) return;
    const base::Version before = std::exchange(shown_[node][record.key], version->second);
    if (before > version->second) Report("mirror order", record.key + " goes back in time");
    if (before == version->second && record.expires_at_ms == 0)
      Report("mirror rest", record.key + " is written again");
  }

  void Settle() {
    absl::Duration rest;
    std::string unrest;
    for (absl::Duration spent; rest < kRestTime && !HasFailed(); spent += kSettleStep) {
      if (spent > kSettleTimeMax) return Report("mirror agreement", unrest);
      RunFor(kSettleStep);
      ResumeUploader();
      const std::string found = FindUnrest();
      rest = found.empty() ? rest + kSettleStep : absl::ZeroDuration();
      if (!found.empty()) unrest = found;
    }
    is_resuming_ = false;
  }

  std::string FindUnrest() {
    for (const auto& [index, edge] : edges_) {
      for (const auto& mirror : edge->mirrors()) {
        const node::MirrorReport report = mirror->Report();
        const std::string subject = absl::StrCat(InWords(report.mirrored), " at node ", index);
        if (report.phase != node::MirrorPhase::kFollowing || report.waiting_count != 0) {
          return absl::StrCat(subject, " has phase ", report.phase, ": ",
                              report.problem.ToString());
        }
        const Content own = LongLivedContent(*hosts_[index], report.mirrored);
        for (NodeHost* const node : way_.nodes) {
          if (!node->is_up() || LongLivedContent(*node, report.mirrored) != own)
            return subject + " differs from the hub";
        }
      }
    }
    return "";
  }

  Content LongLivedContent(NodeHost& node, const node::MirroredPrefix& mirrored) {
    Content content;
    node::ReplicaList list = node.replica().List({.range = mirrored.range()});
    for (node::ListPage page; !page.is_last;) {
      page = list.Next({}, world_.scheduler.now() + kLongLife).value();
      for (const node::ListItem& item : page.items)
        content[item.key] = {item.value, item.expires_at_ms};
    }
    return content;
  }

  void RunFor(absl::Duration time) {
    world_.scheduler.RunUntil(world_.scheduler.now() + time, [this] { return HasFailed(); });
  }
  void Report(absl::string_view invariant, std::string what) {
    world_.failures.Report(invariant, std::move(what));
  }
  bool HasFailed() const { return world_.failures.first().has_value(); }

  const uint64_t seed_;
  base::Random rng_;
  World world_;
  std::vector<std::unique_ptr<NodeHost>> hosts_;
  HubWay way_;
  node::MirrorOptions options_;
  std::map<size_t, std::unique_ptr<EdgeHost>> edges_;  // Of those that are up.
  const size_t key_count_ = 2 + rng_.Below(rng_.OneIn(2) ? 3 : 20);
  std::unique_ptr<storage::MemoryFileSystem> edge_backup_;
  std::unique_ptr<storage::MemoryFileSystem> hub_backup_;
  uint64_t write_count_ = 0;
  uint64_t fault_count_ = 0;

  // For the checks.
  std::map<std::pair<std::string, uint64_t>, base::Version> versions_;  // By value and expiry.
  std::map<size_t, std::map<std::string, base::Version>>
      shown_;                       // The hub's, of what each edge got.
  std::set<std::string> uploaded_;  // The lasting keys that the hub took.
  uint64_t sent_count_ = 0;
  uint64_t taken_number_ = 0;
  bool is_resuming_ = false;
  bool has_other_disk_ = false;
  bool has_restored_hub_ = false;
};

}  // namespace

SimulationResult RunEdges(uint64_t seed) { return EdgesRun(seed).Run(); }

}  // namespace slipstream::sim
