#include "tests/sim/past.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/check.h"
#include "base/random.h"
#include "node/files/marks_file.h"
#include "storage/io/memory_file_system.h"
#include "tests/sim/node_description.h"
#include "tests/sim/node_host.h"
#include "tests/sim/simulation_config.h"
#include "tests/sim/world.h"

namespace slipstream::sim {
namespace {

// Not thread-safe.
class Past {
 public:
  explicit Past(uint64_t seed)
      : rng_(seed),
        config_(DrawConfig(seed, Kind::kPast, rng_)),
        world_(absl::FromUnixSeconds(1'800'000'000), rng_.Fork()),
        result_{.seed = seed} {
    std::vector<NodeHost*> all;
    for (const NodeConfig& node : config_.nodes)
      all.push_back(&hosts_.emplace_back(all.size(), node, &world_, rng_.Fork()));
    for (NodeHost& host : hosts_) host.Connect(all);
    world_.network.set_options(config_.network);
  }

  SimulationResult Run() {
    const size_t machine_count = kVoterCount + rng_.Below(2);
    while (machines_.size() < machine_count && !HasFailed()) Grow();
    for (; result_.fault_count < kAccidentCount && !HasFailed(); ++result_.fault_count) {
      Strike(machines_[rng_.OneIn(2) ? 0 : rng_.Below(machine_count)]);
      Live();
    }
    result_.node_count = machine_count;
    result_.trace_hash = world_.trace.hash();
    result_.failure = world_.failures.first();
    if (HasFailed()) result_.trace_tail = world_.trace.Tail();
    return result_;
  }

 private:
  using Disk = std::unique_ptr<storage::MemoryFileSystem>;
  struct Machine {
    NodeHost* host = nullptr;  // It stands for the address.
    std::vector<Disk> copies = {};
  };

  static constexpr size_t kVoterCount = 3;
  static constexpr size_t kAccidentCount = 3;
  static constexpr uint64_t kKeyCount = 24;
  static constexpr absl::Duration kStep = absl::Milliseconds(50);
  static constexpr absl::Duration kPatience = absl::Seconds(30);

  void Grow() {
    NodeHost& host = hosts_[machines_.size()];
    if (!machines_.empty()) host.options().join = {machines_[0].host->endpoint()};
    host.options().is_non_voter = machines_.size() == kVoterCount;
    machines_.push_back({.host = &host});
    host.Start();
    // Copies are also made in the middle of a join.
    RunFor(host.options().gossip_interval * rng_.Fraction() * rng_.Fraction());
    for (Machine& machine : machines_) Copy(machine);
    AwaitRest(/*stray=*/nullptr);
    Live();
  }

  // Writes, collects, and makes copies.
  void Live() {
    for (int round = 0; round < 2 && !HasFailed(); ++round) {
      WriteSome(/*victim=*/nullptr);
      RunFor(4 * grace() * rng_.Fraction());
      Copy(machines_[rng_.Below(machines_.size())]);
    }
    AwaitRest(/*stray=*/nullptr);
  }

  void Copy(Machine& machine) { machine.copies.push_back(DiskOf(*machine.host)); }

  static Disk DiskOf(NodeHost& host) {
    Disk copy = host.disk().Clone();
    copy->CrashKeeping([](size_t) { return false; });
    return copy;
  }

  void Strike(Machine& victim) {
    const uint64_t accident = rng_.Below(8);
    victim.host->Record("accident", accident, 0);
    if (accident == 0) return Move(victim);
    Disk disk = accident == 1   ? RunClones(victim)
                : accident == 2 ? std::make_unique<storage::MemoryFileSystem>()
                                : victim.copies[rng_.Below(victim.copies.size())]->Clone();
    NodeHost& host = *victim.host;
    if (accident > 2 && rng_.OneIn(2)) {
      const absl::Status removed =
          disk->Remove(storage::JoinPath(host.resting().directory, node::kMarksFileName));
      SLIP_CHECK(removed.ok() || absl::IsNotFound(removed));
    }
    const bool is_cut_off = !rng_.OneIn(3);
    for (size_t other = 0; is_cut_off && other < hosts_.size(); ++other) {
      if (other == host.index()) continue;
      world_.network.Cut(host.index(), other);
      world_.network.Cut(other, host.index());
    }
    BootFrom(host, std::move(disk));
    // Only a copy from the time in which it was the one voter can make an epoch by itself.
    const bool may_fork = EpochOf(host).Voters().size() == 1;
    WriteSome(&victim);
    if (is_cut_off) {
      if (host.is_up() && !host.replica().has_peers() &&
          host.replica().CheckLevel(gossip::Level::kQuorum).ok())
        WriteAstray(host);
      RunFor(5 * grace());
      world_.network.MendAll();
    }
    RunFor(4 * host.options().gossip_interval);
    CheckKeys(&victim);
    WriteSome(&victim);
    AwaitRest(accident == 1 || (may_fork && HasForked(victim)) ? &victim : nullptr);
  }

  bool HasForked(const Machine& victim) const {
    const gossip::Epoch own = EpochOf(*victim.host);
    const gossip::Epoch sound = EpochOf(*machines_[&victim == &machines_[0] ? 1 : 0].host);
    // A copy that is still alone gives way by itself.
    return own.seats.size() > 1 && !Descends(sound, own) && !Descends(own, sound);
  }

  // Has the number 0 if the node is down, or has no epoch.
  static gossip::Epoch EpochOf(NodeHost& host) {
    if (!host.is_up()) return {};
    const auto saved = host.replica().store().members().saved();
    return saved ? saved->epoch : gossip::Epoch();
  }

  static void BootFrom(NodeHost& host, Disk disk) {
    host.Crash(Death::kKill);
    host.ReplaceDisk(std::move(disk), Replacement::kOldCopy);
    host.Start();
  }

  // Gives `machine` a free address, or swaps its address with that of another machine.
  void Move(Machine& machine) {
    NodeHost& from = *machine.host;
    NodeHost& to = hosts_[(from.index() + 1 + rng_.Below(hosts_.size() - 1)) % hosts_.size()];
    for (NodeHost* const host : {&from, &to}) host->Crash(Death::kStop);
    Disk disk = DiskOf(from);
    from.ReplaceDisk(DiskOf(to), Replacement::kClone);
    to.ReplaceDisk(std::move(disk), Replacement::kClone);
    std::swap(from.options(), to.options());
    for (Machine& each : machines_) {
      if (each.host == &from || each.host == &to) each.host = each.host == &from ? &to : &from;
    }
    for (Machine& each : machines_) {
      if (!each.host->options().join.empty())
        each.host->options().join = {machines_[0].host->endpoint()};
      each.host->Start();
    }
    AwaitRest(/*stray=*/nullptr);
  }

  // Lets copies of all machines delete and collect in a network of their own. Returns the disk of
  // `machine` from there.
  Disk RunClones(const Machine& machine) {
    std::vector<Disk> originals;
    for (const Machine& each : machines_) each.host->Crash(Death::kStop);
    for (const Machine& each : machines_) originals.push_back(DiskOf(*each.host));
    for (const Machine& each : machines_) each.host->Start();
    NodeHost& host = *machine.host;
    RunFor(kStep);
    WriteAstray(host);
    const base::Hlc written = host.replica().engine().last_hlc();
    if (!Await([&] { return host.replica().engine().floor().hlc >= written; }))
      Fail("liveness", "the floor does not rise");
    Disk clone = DiskOf(host);
    for (const Machine& each : machines_) each.host->Crash(Death::kKill);
    RunFor(absl::Seconds(1));  // No message of the clones reaches the originals.
    for (size_t index = 0; index < machines_.size(); ++index)
      BootFrom(*machines_[index].host, std::move(originals[index]));
    return clone;
  }

  // Writes what must never reach the cluster.
  void WriteAstray(NodeHost& host) {
    const std::string key = DrawKey();
    const std::string other = key + "x";
    const auto written = host.replica().Write(
        {{.key = key, .value = "astray"}, {.kind = storage::Mutation::Kind::kDelete, .key = other}},
        storage::Atomicity::kAll, host.Now());
    SLIP_CHECK_OK(written.status());
    host.WhenDurable(written->lsn, [] {});
    host.Wake();
  }

  // Puts and deletes at QUORUM, at the machines beside `victim`, which may be null.
  void WriteSome(const Machine* victim) {
    for (int count = 0; count < 4 && !HasFailed(); ++count) {
      const Machine& machine = machines_[rng_.Below(machines_.size())];
      if (&machine == victim) continue;
      const std::string key = DrawKey();
      const std::string value = rng_.OneIn(3) ? "" : absl::StrCat("v", result_.operation_count);
      absl::Status outcome;
      if (!Await([&] { return (outcome = TryWrite(*machine.host, key, value)).ok(); })) {
        Fail("sound majority serves",
             absl::StrCat("node ", machine.host->index(),
                          " takes no write at quorum: ", outcome.message()));
      }
      expected_[key] = value;
      result_.level_count = ++result_.operation_count;
    }
  }

  // An empty `value` is a delete. Returns OK if the write was acknowledged.
  absl::Status TryWrite(NodeHost& host, const std::string& key, const std::string& value) {
    using Kind = storage::Mutation::Kind;
    if (!host.is_up()) return absl::UnavailableError("it is down");
    if (absl::Status refusal = host.replica().CheckLevel(gossip::Level::kQuorum); !refusal.ok())
      return refusal;
    const auto written = host.replica().Write(
        {{.kind = value.empty() ? Kind::kDelete : Kind::kPut, .key = key, .value = value}},
        storage::Atomicity::kAll, host.Now());
    if (!written.ok()) return written.status();
    const auto outcome = std::make_shared<absl::optional<absl::Status>>();
    host.WhenDurable(written->lsn, [&host, outcome, version = written->versions[0]] {
      host.replica().Await(
          {.token = {version},
           .level = gossip::Level::kQuorum,
           .timeout = absl::Seconds(2),
           .first_written = version.hlc,
           .done = [outcome](const absl::Status& status, auto) { *outcome = status; }});
      host.Wake();
    });
    Await([&outcome] { return outcome->has_value(); });
    return outcome->value_or(absl::DeadlineExceededError("it does not answer"));
  }

  // Waits until all machines are ready, and agree. Only `stray`, a clone or a fork, needs a
  // command, which the other voters must name. It may be null.
  void AwaitRest(const Machine* stray) {
    if (HasFailed()) return;
    if (stray != nullptr) {
      const auto is_told = [&](const Machine& each) {
        return &each == stray || each.host->options().is_non_voter ||
               absl::StrContains(ProblemsOf(*each.host), "member start-over");
      };
      if (!Await([&] { return std::all_of(machines_.begin(), machines_.end(), is_told); }))
        return Fail("status", "a clone or a fork is not told of");
      StartOver(*stray->host);
    }
    const auto is_at_rest = [this](const Machine& each) { return IsAtRest(*each.host); };
    if (!Await([&] { return std::all_of(machines_.begin(), machines_.end(), is_at_rest); }))
      Fail("liveness", "not all machines are back");
    CheckKeys(/*victim=*/nullptr);
  }

  // Returns when the node has its new id: until then a clone seems to be at rest.
  void StartOver(NodeHost& host) {
    const gossip::NodeId old_id = host.replica().engine().node_id();
    host.replica().ChangeMembers({.order = {.kind = gossip::Order::Kind::kStartOver},
                                  .timeout = kPatience,
                                  .done = [](const auto& plan) { SLIP_CHECK_OK(plan.status()); }});
    host.Wake();
    if (!Await([&] { return host.is_up() && host.replica().engine().node_id() != old_id; }))
      Fail("liveness", "a node does not start over");
  }

  bool IsAtRest(NodeHost& host) {
    if (!host.is_up()) return false;
    if (machines_.size() == 1) return true;
    const node::ClusterView view = host.replica().cluster();
    const gossip::Epoch epoch = EpochOf(host);
    const gossip::Seat* const seat = epoch.SeatOf(host.replica().engine().node_id());
    result_.epoch_count = epoch.number;
    return view.heartbeat.progress.is_ready && view.Check(gossip::Level::kAll).ok() &&
           epoch.seats.size() == machines_.size() && seat->role != gossip::MemberRole::kJoining &&
           seat->endpoint == host.endpoint();
  }

  // The machines beside `victim`, which may be null, must come to hold just what was acknowledged.
  void CheckKeys(const Machine* victim) {
    std::string wrong;
    const auto is_right = [&](const Machine& machine) {
      for (uint64_t number = 0; &machine != victim && number < kKeyCount; ++number) {
        const std::string key = absl::StrCat("k", number);
        const std::string held =
            machine.host->replica().Get(key, machine.host->Now()).value().value;
        if (held == expected_[key]) continue;
        wrong = absl::StrCat("node ", machine.host->index(), " has ", key, "=\"", held,
                             "\", not \"", expected_[key], "\"");
        return false;
      }
      return true;
    };
    if (!Await([&] { return std::all_of(machines_.begin(), machines_.end(), is_right); }))
      Fail("sound majority keeps", wrong);
  }

  static std::string ProblemsOf(NodeHost& host) {
    return absl::StrJoin(host.replica().cluster().epoch.problems, "; ");
  }

  void Fail(absl::string_view invariant, std::string what) {
    for (const Machine& machine : machines_) absl::StrAppend(&what, DescribeNode(*machine.host));
    world_.failures.Report(invariant, what);
  }

  // Returns whether `is_done` has come true in time.
  bool Await(absl::FunctionRef<bool()> is_done) {
    for (const absl::Time end = world_.scheduler.now() + kPatience;
         !HasFailed() && world_.scheduler.now() < end; RunFor(kStep)) {
      if (is_done()) return true;
    }
    return false;
  }

  void RunFor(absl::Duration duration) {
    world_.scheduler.RunUntil(world_.scheduler.now() + duration, [this] { return HasFailed(); });
  }
  std::string DrawKey() { return absl::StrCat("k", rng_.Below(kKeyCount)); }
  absl::Duration grace() const { return config_.nodes[0].replica.expired_grace; }
  bool HasFailed() const { return world_.failures.first().has_value(); }

  base::Random rng_;
  const SimulationConfig config_;
  World world_;
  SimulationResult result_;
  std::deque<NodeHost> hosts_;
  std::vector<Machine> machines_;
  std::map<std::string, std::string> expected_;  // Empty: the key is absent.
};

}  // namespace

SimulationResult RunPast(uint64_t seed) { return Past(seed).Run(); }

}  // namespace slipstream::sim
