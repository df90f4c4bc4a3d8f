#include "tests/sim/machines/machines.h"

#include <algorithm>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/random.h"
#include "base/status_macros.h"
#include "gossip/marks/level.h"
#include "storage/entry.h"
#include "storage/format/segment.h"
#include "storage/io/file_system.h"
#include "tests/sim/machines/redis_client.h"
#include "tests/sim/node_host.h"
#include "tests/sim/simulation_config.h"
#include "tests/sim/world.h"

namespace slipstream::sim {
namespace {

// Not thread-safe.
class Machines {
 public:
  explicit Machines(uint64_t seed)
      : rng_(seed),
        config_(DrawConfig(seed, Kind::kMachines, rng_)),
        world_(absl::FromUnixSeconds(1'800'000'000), rng_.Fork()),
        result_{.seed = seed} {
    std::vector<NodeHost*> all;
    for (const NodeConfig& node : config_.nodes)
      all.push_back(&hosts_.emplace_back(all.size(), node, &world_, rng_.Fork()));
    for (NodeHost& host : hosts_) host.Connect(all);
    world_.network.set_options(config_.network);
  }

  SimulationResult Run() {
    for (NodeHost& host : hosts_) host.Start();
    Live();
    for (; result_.fault_count < kAccidentCount && !HasFailed(); ++result_.fault_count) {
      NodeHost& victim = hosts_[rng_.Below(hosts_.size())];
      is_alone() || rng_.OneIn(2) ? SetClockWrong(victim) : SpoilDisk(victim);
      Live();
    }
    result_.node_count = hosts_.size();
    result_.trace_hash = world_.trace.hash();
    result_.failure = world_.failures.first();
    if (HasFailed()) result_.trace_tail = world_.trace.Tail();
    return result_;
  }

 private:
  struct Promise {
    std::string value;  // Empty: the key is deleted.
    uint64_t expires_at_ms = 0;
    absl::Time made_at = {};
    bool may_be_lost = false;  // It has expired by the only clock that there is.
  };

  static constexpr absl::string_view kSessionPrefix = "session";
  static constexpr size_t kAccidentCount = 2;
  static constexpr uint64_t kKeyCount = 60;
  static constexpr absl::Duration kStep = absl::Milliseconds(50);
  static constexpr absl::Duration kPatience = absl::Seconds(60);
  static constexpr absl::Duration kSessionTime = absl::Hours(1);

  // Writes, lets the floor pass that, and looks at every copy.
  void Live() {
    const auto is_ready = [](NodeHost& host) {
      return host.is_up() && host.replica().CheckLevel(gossip::Level::kAll).ok() &&
             host.replica().CheckClock(host.Now()).ok();
    };
    if (!Await([&] { return std::all_of(hosts_.begin(), hosts_.end(), is_ready); }))
      return Fail("liveness", "not all machines are back");
    WriteSome(40, /*victim=*/nullptr);
    for (int count = 0; count < 4 && !HasFailed(); ++count) UseSession();
    RunFor(4 * grace());
    std::string wrong;
    const auto is_whole = [&](NodeHost& host) {
      return (wrong = FindWrong(host, Refusals::kWrong)).empty();
    };
    if (!Await([&] { return std::all_of(hosts_.begin(), hosts_.end(), is_whole); }))
      Fail("values", wrong);
  }

  void SetClockWrong(NodeHost& victim) {
    const absl::Duration steps[] = {absl::Hours(2), absl::Hours(24 * 365), -absl::Hours(2),
                                    absl::UnixEpoch() - victim.Now()};
    const absl::Duration step = steps[rng_.Below(4)];
    const bool is_cut_off = !is_alone() && rng_.OneIn(2);
    victim.Record("clock", static_cast<uint64_t>(absl::ToInt64Seconds(step)), is_cut_off);
    for (NodeHost& other : hosts_) {
      if (!is_cut_off || &other == &victim) continue;
      world_.network.Cut(victim.index(), other.index());
      world_.network.Cut(other.index(), victim.index());
    }
    if (is_cut_off) RunFor(absl::Seconds(5));
    if (!is_alone() && rng_.OneIn(is_cut_off ? 2 : 4)) victim.Crash(Death::kStop);
    const uint64_t lost_before = LostCount(victim);
    victim.clock().Step(step);
    victim.Start();
    if (step < absl::ZeroDuration()) behind_since_ = world_.scheduler.now();
    for (auto& [key, promise] : promises_)
      promise.may_be_lost |= is_alone() && promise.expires_at_ms != 0 && step > kSessionTime;
    for (uint64_t round = 3 + rng_.Below(6); round > 0 && !HasFailed(); --round) {
      RunFor(grace());
      if (is_alone()) Write(victim, "scrap", {});
      if (is_alone()) continue;
      WriteSome(2, &victim);
      RunFor(2 * kStep);
      const std::string wrong = is_cut_off ? "" : FindWrong(victim, Refusals::kRight);
      if (!wrong.empty()) Fail("right or refused", wrong);
    }
    const bool restarts = rng_.OneIn(3);
    if (restarts) victim.Crash(Death::kStop);
    victim.clock().Step(-step);
    behind_since_ = absl::InfiniteFuture();
    victim.Start();
    world_.network.MendAll();
    RunFor(grace());
    // A node that reaches nobody cannot know that its clock is wrong.
    if (!is_alone() && !is_cut_off && LostCount(victim) != (restarts ? 0 : lost_before))
      Fail("disputed clock", "it has dropped values");
  }

  void SpoilDisk(NodeHost& victim) {
    const std::string path = DrawFullSegment(victim);
    if (path.empty()) return;
    const uint64_t offset = rng_.Below(victim.disk().Contents(path).find_last_not_of('\0') + 1);
    const bool restarts = rng_.OneIn(2);
    victim.Record("disk", offset, restarts, path);
    if (restarts) victim.Crash(Death::kKill);
    // A bit may flip in padding, where it is no damage.
    const bool is_lost = rng_.OneIn(2);
    is_lost ? victim.disk().LoseSector(path, offset) : victim.disk().FlipBit(path, offset, 0);
    victim.Start();
    if (HasFailed()) return;
    const storage::Engine& engine = victim.replica().engine();
    victim.ScrubAll();
    const bool is_found = is_lost || engine.stats().scrub_damaged_count != 0;
    WriteSome(4, &victim);
    const auto is_gone = [&] {
      return absl::IsNotFound(victim.disk().Open(path, storage::OpenMode::kRead).status());
    };
    if (is_found && !Await(is_gone)) Fail("healing ends", absl::StrCat(path, " stays"));
    victim.Crash(Death::kStop);
    victim.Start();
    if (is_found && !HasFailed() && !victim.replica().engine().recovery_report().damaged.empty())
      Fail("healing ends", "a start finds damage");
  }

  // Returns nothing if the log has none.
  std::string DrawFullSegment(NodeHost& host) {
    std::vector<std::string> paths;
    const std::string directory(host.resting().directory);
    const std::vector<std::string> names = host.disk().ListDirectory(directory).value();
    for (const std::string& name : names) {
      const std::string path = storage::JoinPath(directory, name);
      if (storage::ParseSegmentFileName(name).has_value() &&
          storage::DecodeSegmentHeader(host.disk().Contents(path).substr(0, storage::kPageBytes))
              .ok()) {
        paths.push_back(path);
      }
    }
    return paths.size() < 2 ? "" : paths[rng_.Below(paths.size() - 1)];
  }

  // Writes sessions, keys that last or soon expire, and deletes, beside `victim`, which may be
  // null.
  void WriteSome(int count, const NodeHost* victim) {
    for (; count > 0 && !HasFailed(); --count) {
      NodeHost& host = hosts_[rng_.Below(hosts_.size())];
      if (&host == victim) continue;
      Promise promise;
      if (!rng_.OneIn(8)) {
        promise.value.resize(2000 + rng_.Below(6000));
        for (char& byte : promise.value) byte = static_cast<char>(rng_.Next());
      }
      const absl::Duration life = rng_.OneIn(4) ? grace() : kSessionTime;
      if (!promise.value.empty() && !rng_.OneIn(4))
        promise.expires_at_ms = static_cast<uint64_t>(absl::ToUnixMillis(host.Now() + life));
      Write(host, absl::StrCat("k", rng_.Below(kKeyCount)), promise);
    }
  }

  // Returns when the write has had the time to reach the others, so that the next one is newer.
  void Write(NodeHost& host, const std::string& key, const Promise& promise) {
    using MutationKind = storage::Mutation::Kind;
    const auto written = host.replica().Write(
        {{.kind = promise.value.empty() ? MutationKind::kDelete : MutationKind::kPut,
          .key = key,
          .value = promise.value,
          .expires_at_ms = promise.expires_at_ms}},
        storage::Atomicity::kEach, host.Now());
    if (!written.ok()) return Fail("sound majority serves", written.status().ToString());
    host.WhenDurable(written->lsn, [] {});
    host.Wake();
    RunFor(kStep);
    promises_[key] = promise;
    promises_[key].made_at = world_.scheduler.now();
    ++result_.operation_count;
  }

  // Logs in, saves or logs out at the Redis port. A key is never used again after its logout.
  void UseSession() {
    const std::string key = absl::StrCat(kSessionPrefix, rng_.Below(4), "/", result_.fault_count);
    const auto known = promises_.find(key);
    if (known != promises_.end() && known->second.value.empty()) return;
    NodeHost& host = hosts_[rng_.Below(hosts_.size())];
    Promise promise;
    std::vector<std::string> words = {"DEL", key};
    if (known == promises_.end() || rng_.OneIn(2)) {
      promise = {absl::StrCat("cart", ++result_.operation_count),
                 static_cast<uint64_t>(absl::ToUnixMillis(host.Now() + kSessionTime))};
      words = {"SET", key, promise.value, "EX", absl::StrCat(absl::ToInt64Seconds(kSessionTime))};
    }
    const absl::StatusOr<std::string> reply = CallRedis(host, world_, words);
    if (!reply.ok()) return Fail("sound majority serves", reply.status().ToString());
    RunFor(kStep);
    promises_[key] = promise;
  }

  // Returns nothing for a key that is absent.
  absl::StatusOr<std::string> Read(NodeHost& host, const std::string& key) {
    if (absl::StartsWith(key, kSessionPrefix)) return CallRedis(host, world_, {"GET", key});
    SLIP_ASSIGN_OR_RETURN(storage::ReadResult read, host.replica().Get(key, host.Now()));
    return std::move(read.value);
  }

  // Names a key that `host` does not answer as it was promised; empty if there is none.
  enum class Refusals { kWrong, kRight };
  std::string FindWrong(NodeHost& host, Refusals refusals) {
    if (!host.is_up()) return "a node is down";
    for (const auto& [key, promise] : promises_) {
      const absl::StatusOr<std::string> read = Read(host, key);
      if (!read.ok() && refusals == Refusals::kRight) continue;
      // A clock that is behind holds new records back, and the level ONE allows that.
      if (promise.made_at >= behind_since_) continue;
      const bool has_expired = storage::IsExpired(promise.expires_at_ms, world_.scheduler.now());
      if (read.ok() &&
          (*read == (has_expired ? "" : promise.value) || (promise.may_be_lost && read->empty())))
        continue;
      const std::string answer = !read.ok()       ? read.status().ToString()
                                 : !read->empty() ? "another value"
                                                  : "not found";
      return absl::StrCat("node ", host.index(), " answers ", key, " with: ", answer);
    }
    return "";
  }

  // Returns whether `is_done` has come true in time.
  bool Await(absl::FunctionRef<bool()> is_done) {
    for (const absl::Time end = world_.scheduler.now() + kPatience;
         !HasFailed() && world_.scheduler.now() < end; RunFor(4 * kStep)) {
      if (is_done()) return true;
    }
    return false;
  }

  void RunFor(absl::Duration duration) {
    world_.scheduler.RunUntil(world_.scheduler.now() + duration, [this] { return HasFailed(); });
  }
  static uint64_t LostCount(NodeHost& host) {
    return host.is_up() ? host.replica().engine().stats().lost_values.total_count : 0;
  }
  void Fail(absl::string_view invariant, absl::string_view what) {
    world_.failures.Report(std::string(invariant), std::string(what));
  }
  bool is_alone() const { return hosts_.size() == 1; }
  absl::Duration grace() const { return config_.nodes[0].replica.expired_grace; }
  bool HasFailed() const { return world_.failures.first().has_value(); }

  base::Random rng_;
  const SimulationConfig config_;
  World world_;
  SimulationResult result_;
  std::deque<NodeHost> hosts_;
  std::map<std::string, Promise> promises_;
  absl::Time behind_since_ = absl::InfiniteFuture();  // Since when the struck node's clock is.
};

}  // namespace

SimulationResult RunMachines(uint64_t seed) { return Machines(seed).Run(); }

}  // namespace slipstream::sim
