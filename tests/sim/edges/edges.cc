#include "tests/sim/edges/edges.h"

#include <cstddef>
#include <functional>
#include <iterator>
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
#include "absl/types/optional.h"
#include "base/check.h"
#include "node/mirror/lost_records.h"
#include "node/mirror/state/anchor.h"
#include "storage/io/file_system.h"
#include "tests/sim/edges/content.h"
#include "tests/sim/edges/edge_host.h"
#include "tests/sim/edges/edge_judge.h"
#include "tests/sim/edges/till_accidents.h"
#include "tests/sim/simulation_config.h"

namespace slipstream::sim {
namespace {

constexpr size_t kRoundCount = 4;
constexpr size_t kTillCount = 2;
constexpr absl::Duration kSettleTimeMax = absl::Seconds(60);
constexpr absl::Duration kSettleStep = absl::Milliseconds(100);
constexpr absl::Duration kRestTime = absl::Milliseconds(500);
// By the number of the seed, so that any few seeds have their share.
constexpr uint64_t kKeepPeriod = 5;

constexpr absl::string_view kFirstUp = "e/0";
constexpr absl::string_view kStranded = "e/stranded";

class EdgesRun final : Shop {
 public:
  explicit EdgesRun(uint64_t seed)
      : seed_(seed),
        rng_(seed),
        world_(absl::FromUnixSeconds(1'800'000'000), rng_.Fork()),
        way_{.world = &world_, .rng = rng_.Fork()},
        setting_{.hub_count = rng_.OneIn(2) ? 1u : 3u, .keeps = seed % kKeepPeriod == 0},
        judge_(&world_, setting_) {
    const size_t hub_count = setting_.hub_count;
    NodeConfig config = DrawConfig(seed, Kind::kPast, rng_).nodes[0];
    for (size_t index = 0; index <= kClone; ++index) {
      config.replica.name = config.replica.machine.node = absl::StrCat("name", index);
      config.replica.peers.clear();
      if (hub_count == 3 && index < 3) config.replica.peers = {"node0", "node1", "node2"};
      if (index == kUploader && rng_.OneIn(3))
        config.replica.storage.sync = storage::SyncPolicy::kInterval;
      if (index == kUploader) config.replica.storage.on_damage = storage::OnDamage::kServeRest;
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
                .pause_max = absl::Milliseconds(50),
                .refusal_pause_max = absl::Milliseconds(300),
                .root_interval = absl::Milliseconds(500)};
    way_.delay_max = absl::Milliseconds(1 + rng_.Below(20));
    way_.on_upload = [this](size_t edge, const node::MirrorSide::Batch& batch) {
      return judge_.OnUpload(*hosts_[edge], batch);
    };
    way_.on_gaps = std::bind_front(&EdgesRun::CheckGaps, this);
    world_.checkers.push_back(std::make_unique<Listener>(this));
  }

  SimulationResult Run() {
    FoundHub();
    StartAll();
    hosts_[kStandIn]->Start();
    Put(*hosts_[0], kLastingDown, {});
    Put(*hosts_[0], node::AnchorKeyOf(kDown),
        {ToString(node::Anchor{node::MirrorDirection::kDownload, 1})});
    Put(*hosts_[0], node::AnchorKeyOf(kUp),
        {ToString(node::Anchor{node::MirrorDirection::kUpload, 2, {}, setting_.keeps})});
    Settle();
    for (size_t round = 0; round < kRoundCount && !HasFailed(); ++round) {
      RunRound();
      Settle();
      if (!HasFailed() && !rng_.OneIn(3)) RunMishap();
    }
    for (size_t left = kTillCount; left > 0 && !HasFailed(); --left) {
      ++fault_count_;
      StrikeTill(*this, rng_);
    }
    if (!HasFailed() && setting_.hub_count == 3 && rng_.OneIn(2)) StrandPutBehindDelete();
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
      run.judge_.OnCrashed(node);
    }
    // Clients write past the service, so these are the writes of mirrors.
    void OnExecuted(size_t node, const ExecutedWrite& write) override {
      for (const storage::Record& record : write.records) {
        run.hosts_[node]->Record("mirror writes", record.tombstone, record.expires_at_ms,
                                 record.key + "=" + record.value);
        run.judge_.OnMirrorWrite(node, record);
      }
    }

    EdgesRun& run;
  };

  void StartMirrors(size_t index) {
    if (index < kUploader) return;
    SLIP_CHECK_OK(node::MarkPairingsAfterLoss(hosts_[index]->replica(), hosts_[index]->Now()));
    std::vector<node::MirrorOptions> options(index == kDownloader ? 1 : 2, options_);
    options.back().mirrored = {node::MirrorDirection::kUpload, std::string(kUp)};
    options.front().mirrored = {node::MirrorDirection::kDownload, std::string(kDown)};
    edges_[index] = std::make_unique<EdgeHost>(hosts_[index].get(), &way_, options);
  }

  // The serial call with which an operator adds an anchor gives the hub its cluster id.
  void FoundHub() {
    for (NodeHost* const node : way_.nodes) node->Start();
    const std::unique_ptr<node::LocalSide> side = way_.OpenSide(way_.nodes[0]);
    side->Read({node::AnchorKeyOf(kUp)}, gossip::Level::kSerial, [](const auto&) {});
    RunFor(kAmpleTime / 3);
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
    if (!is_at_hub && rng_.OneIn(4)) return PutLasting(node);
    // Now and then a client of the hub writes where it should not.
    const bool is_up = !is_at_hub || rng_.OneIn(6);
    if (is_at_hub && is_up && (setting_.keeps || rng_.OneIn(3)))
      return Put(node, absl::StrCat(kAdopted, write_count_), content);
    const std::string key = absl::StrCat(is_up ? kUp : kDown, rng_.Below(key_count_));
    if (rng_.OneIn(4)) return Delete(node, key);
    if (rng_.OneIn(2)) {
      const absl::Duration life = rng_.OneIn(2) ? 2 * kLongLife : absl::Seconds(rng_.Fraction());
      content.expires_at_ms = absl::ToUnixMillis(node.Now() + life) + write_count_;
      const absl::StatusOr<storage::ReadResult> old = node.replica().Get(key, node.Now());
      if (old.ok() && old->found && rng_.OneIn(2)) content.value = old->value;
    }
    Put(node, key, content);
  }

  // A hub that keeps the history must get it even if it has expired.
  void PutLasting(NodeHost& node) {
    const absl::Duration life = setting_.keeps ? absl::Seconds(rng_.Fraction()) : 2 * kLongLife;
    const uint64_t end_ms = rng_.OneIn(2) ? 0 : absl::ToUnixMillis(node.Now() + life);
    const std::string key = absl::StrCat(kLastingUp, ++write_count_);
    Put(node, key, {absl::StrCat(write_count_), end_ms});
  }

  void Put(NodeHost& node, absl::string_view key, const node::KeyContent& content) {
    Write(node, {.key = key, .value = content.value, .expires_at_ms = content.expires_at_ms});
  }

  void Delete(NodeHost& node, absl::string_view key) {
    Write(node, {.kind = storage::Mutation::Kind::kDelete, .key = key});
  }

  bool Write(NodeHost& node, const storage::Mutation& write) override {
    const auto written = node.replica().Write({write}, storage::Atomicity::kEach, node.Now());
    node.Record("client writes", written.ok(), write.expires_at_ms,
                absl::StrCat(write.key, "=", write.value));
    if (!written.ok()) return false;
    judge_.OnClientWrite(node, write, written->versions[0]);
    node.Wake();
    return true;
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

  void StartFrom(NodeHost& node, std::unique_ptr<storage::MemoryFileSystem> disk) override {
    node.Crash(Death::kKill);
    node.ReplaceDisk(std::move(disk), Replacement::kOldCopy);
    node.index() < kUploader ? judge_.OnHubRestored() : judge_.OnOtherDisk(node.index());
    node.Start();
  }

  void ReplaceUploaderDisk() {
    if (edge_backup_ == nullptr && rng_.OneIn(2)) {
      edge_backup_ = hosts_[kUploader]->disk().Clone();
      return;
    }
    if (edge_backup_ == nullptr) edge_backup_ = std::make_unique<storage::MemoryFileSystem>();
    StartFrom(*hosts_[kUploader], std::move(edge_backup_));
  }

  void CloneUploader() { StartFrom(*hosts_[kClone], hosts_[kUploader]->disk().Clone()); }

  void RestoreHub() {
    if (way_.nodes.size() != 1) return;
    if (hub_backup_ == nullptr) {
      hub_backup_ = hosts_[0]->disk().Clone();
      return;
    }
    StartFrom(*hosts_[0], std::move(hub_backup_));
  }

  node::Mirror& UploadAt(size_t edge) { return *edges_.at(edge)->mirrors().back(); }
  bool IsStopped(size_t edge) override {
    return UploadAt(edge).Report().phase == node::MirrorPhase::kStopped;
  }

  void ResumeUploader() {
    if (!edges_.contains(kUploader) || !IsStopped(kUploader)) return;
    if (!judge_.has_other_disk())
      Report("mirror stop", UploadAt(kUploader).Report().problem.ToString());
    // The last side is the one that deletes, unless the hub keeps the history.
    Resume(kUploader, {static_cast<node::ResumeSide>(rng_.Below(setting_.keeps ? 4 : 3))});
  }

  // Damage may have cost a download its pairing.
  void ResumeDownloads() {
    for (const auto& [index, edge] : edges_) {
      node::Mirror& download = *edge->mirrors().front();
      const bool may_stop = has_damage_ && index != kDownloader;
      if (may_stop && download.Report().phase == node::MirrorPhase::kStopped)
        SLIP_CHECK_OK(download.Resume({}));
    }
  }

  void Resume(size_t edge, const node::ResumeOrder& order) override {
    hosts_[edge]->Record("resume", static_cast<uint64_t>(order.side), order.expected.has_value());
    judge_.OnResume(edge, order.side);
    SLIP_CHECK_OK(UploadAt(edge).Resume(order));
  }

  // One thing happens to an uploader that is at rest, and nothing else fails.
  void RunMishap() {
    using Event = void (EdgesRun::*)();
    constexpr Event kMishaps[] = {&EdgesRun::FillEmptyDisk,        &EdgesRun::DamageUploader,
                                  &EdgesRun::SetClockAhead,        &EdgesRun::OrderTwins,
                                  &EdgesRun::DelayPutBehindDelete, &EdgesRun::RestoreDeletedKey,
                                  &EdgesRun::LetCloneTakeOver};
    const size_t index = rng_.Below(std::size(kMishaps));
    PutLasting(*hosts_[kUploader]);
    PutFirstKey(kUploader);
    Settle();
    if (HasFailed()) return;
    ++fault_count_;
    hosts_[kUploader]->Record("mishap", index, 0);
    (this->*kMishaps[index])();
    Settle();
    to_fill_.clear();
  }

  void PutFirstKey(size_t edge) { Put(*hosts_[edge], kFirstUp, {absl::StrCat(++write_count_)}); }
  // Waits until the tombstone may be collected.
  void DeleteFirstKey() {
    Write(*hosts_[kUploader], {.kind = storage::Mutation::Kind::kDelete, .key = kFirstUp});
    RunFor(kAmpleTime);
  }

  void DelayPutBehindDelete() {
    way_.delays_batch = true;
    PutFirstKey(kUploader);
    RunFor(3 * kSettleStep);
    DeleteFirstKey();
  }

  // A new key reaches only a node that then dies. So the others have nothing to delete.
  void StrandPutBehindDelete() {
    ++fault_count_;
    way_.before_batch = [this](NodeHost& node) {
      for (const size_t step : {1, 2}) CutBothWays(node.index(), (node.index() + step) % 3);
      world_.scheduler.After(kSettleStep, [&node] { node.Crash(Death::kKill); });
      Write(*hosts_[kUploader], {.kind = storage::Mutation::Kind::kDelete, .key = kStranded});
    };
    Put(*hosts_[kUploader], kStranded, {absl::StrCat(++write_count_)});
    RunFor(2 * kAmpleTime);
    way_.before_batch = nullptr;
    RunFor(kSettleStep);
    world_.network.MendAll();
    StartAll();
    Settle();
  }

  void RestoreDeletedKey() {
    hub_backup_ = nullptr;
    RestoreHub();
    DeleteFirstKey();
    RestoreHub();
  }

  void LetCloneTakeOver() {
    // Then the uploader has not stored that the hub has this write.
    if (rng_.OneIn(2)) PutFirstKey(kUploader);
    RunFor(2 * kSettleStep);
    CloneUploader();
    PutFirstKey(kClone);
    RunFor(kAmpleTime / 3);
    hosts_[kClone]->Crash(Death::kKill);
    PutLasting(*hosts_[kUploader]);
  }

  void FillEmptyDisk() {
    if (!setting_.keeps)
      to_fill_ = LongLivedContent(*hosts_[0], storage::RangeOfPrefix(kUp), world_);
    if (setting_.hub_count != 1 && rng_.OneIn(2)) {
      SomeHubNode().Crash(Death::kKill);
    } else {
      way_.refusal_counts[kUploader] = 2;  // One for each of its mirrors.
    }
    if (write_count_ % 2 == 0) way_.cut_off.insert(kUploader);
    StartFrom(*hosts_[kUploader], std::make_unique<storage::MemoryFileSystem>());
    if (way_.cut_off.contains(kUploader)) {
      RunFor(kAmpleTime);
      hosts_[kUploader]->Crash(Death::kKill);
      hosts_[kUploader]->Start();
      RunFor(kAmpleTime);
      way_.cut_off.clear();
    }
    RunFor(kAmpleTime);
    StartAll();
    to_fill_.clear();
    if (UploadAt(kUploader).Report().phase == node::MirrorPhase::kFollowing)
      Report("mirror takeover", "an empty disk uploads without an order");
  }

  // Hits the last record of a lasting key. A read finds that, or the next start.
  void DamageUploader() {
    NodeHost& edge = *hosts_[kUploader];
    const Content lasting = LongLivedContent(edge, storage::RangeOfPrefix(kLastingUp), world_);
    if (lasting.empty()) return;
    const std::string key = std::next(lasting.begin(), rng_.Below(lasting.size()))->first;
    edge.Crash(Death::kStop);  // Or the value would be in its cache.
    edge.Start();
    NoteDamage();
    FlipRecord(edge, key, lasting.at(key).value);
    if (!setting_.keeps) to_fill_ = {{key, lasting.at(key)}};
    if (rng_.OneIn(2)) edge.Crash(Death::kKill);
    edge.Start();
    edge.Record("damage", edge.replica().Get(key, edge.Now()).ok(), 0, key);
  }

  // For so long that the edge could drop and collect what seems to have expired.
  void SetClockAhead() {
    NodeHost& edge = *hosts_[kUploader];
    judge_.OnLoss();
    const bool restarts = rng_.OneIn(2);  // Then the node does not see the leap.
    for (const absl::Duration step : {3 * kLongLife, -3 * kLongLife}) {
      if (restarts) edge.Crash(Death::kStop);
      edge.clock().Step(step);
      edge.Start();
      if (rng_.OneIn(2)) PutLasting(edge);
      RunFor(kAmpleTime);
    }
  }

  // Returns an order for the hub's present generation.
  node::ResumeOrder NewOrder() {
    const std::string text =
        hosts_[0]->replica().Get(node::AnchorKeyOf(kUp), hosts_[0]->Now()).value().value;
    return {node::ResumeSide::kHub, node::ParseAnchor(text).value().generation};
  }

  // Two copies of a stopped disk get the same order, again and again.
  void OrderTwins() {
    StartFrom(*hosts_[kUploader], std::make_unique<storage::MemoryFileSystem>());
    for (int left = 20; left > 0 && !IsStopped(kUploader); --left) RunFor(kAmpleTime / 3);
    CloneUploader();
    RunFor(kAmpleTime);
    const node::ResumeOrder order = NewOrder();
    std::set<size_t> resumed;
    for (int left = 30; left > 0; --left) {
      for (const size_t twin : {kUploader, kClone}) {
        if (IsStopped(twin) && rng_.OneIn(2)) Resume(twin, order);
        if (UploadAt(twin).Report().phase == node::MirrorPhase::kFollowing) resumed.insert(twin);
      }
      RunFor(kSettleStep);
    }
    if (resumed.size() > 1) Report("mirror takeover", "one order has resumed two disks");
    hosts_[kClone]->Crash(Death::kKill);
    PutLasting(*hosts_[kUploader]);
  }

  Parts parts() override { return {world_, way_, setting_, hosts_, write_count_}; }
  bool MayRead(const std::string& key) override { return edges_.at(kUploader)->MayRead(key); }

  void NoteDamage() override {
    judge_.OnOtherDisk(kUploader);
    judge_.OnLoss();
    has_damage_ = true;
  }

  void CheckGaps(size_t index) {
    EdgeHost& edge = *edges_.at(index);
    if (edge.Denies(kLastingDown))
      Report("mirror gap", absl::StrCat("node ", index, " denies ", kLastingDown));
    for (const auto& [key, content] : to_fill_) {
      if (index == kUploader && edge.Denies(key))
        return Report("mirror gap", "a disk that is new or damaged denies " + key);
    }
  }

  void Settle() override {
    absl::Duration rest;
    std::string unrest;
    for (absl::Duration spent; rest < kRestTime && !HasFailed(); spent += kSettleStep) {
      if (spent > kSettleTimeMax) return Report("mirror agreement", unrest);
      RunFor(kSettleStep);
      ResumeUploader();
      ResumeDownloads();
      const std::string found = FindUnrest();
      rest = found.empty() ? rest + kSettleStep : absl::ZeroDuration();
      if (!found.empty()) unrest = found;
    }
    if (!HasFailed()) judge_.OnSettled(*hosts_[0]);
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
        if (report.keeps != (setting_.keeps && report.mirrored.uploads()))
          return subject + " is wrong about the history";
        if (!edge->Denies(report.mirrored.prefix + "none")) return subject + " has a gap";
        const Content own = LongLivedContent(*hosts_[index], report.mirrored.range(), world_);
        for (NodeHost* const node : way_.nodes) {
          if (!node->is_up()) return "a node of the hub is down";
          const Content at_hub = LongLivedContent(*node, report.mirrored.range(), world_);
          if (const absl::optional<std::string> key = FindDifference(own, at_hub, report))
            return absl::StrCat(subject, " differs from the hub in ", *key);
          // A history has keys that have expired at the edge.
          if (at_hub != LongLivedContent(*hosts_[0], report.mirrored.range(), world_))
            return subject + " differs among the nodes of the hub";
        }
      }
    }
    return "";
  }

  void RunFor(absl::Duration time) override {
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
  const EdgeJudge::Setting setting_;
  EdgeJudge judge_;
  node::MirrorOptions options_;
  std::map<size_t, std::unique_ptr<EdgeHost>> edges_;  // Of those that are up.
  const size_t key_count_ = 2 + rng_.Below(rng_.OneIn(2) ? 3 : 20);
  std::unique_ptr<storage::MemoryFileSystem> edge_backup_;
  std::unique_ptr<storage::MemoryFileSystem> hub_backup_;
  uint64_t write_count_ = 0;
  uint64_t fault_count_ = 0;
  Content to_fill_;  // What the uploader must not deny.
  bool has_damage_ = false;
};

}  // namespace

SimulationResult RunEdges(uint64_t seed) { return EdgesRun(seed).Run(); }

}  // namespace slipstream::sim
