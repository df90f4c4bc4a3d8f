#include "node/admin/readiness.h"

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/time.h"
#include "gossip/marks/disk_state.h"
#include "node/edge/edge.h"
#include "node/redis/port/port.h"
#include "node/threads/real_clock.h"
#include "storage/engine.h"

namespace slipstream::node {
namespace {

constexpr absl::string_view kLog = "log";
constexpr absl::string_view kEngine = "engine";
constexpr absl::string_view kDisk = "disk";
constexpr absl::string_view kClock = "clock";
constexpr absl::string_view kTls = "tls";
constexpr absl::string_view kPeers = "peers";
constexpr absl::string_view kMember = "member";
constexpr absl::string_view kMirror = "mirror";
constexpr absl::string_view kRedis = "redis";
constexpr absl::string_view kLeaving = "leaving";

ReadinessCheck CheckEngine(const WatchedNode& node) {
  // The cause may name the hash of a key, and probes need no certificate.
  if (!node.serving->replica->engine().status().ok()) {
    return {kEngine, false, "it takes no writes any more; the log says why"};
  }
  const absl::Status space = node.maintenance->space_error();
  if (space.ok()) return {kEngine, true, "it takes writes"};
  return {
      kEngine, true,
      absl::StrCat("the disk is full: it takes reads and deletes, but no puts: ", space.message())};
}

ReadinessCheck CheckDisk(Replica& replica) {
  return {kDisk, !replica.stands_aside(),
          absl::StrCat("it ", InWords(replica.store().disk().state()))};
}

ReadinessCheck CheckClock(Replica& replica) {
  const absl::Time now = WallNow();
  const absl::Status may_sign = replica.CheckClock(now);
  if (!may_sign.ok()) return {kClock, false, std::string(may_sign.message())};
  const std::string problem = replica.ClockProblem(now);
  return {kClock, true, problem.empty() ? "nothing is known to be wrong with it" : problem};
}

ReadinessCheck CheckPeers(const Replica& replica) {
  const std::string awaited = replica.cluster().awaited;
  if (!awaited.empty()) return {kPeers, false, awaited};
  return {kPeers, true, "it has caught up with those that it reached at its start"};
}

// A node that has yet to be added passes: a rollout that would add it waits for its readiness.
ReadinessCheck CheckMember(const Replica& replica) {
  const absl::Status removal = replica.cluster().removal;
  if (!removal.ok()) return {kMember, false, std::string(removal.message())};
  return {kMember, true, "it was not removed"};
}

ReadinessCheck CheckTls(const TransportSecurity& security) {
  const absl::Status own = security.credentials()->CheckOwn(WallNow());
  const std::string problem = security.DirectoryProblem();
  return {kTls, own.ok(),
          absl::StrCat(own.ok() ? "its certificate counts" : own.message(),
                       problem.empty() ? "" : "; ", problem)};
}

// An edge that is cut off later stays ready: serving then is what it is for.
ReadinessCheck CheckDownloads(const Edge& edge) {
  if (edge.awaits_download())
    return {kMirror, false, "its first download from the hub is not complete"};
  return {kMirror, true, "it has its downloads"};
}

ReadinessCheck CheckRedis(const redis::Port& port) {
  const absl::string_view why = port.WhyToYield();
  if (why.empty()) return {kRedis, true, "it serves its Redis clients"};
  return {kRedis, false, absl::StrCat("it sends its Redis clients away, as ", why)};
}

}  // namespace

std::vector<ReadinessCheck> CheckStartingNode() {
  return {{kLog, false, "it is being read; the node answers calls when that is done"}};
}

std::vector<ReadinessCheck> CheckServingNode(const WatchedNode& node) {
  std::vector<ReadinessCheck> checks = {
      {kLog, true, "it was read"},        CheckEngine(node),
      CheckDisk(*node.serving->replica),  CheckClock(*node.serving->replica),
      CheckPeers(*node.serving->replica), CheckMember(*node.serving->replica),
      {kLeaving, true, "the node stays"}};
  if (node.security != nullptr) checks.push_back(CheckTls(*node.security));
  if (node.serving->edge != nullptr) checks.push_back(CheckDownloads(*node.serving->edge));
  if (node.serving->redis != nullptr) checks.push_back(CheckRedis(*node.serving->redis));
  return checks;
}

std::vector<ReadinessCheck> CheckLeavingNode() {
  return {{kLeaving, false, "the node was told to stop, and takes no new calls"}};
}

bool IsReady(const std::vector<ReadinessCheck>& checks) {
  return std::all_of(checks.begin(), checks.end(),
                     [](const ReadinessCheck& check) { return check.passed; });
}

HttpResponse AnswerReadiness(const std::vector<ReadinessCheck>& checks,
                             const HttpRequest& request) {
  const bool is_ready = IsReady(checks);
  const bool verbose = request.query == "verbose";
  HttpResponse response{.status = is_ready ? 200 : 503,
                        .body = is_ready ? "ready\n" : "not ready\n"};
  for (const ReadinessCheck& check : checks) {
    if (check.passed && !verbose) continue;
    absl::StrAppendFormat(&response.body, "%-4s  %-7s  %s\n", check.passed ? "ok" : "FAIL",
                          check.name, check.words);
  }
  return response;
}

}  // namespace slipstream::node
