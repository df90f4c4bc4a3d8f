#include "tests/bench/cluster/edge_scenarios.h"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/synchronization/notification.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/manifest_key.h"
#include "base/status_macros.h"
#include "node/edge/edge.h"
#include "node/edge/hub_certificate.h"
#include "node/edge/hub_side.h"
#include "node/sockets/connection_acceptor.h"
#include "storage/io/memory_file_system.h"
#include "tests/bench/child_process.h"
#include "tests/bench/cluster/await.h"
#include "tests/bench/cluster/hub.h"
#include "tests/bench/result_row.h"

namespace slipstream::bench {
namespace {

constexpr size_t kConfigKeyCount = 10'000;

double SecondsFrom(absl::Time begin) { return absl::ToDoubleSeconds(absl::Now() - begin); }

double HubMebibytes(Hub& hub) {
  double bytes = 0;
  for (const auto& member : hub.cluster().members()) bytes += member->ResidentBytes();
  return bytes / (1 << 20);
}

// Edges that share one thread.
class EdgeCrowd {
 public:
  ~EdgeCrowd() {
    edges_.clear();
    loop_->Stop();
  }

  // Adds `count` edges, and waits until their mirrors follow.
  absl::Status Gather(size_t count, Hub& hub) {
    for (; count > 0; --count) SLIP_RETURN_IF_ERROR(AddEdge(hub));
    return AwaitAll({}, "");
  }

  void SetLinks(node::Link link) {
    for (Simulated& each : edges_) each.edge->SetLink(link);
  }

  // Each edge's sync reports at once that it runs the version of `manifest`.
  void ReportFolders(const std::string& manifest) {
    v1::FolderHost host;
    host.mutable_report()->set_prefix(kConfigPrefix);
    host.mutable_report()->set_directory("/etc/app");
    host.mutable_report()->set_version(base::VersionIdOf(manifest));
    loop_->RunNow([&] { hosts_ = {host}; });
  }

  // Waits until all mirrors follow, and each edge has `value` under all of `keys`.
  absl::Status AwaitAll(const std::vector<std::string>& keys, const std::string& value) {
    for (const Simulated& each : edges_) {
      const auto has_value = [&](const std::string& key) {
        return each.keys.Get(key) == node::KeyContent{value};
      };
      SLIP_RETURN_IF_ERROR(Await("an edge to follow", [&] {
        for (const node::MirrorReport& report : each.edge->Reports()) {
          if (report.phase != node::MirrorPhase::kFollowing) return false;
        }
        return loop_->RunNow([&] { return std::all_of(keys.begin(), keys.end(), has_value); });
      }));
    }
    return absl::OkStatus();
  }

 private:
  struct Simulated {
    node::MemoryKeys keys;
    std::unique_ptr<node::HubCertificate> certificate;
    std::unique_ptr<node::Edge> edge;
  };

  absl::Status AddEdge(Hub& hub) {
    const std::string name = absl::StrCat("shop", edges_.size());
    SLIP_ASSIGN_OR_RETURN(const std::string certificate, hub.AddEdge(name));
    Simulated& added = edges_.emplace_back(Simulated{.keys = node::MemoryKeys(&hub.config())});
    added.certificate = std::make_unique<node::HubCertificate>(certificate, &disk_, name);
    const node::EdgeOptions options{.prefixes = {{node::MirrorDirection::kDownload, kConfigPrefix},
                                                 {node::MirrorDirection::kUpload, name + "/"}},
                                    .hub = hub.addresses(),
                                    .certificate = added.certificate.get()};
    const auto open_side = [&added] { return std::make_unique<node::MemorySide>(&added.keys); };
    node::Edge::Parts parts{name, loop_, open_side, edges_.size()};
    parts.list_hosts = [this] { return hosts_; };
    added.edge = std::make_unique<node::Edge>(options, std::move(parts));
    return absl::OkStatus();
  }

  const std::shared_ptr<node::TaskLoop> loop_ = std::make_shared<node::TaskLoop>();
  storage::MemoryFileSystem disk_;
  std::vector<v1::FolderHost> hosts_;  // Of the loop.
  std::deque<Simulated> edges_;
};

// Waits until the hub has checked that each edge has the configuration of this moment.
absl::Status AwaitConfirmed(Bench& bench, Hub& hub) {
  const uint64_t since_ms = absl::ToUnixMillis(absl::Now());
  v1::AdminService::Stub stub(hub.cluster().member(0).channel());
  return Await("the hub to confirm all edges", [&] {
    StandBy(absl::Milliseconds(100));  // As slipctl does.
    const v1::ListEdgesResponse fleet = Ask(stub, &v1::AdminService::Stub::ListEdges);
    const auto is_confirmed = [since_ms](const v1::EdgeStatus& edge) {
      return edge.has_report() && edge.report().mirrors(0).agreed_at_ms() >= since_ms;
    };
    return std::count_if(fleet.edges().begin(), fleet.edges().end(), is_confirmed) ==
           static_cast<std::ptrdiff_t>(bench.Scaled(1000));
  });
}

absl::Status MeasureRollout(Bench& bench, Hub& hub, EdgeCrowd& crowd) {
  const std::string key = absl::StrCat(kConfigPrefix, base::kManifestPath);
  SLIP_RETURN_IF_ERROR(hub.Put(key, "a manifest"));
  SLIP_RETURN_IF_ERROR(crowd.AwaitAll({key}, "a manifest"));
  const absl::Time begin = absl::Now();
  crowd.ReportFolders("a manifest");
  v1::AdminService::Stub stub(hub.cluster().member(0).channel());
  v1::ListRolloutsRequest request;
  request.set_prefix(kConfigPrefix);
  SLIP_RETURN_IF_ERROR(Await("the hub to confirm all hosts", [&] {
    StandBy(absl::Milliseconds(100));  // As slipctl does.
    const auto listed = Ask(stub, &v1::AdminService::Stub::ListRollouts, request);
    const auto runs = [](const auto& host) { return host.state() == v1::HOST_STATE_RUNS; };
    return !listed.rollouts().empty() && std::ranges::count_if(listed.rollouts(0).hosts(), runs) ==
                                             static_cast<std::ptrdiff_t>(bench.Scaled(1000));
  }));
  bench.report().Add(AtMost(5, "thousand_edges: seconds from the hosts' reports to the rollout"),
                     SecondsFrom(begin));
  return absl::OkStatus();
}

absl::Status MeasureReconnection(Bench& bench, Hub& hub, EdgeCrowd& crowd) {
  crowd.SetLinks(node::Link::kCut);
  std::vector<std::string> missed;
  for (size_t tenth = 0; tenth < 10; ++tenth) {
    SLIP_RETURN_IF_ERROR(hub.Put(
        missed.emplace_back(ConfigKey(tenth * bench.Scaled(kConfigKeyCount) / 10)), "missed"));
  }
  std::atomic<bool> is_over = false;
  double failed_count = 0;
  double slowest = 0;
  std::thread other([&] {
    v1::KvService::Stub stub(hub.cluster().member(1).channel());
    v1::GetRequest get;
    get.set_key("other");
    get.set_level(v1::LEVEL_QUORUM);
    for (; !is_over; StandBy(absl::Milliseconds(20))) {
      const absl::Time begin = absl::Now();
      if (!hub.Put(get.key(), "1").ok() || Ask(stub, &v1::KvService::Stub::Get, get).value() != "1")
        ++failed_count;
      slowest = std::max(slowest, SecondsFrom(begin));
    }
  });
  const absl::Time begin = absl::Now();
  const absl::Duration spent = hub.cluster().ProcessorTime();
  crowd.SetLinks(node::Link::kUp);
  const absl::Status status = crowd.AwaitAll(missed, "missed");
  const double seconds = SecondsFrom(begin);
  is_over = true;
  other.join();
  SLIP_RETURN_IF_ERROR(status);
  bench.report().Add(
      {.workload = "thousand_edges: reconnect"},
      {{"seconds", seconds},
       {"hub_cpu_seconds", absl::ToDoubleSeconds(hub.cluster().ProcessorTime() - spent)},
       {"slowest_other_seconds", slowest}});
  bench.report().Add(AtMost(60, "thousand_edges: seconds until all agree again"), seconds);
  bench.report().Add(AtMost(0, "thousand_edges: failed calls of another client"), failed_count);
  return absl::OkStatus();
}

// Compares `edge` with the hub, and returns the keys that it finds.
absl::StatusOr<std::set<std::string>> FindDifferences(node::MemoryKeys& keys, node::HubSide& hub) {
  const auto loop = std::make_shared<node::TaskLoop>();
  absl::Notification ended;
  absl::Status status;
  node::Callbacks callbacks(loop, [&](const absl::Status& outcome) {
    status = outcome;
    ended.Notify();
  });
  node::MemorySide edge(&keys);
  const node::MirrorSides sides{edge, hub, callbacks};
  const storage::ListRange range = storage::RangeOfPrefix(kConfigPrefix);
  absl::optional<node::Comparison> comparison;
  std::set<std::string> found;
  node::Comparison::Found step = [&](const std::vector<std::string>& more) {
    found.insert(more.begin(), more.end());
    comparison->is_done() ? callbacks.End(absl::OkStatus()) : comparison->Step(step);
  };
  loop->RunNow([&] {
    ReadRoots(sides, range, [&](const node::MirrorRoots& roots) {
      comparison.emplace(sides, node::ComparisonOptions(), range, roots);
      step({});
    });
  });
  ended.WaitForNotification();
  loop->Stop();
  SLIP_RETURN_IF_ERROR(status);
  return found;
}

// Returns the medians of five comparisons, after one that does not count.
absl::StatusOr<std::map<std::string, double>> CostOfComparison(Hub& hub, node::HubSide& side,
                                                               size_t key_count,
                                                               size_t difference_count) {
  node::MemoryKeys edge(&hub.config());
  base::Random rng(1);
  std::set<std::string> changed;
  while (changed.size() < difference_count) changed.insert(ConfigKey(rng.Below(key_count)));
  for (const std::string& key : changed) edge.Set(key, node::KeyContent{"other"});
  std::vector<double> bytes;
  std::vector<double> seconds;
  for (int round = 0; round <= 5; ++round) {
    SLIP_ASSIGN_OR_RETURN(const int64_t before, hub.cluster().WireBytesOf({getpid()}));
    const absl::Time begin = absl::Now();
    SLIP_ASSIGN_OR_RETURN(const std::set<std::string> found, FindDifferences(edge, side));
    if (found != changed) return absl::InternalError("the comparison has found other keys");
    if (round == 0) continue;
    seconds.push_back(SecondsFrom(begin));
    SLIP_ASSIGN_OR_RETURN(const int64_t after, hub.cluster().WireBytesOf({getpid()}));
    bytes.push_back(after - before);
  }
  return std::map<std::string, double>{{"wire_bytes", MedianOf(bytes)},
                                       {"seconds", MedianOf(seconds)}};
}

}  // namespace

absl::Status MeasureEdgeDaemons(Bench& bench) {
  Hub hub(bench.options());
  SLIP_RETURN_IF_ERROR(hub.Start(bench.Scaled(kConfigKeyCount)));
  std::vector<Cluster::Options> planned;
  for (size_t index = 0; index < bench.Scaled(50); ++index) {
    const std::string name = absl::StrCat("shop", index);
    SLIP_ASSIGN_OR_RETURN(const std::string certificate, hub.AddEdge(name));
    planned.push_back(
        {.program = bench.options().daemon,
         .parent = bench.options().directory,
         .member_count = 1,
         .flags = {"--hub", absl::StrJoin(hub.addresses(), ","), "--hub-tls-dir", certificate,
                   "--download", kConfigPrefix, "--upload", name + "/"}});
  }
  absl::Time begin = absl::Now();
  std::vector<std::unique_ptr<Cluster>> edges;
  for (const Cluster::Options& options : planned) {
    SLIP_ASSIGN_OR_RETURN(edges.emplace_back(), Cluster::Launch(options));
  }
  v1::CountRequest count;
  count.mutable_range()->set_prefix(kConfigPrefix);
  for (const auto& edge : edges) {
    v1::KvService::Stub stub(edge->member(0).channel());
    SLIP_RETURN_IF_ERROR(Await("an edge to fill", [&] {
      return Ask(stub, &v1::KvService::Stub::Count, count).count() == bench.Scaled(kConfigKeyCount);
    }));
  }
  const double fill_seconds = SecondsFrom(begin);
  v1::GetRequest get;
  get.set_key(ConfigKey(0));
  begin = absl::Now();
  SLIP_RETURN_IF_ERROR(hub.Put(get.key(), "changed"));
  for (const auto& edge : edges) {
    v1::KvService::Stub stub(edge->member(0).channel());
    SLIP_RETURN_IF_ERROR(Await("the change", [&] {
      return Ask(stub, &v1::KvService::Stub::Get, get).value() == "changed";
    }));
  }
  const double seconds = SecondsFrom(begin);
  bench.report().Add({.workload = "edge_daemons"},
                     {{"fill_seconds", fill_seconds}, {"change_seconds", seconds}});
  bench.report().Add(AtMost(2, "edge_daemons: seconds until all have a change"), seconds);
  return absl::OkStatus();
}

absl::Status MeasureIdleEdges(Bench& bench) {
  node::RaiseDescriptorLimit();
  Hub hub(bench.options());
  SLIP_RETURN_IF_ERROR(hub.Start(bench.Scaled(kConfigKeyCount)));
  const double mebibytes_before = HubMebibytes(hub);
  EdgeCrowd crowd;
  SLIP_RETURN_IF_ERROR(crowd.Gather(bench.Scaled(1000), hub));

  const absl::Duration idle_time = absl::Seconds(bench.Scaled(30));
  StandBy(idle_time / 10);
  const absl::Duration spent = hub.cluster().ProcessorTime();
  StandBy(idle_time);
  const double percent = 100 * absl::FDivDuration(hub.cluster().ProcessorTime() - spent, idle_time);
  const double mebibytes = HubMebibytes(hub);

  Report& report = bench.report();
  report.Add({.workload = "idle_edges"}, {{"idle_cpu_percent", percent},
                                          {"hub_mib", mebibytes},
                                          {"hub_mib_without_edges", mebibytes_before}});
  report.Add(AtMost(10, "idle_edges: % of a core at the hub"), percent);
  report.Add(AtMost(250, "idle_edges: MiB of the hub"), mebibytes);
  return absl::OkStatus();
}

absl::Status MeasureThousandEdges(Bench& bench) {
  node::RaiseDescriptorLimit();
  Hub hub(bench.options());
  SLIP_RETURN_IF_ERROR(hub.Start(bench.Scaled(kConfigKeyCount)));
  EdgeCrowd crowd;
  SLIP_RETURN_IF_ERROR(crowd.Gather(bench.Scaled(1000), hub));
  SLIP_RETURN_IF_ERROR(MeasureReconnection(bench, hub, crowd));

  SLIP_RETURN_IF_ERROR(AwaitConfirmed(bench, hub));
  StandBy(absl::Seconds(bench.Scaled(30)) / 6);  // One change, and not the last of a row.

  const absl::Time begin = absl::Now();
  SLIP_RETURN_IF_ERROR(hub.Put(ConfigKey(0), "changed"));
  SLIP_RETURN_IF_ERROR(crowd.AwaitAll({ConfigKey(0)}, "changed"));
  const double seconds = SecondsFrom(begin);
  SLIP_RETURN_IF_ERROR(AwaitConfirmed(bench, hub));
  const double confirmed_seconds = SecondsFrom(begin);

  Report& report = bench.report();
  report.Add({.workload = "thousand_edges"},
             {{"change_seconds", seconds}, {"confirmed_seconds", confirmed_seconds}});
  report.Add(AtMost(2, "thousand_edges: seconds until all have a change"), seconds);
  report.Add(AtMost(5, "thousand_edges: seconds until the hub has confirmed it"),
             confirmed_seconds);
  return MeasureRollout(bench, hub, crowd);
}

absl::Status MeasureMirrorComparison(Bench& bench) {
  const size_t key_count = bench.Scaled(100'000);
  Hub hub(bench.options());
  SLIP_RETURN_IF_ERROR(hub.Start(key_count));
  SLIP_ASSIGN_OR_RETURN(const std::string certificate, hub.AddEdge("shop"));
  SLIP_ASSIGN_OR_RETURN(const auto security,
                        node::TransportSecurity::Open(certificate, absl::Now()));
  node::HubSide side(
      std::make_shared<node::HubConnection>(node::HubRoute{hub.addresses()[1]}, security.get()));
  std::map<size_t, double> seconds_alone;
  for (const bool has_others : {false, true}) {
    if (has_others) SLIP_RETURN_IF_ERROR(hub.AddOtherKeys(bench.Scaled(Bench::kManyKeys)));
    for (const size_t count : {0, 10}) {
      SLIP_ASSIGN_OR_RETURN(const auto cost, CostOfComparison(hub, side, key_count, count));
      const std::string name = absl::StrCat("mirror_comparison: ", count, " differ",
                                            has_others ? ", beside others" : "");
      bench.report().Add({.workload = name}, cost);
      bench.report().Add(AtMost(count == 0 ? 1000 : 40'000, name + ", bytes"),
                         cost.at("wire_bytes"));
      const double alone = seconds_alone.emplace(count, cost.at("seconds")).first->second;
      if (has_others)
        bench.report().Add(AtMost(1.5, name + ", time / alone"), cost.at("seconds") / alone);
    }
  }
  return absl::OkStatus();
}

}  // namespace slipstream::bench
