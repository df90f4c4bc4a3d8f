#include "tests/bench/cluster/cluster.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "slipstream/v1/kv.grpc.pb.h"
#include "tests/bench/cluster/await.h"
#include "tests/bench/free_port.h"

namespace slipstream::bench {
namespace {

using Admin = v1::AdminService::Stub;
using Kv = v1::KvService::Stub;

// `line` is what ss says of one connection.
int64_t BytesOf(absl::string_view line) {
  int64_t sum = 0;
  for (absl::string_view word : absl::StrSplit(line, ' ')) {
    const bool counts =
        absl::ConsumePrefix(&word, "bytes_sent:") || absl::ConsumePrefix(&word, "bytes_received:");
    int64_t bytes = 0;
    if (counts && absl::SimpleAtoi(word, &bytes)) sum += bytes;
  }
  return sum;
}

}  // namespace

void Daemon::Kill() {
  if (process_ != nullptr) process_->Kill();
  process_.reset();
}

absl::Status Daemon::Start() {
  // Not by their flags, which an earlier version would refuse.
  std::vector<std::string> command = {"env",
                                      "SLIPSTREAM_LOG_LEVEL=error",
                                      "SLIPSTREAM_ADMIN_LISTEN=" + options_.admin_address,
                                      options_.program,
                                      "--listen=" + options_.address,
                                      "--data-dir=" + options_.directory};
  command.insert(command.begin() + 1, options_.environment.begin(), options_.environment.end());
  if (!redis_address().empty()) command.push_back("--redis-listen=" + redis_address());
  if (!options_.peers.empty()) command.push_back("--peers=" + options_.peers);
  command.insert(command.end(), options_.flags.begin(), options_.flags.end());
  SLIP_ASSIGN_OR_RETURN(process_, ChildProcess::Start(std::move(command)));
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  channel_ = grpc::CreateCustomChannel(address(), options_.credentials, arguments);
  admin_ = v1::AdminService::NewStub(channel_);
  return absl::OkStatus();
}

void Daemon::Wipe() {
  Stop();
  std::filesystem::remove_all(options_.directory);
}

uint64_t Daemon::ResidentBytes() const {
  std::ifstream statm(absl::StrCat("/proc/", pid(), "/statm"));
  uint64_t virtual_pages = 0;
  uint64_t resident_pages = 0;
  statm >> virtual_pages >> resident_pages;
  SLIP_CHECK(statm.good());
  return resident_pages * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
}

v1::StatusResponse Daemon::Status() const { return Ask(*admin_, &Admin::Status); }

std::string Daemon::Root() const {
  v1::RootRequest request;
  request.set_local_only(true);
  const v1::RootResponse response = Ask(*admin_, &Admin::Root, request);
  return response.nodes().empty() ? "" : response.nodes(0).root();
}

size_t Daemon::ReachedCount() const {
  const v1::MembersResponse response = Ask(*admin_, &Admin::Members);
  return std::count_if(
      response.members().begin(), response.members().end(),
      [](const v1::Member& member) { return !member.self() && member.reachable(); });
}

absl::Status Daemon::AwaitToken(const std::string& token) const {
  Kv stub(channel_);
  v1::WaitRequest request;
  request.set_token(token);
  return Await("the missed writes",
               [&] { return Ask(stub, &Kv::Wait, request).level() != v1::LEVEL_UNSPECIFIED; });
}

absl::StatusOr<int64_t> Daemon::PayloadBytes() const {
  SLIP_ASSIGN_OR_RETURN(
      const std::string lines,
      ChildProcess::OutputOf({"curl", "--silent", "--show-error", "--fail", "--noproxy", "*",
                              absl::StrCat("http://", options_.admin_address, "/metrics")}));
  int64_t sum = 0;
  for (const absl::string_view line : absl::StrSplit(lines, '\n')) {
    if (!absl::StartsWith(line, "slipstream_peer_call_bytes_total{")) continue;
    int64_t bytes = 0;
    SLIP_CHECK(absl::SimpleAtoi(line.substr(line.rfind(' ')), &bytes));
    sum += bytes;
  }
  if (sum == 0) return absl::UnavailableError("the metrics show no call to a peer");
  return sum;
}

absl::StatusOr<std::unique_ptr<Cluster>> Cluster::Launch(const Options& options) {
  std::unique_ptr<Cluster> cluster(new Cluster(options));
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> free,
                        FreeAddresses(3 * options.member_count));
  const std::vector<std::string> addresses(free.begin(), free.begin() + options.member_count);
  for (size_t i = 0; i < addresses.size(); ++i) {
    SLIP_RETURN_IF_ERROR(cluster->StartDaemon(
        {.address = addresses[i],
         .admin_address = free[addresses.size() + i],
         .peers = absl::StrJoin(addresses, ","),
         .redis_address = options.redis_keys.empty() ? "" : free[2 * addresses.size() + i]}));
  }
  return cluster;
}

absl::StatusOr<std::unique_ptr<Cluster>> Cluster::Start(const Options& options) {
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<Cluster> cluster, Launch(options));
  SLIP_RETURN_IF_ERROR(cluster->AwaitRest());
  return cluster;
}

absl::Duration Cluster::ProcessorTime() const {
  absl::Duration sum;
  for (const std::unique_ptr<Daemon>& member : members_) sum += member->ProcessorTime();
  return sum;
}

absl::Status Cluster::FailOver() {
  members_.erase(members_.begin());
  return absl::OkStatus();
}

absl::Status Cluster::StartDaemon(Daemon::Options daemon) {
  const std::string name = absl::StrCat("n", started_count_++);
  daemon.program = options_.program;
  daemon.directory = absl::StrCat(directory_.path(), "/", name);
  daemon.credentials = options_.credentials;
  daemon.environment = options_.environment;
  daemon.flags = options_.flags;
  if (!options_.certificates.empty())
    daemon.flags.push_back(absl::StrCat("--tls-dir=", options_.certificates, "/", name));
  if (!daemon.redis_address.empty()) daemon.flags.push_back("--redis-keys=" + options_.redis_keys);
  members_.push_back(std::make_unique<Daemon>(daemon));
  return members_.back()->Start();
}

absl::StatusOr<Daemon*> Cluster::StartAnother() {
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> free, FreeAddresses(2));
  SLIP_RETURN_IF_ERROR(StartDaemon({.address = free[0], .admin_address = free[1]}));
  return members_.back().get();
}

void Cluster::Discard(size_t index) {
  member(index).Kill();
  member(index).Wipe();
  members_.erase(members_.begin() + static_cast<ptrdiff_t>(index));
}

absl::Status Cluster::AwaitEqual() const {
  return Await("equal roots", [this] {
    std::set<std::string> roots;
    for (const std::unique_ptr<Daemon>& member : members_) {
      // To ask for a root during a catch-up would have the same buckets hashed again and again.
      if (member->Status().replication().catching_up()) return false;
      roots.insert(member->Root());
    }
    return roots.size() == 1 && !roots.begin()->empty();
  });
}

absl::Status Cluster::AwaitRest() const {
  for (const std::unique_ptr<Daemon>& member : members_) {
    SLIP_RETURN_IF_ERROR(Await("all members to vote", [&] {
      const v1::ReplicationStatus status = member->Status().replication();
      return member->ReachedCount() == members_.size() - 1 && status.vote_problem().empty() &&
             status.quorum_problem().empty();
    }));
  }
  return AwaitEqual();
}

absl::StatusOr<int64_t> Cluster::WireBytes() const {
  std::vector<pid_t> callers;
  for (const std::unique_ptr<Daemon>& member : members_) callers.push_back(member->pid());
  return WireBytesOf(callers);
}

absl::StatusOr<int64_t> Cluster::WireBytesOf(const std::vector<pid_t>& callers) const {
  std::vector<std::string> filters;
  for (const std::unique_ptr<Daemon>& member : members_)
    filters.push_back("dst " + member->address());
  SLIP_ASSIGN_OR_RETURN(const std::string lines,
                        ChildProcess::OutputOf({"ss", "--tcp", "--info", "--numeric", "--processes",
                                                "--oneline", absl::StrJoin(filters, " or ")}));
  int64_t bytes = 0;
  for (const absl::string_view line : absl::StrSplit(lines, '\n')) {
    for (const pid_t caller : callers) {
      if (absl::StrContains(line, absl::StrCat("pid=", caller, ","))) bytes += BytesOf(line);
    }
  }
  if (bytes == 0) return absl::UnavailableError("ss shows no traffic to the members");
  return bytes;
}

absl::StatusOr<int64_t> Cluster::PayloadBytes() const {
  int64_t sum = 0;
  for (const std::unique_ptr<Daemon>& member : members_) {
    SLIP_ASSIGN_OR_RETURN(const int64_t bytes, member->PayloadBytes());
    sum += bytes;
  }
  return sum;
}

}  // namespace slipstream::bench
