#include "tests/bench/cluster/serial_scenarios.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "grpcpp/grpcpp.h"
#include "slipstream/v1/admin.grpc.pb.h"
#include "slipstream/v1/kv.grpc.pb.h"
#include "tests/bench/cluster/await.h"
#include "tests/bench/cluster/etcd_cluster.h"
#include "tests/bench/etcd.grpc.pb.h"

namespace slipstream::bench {
namespace {

using Kv = v1::KvService::Stub;
using EtcdKv = etcdserverpb::KV::Stub;

constexpr size_t kClientCount = 64;
constexpr size_t kValueBytes = 100;
constexpr char kCounter[] = "counter";
// etcd hands a put to its dead leader, and then waits for seconds. So its client asks anew.
constexpr absl::Duration kEtcdFailoverTimeout = absl::Milliseconds(100);

template <typename Stub, typename Request, typename Response>
absl::StatusOr<Response> Call(Stub& stub,
                              grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&,
                                                           Response*),
                              const Request& request, absl::Duration timeout = absl::Seconds(30)) {
  grpc::ClientContext context;
  context.set_deadline(gpr_time_from_millis(absl::ToInt64Milliseconds(timeout), GPR_TIMESPAN));
  Response response;
  const grpc::Status status = (stub.*method)(&context, request, &response);
  if (status.ok()) return response;
  return absl::UnavailableError("call failed: " + status.error_message());
}

// One stub for each member. Thread-safe.
template <typename Stub>
class Stubs {
 public:
  explicit Stubs(const std::vector<std::string>& addresses) {
    for (const std::string& address : addresses) {
      stubs_.push_back(
          std::make_unique<Stub>(grpc::CreateChannel(address, grpc::InsecureChannelCredentials())));
    }
  }

  Stub& Of(size_t client) const { return *stubs_[client % stubs_.size()]; }

 private:
  std::vector<std::unique_ptr<Stub>> stubs_;
};

std::vector<std::string> AddressesOf(const Cluster& cluster) {
  std::vector<std::string> addresses;
  for (const std::unique_ptr<Daemon>& member : cluster.members()) {
    addresses.push_back(member->address());
  }
  return addresses;
}

// Makes one attempt for `client`, which has had `done_count` successes, and returns whether it was
// one more. Called from the thread of that client.
using Attempt = absl::FunctionRef<absl::StatusOr<bool>(size_t client, size_t done_count)>;

// The clients of a load. Not thread-safe.
class Clients {
 public:
  // Reports the load as `subject`, and returns its rate.
  absl::StatusOr<double> Measure(Bench& bench, Subject subject, Attempt attempt) {
    SLIP_RETURN_IF_ERROR(Run(absl::Milliseconds(bench.Scaled(1'000)), attempt).status());
    SLIP_ASSIGN_OR_RETURN(const LoadResult result,
                          Run(absl::Milliseconds(bench.Scaled(5'000)), attempt));
    subject.api = "unary";
    subject.level = "serial";
    subject.in_flight = kClientCount;
    bench.report().Add(subject, {{"ops_per_s", result.operations_per_second},
                                 {"p50_us", result.p50_us},
                                 {"p99_us", result.p99_us},
                                 {"seconds", result.seconds}});
    return result.operations_per_second;
  }

  // DATA_LOSS unless `counter` is the number of all successes.
  absl::Status CheckCounter(const std::string& counter) const {
    size_t sum = 0;
    for (const Client& client : clients_) sum += client.done_count;
    if (counter == absl::StrCat(sum)) return absl::OkStatus();
    return absl::DataLossError(
        absl::StrCat("the counter is \"", counter, "\" after ", sum, " acknowledged increments"));
  }

 private:
  struct Client {
    size_t done_count = 0;
    // Of the last run. A latency includes the attempts before the one that succeeded.
    std::vector<double> latencies_us;
    absl::Status status;
  };

  absl::StatusOr<LoadResult> Run(absl::Duration duration, Attempt attempt) {
    const absl::Time start = absl::Now();
    std::vector<std::thread> threads;
    for (size_t index = 0; index < kClientCount; ++index) {
      threads.emplace_back(
          [&, index] { clients_[index].status = RunOne(index, start + duration, attempt); });
    }
    for (std::thread& thread : threads) thread.join();
    const double seconds = absl::ToDoubleSeconds(absl::Now() - start);
    std::vector<double> latencies_us;
    for (const Client& client : clients_) {
      SLIP_RETURN_IF_ERROR(client.status);
      latencies_us.insert(latencies_us.end(), client.latencies_us.begin(),
                          client.latencies_us.end());
    }
    const size_t count = latencies_us.size();
    if (count == 0) return absl::AbortedError("no attempt has succeeded");
    return Summarize(count, seconds, std::move(latencies_us));
  }

  absl::Status RunOne(size_t index, absl::Time end, Attempt attempt) {
    Client& client = clients_[index];
    client.latencies_us.clear();
    absl::Time begin = absl::Now();
    do {
      SLIP_ASSIGN_OR_RETURN(const bool is_done, attempt(index, client.done_count));
      if (!is_done) continue;
      ++client.done_count;
      const absl::Time now = absl::Now();
      client.latencies_us.push_back(absl::ToDoubleMicroseconds(now - std::exchange(begin, now)));
    } while (absl::Now() < end);
    return absl::OkStatus();
  }

  std::vector<Client> clients_{kClientCount};
};

// Returns a put for etcd that is made if `compare`, which gets the key, holds.
etcdserverpb::TxnRequest PutIf(etcdserverpb::Compare compare, const std::string& key,
                               const std::string& value) {
  etcdserverpb::TxnRequest request;
  compare.set_key(key);
  *request.add_compare() = std::move(compare);
  etcdserverpb::PutRequest& put = *request.add_success()->mutable_request_put();
  put.set_key(key);
  put.set_value(value);
  return request;
}

// The revision of an absent key is 0.
etcdserverpb::Compare HasRevision(int64_t revision) {
  etcdserverpb::Compare compare;
  compare.set_target(etcdserverpb::Compare::MOD);
  compare.set_mod_revision(revision);
  return compare;
}

etcdserverpb::Compare HasValue(const std::string& value) {
  etcdserverpb::Compare compare;
  compare.set_target(etcdserverpb::Compare::VALUE);
  compare.set_value(value);
  return compare;
}

absl::StatusOr<etcdserverpb::KeyValue> ReadCounter(EtcdKv& stub) {
  etcdserverpb::RangeRequest request;
  request.set_key(kCounter);
  SLIP_ASSIGN_OR_RETURN(const etcdserverpb::RangeResponse response,
                        Call(stub, &EtcdKv::Range, request));
  return response.kvs().empty() ? etcdserverpb::KeyValue() : response.kvs(0);
}

absl::StatusOr<double> MeasureEtcdCas(Bench& bench) {
  EtcdCluster etcd(bench.options().directory);
  SLIP_RETURN_IF_ERROR(etcd.Start().status());
  const Stubs<EtcdKv> stubs(etcd.addresses());
  const auto swap = [&](size_t client, size_t count) -> absl::StatusOr<bool> {
    const etcdserverpb::TxnRequest request =
        PutIf(count == 0 ? HasRevision(0) : HasValue(ValueOf(count - 1, kValueBytes)),
              KeyOf(client), ValueOf(count, kValueBytes));
    SLIP_ASSIGN_OR_RETURN(const etcdserverpb::TxnResponse response,
                          Call(stubs.Of(client), &EtcdKv::Txn, request));
    if (!response.succeeded()) return absl::DataLossError("etcd has another value than was put");
    return true;
  };
  return Clients().Measure(bench, {.workload = "serial_cas", .system = "etcd"}, swap);
}

absl::StatusOr<double> MeasureEtcdIncrement(Bench& bench) {
  EtcdCluster etcd(bench.options().directory);
  SLIP_RETURN_IF_ERROR(etcd.Start().status());
  const Stubs<EtcdKv> stubs(etcd.addresses());
  const auto increment = [&](size_t client, size_t /*count*/) -> absl::StatusOr<bool> {
    SLIP_ASSIGN_OR_RETURN(const etcdserverpb::KeyValue found, ReadCounter(stubs.Of(client)));
    int64_t number = 0;
    if (found.mod_revision() != 0 && !absl::SimpleAtoi(found.value(), &number)) {
      return absl::DataLossError("the counter of etcd is no number");
    }
    SLIP_ASSIGN_OR_RETURN(
        const etcdserverpb::TxnResponse response,
        Call(stubs.Of(client), &EtcdKv::Txn,
             PutIf(HasRevision(found.mod_revision()), kCounter, absl::StrCat(number + 1))));
    return response.succeeded();
  };
  Clients clients;
  SLIP_ASSIGN_OR_RETURN(
      const double rate,
      clients.Measure(bench, {.workload = "serial_incr", .system = "etcd"}, increment));
  SLIP_ASSIGN_OR_RETURN(const etcdserverpb::KeyValue counter, ReadCounter(stubs.Of(0)));
  SLIP_RETURN_IF_ERROR(clients.CheckCounter(counter.value()));
  return rate;
}

// Returns the seconds from `kill` until `put` succeeds.
absl::StatusOr<double> TimeFailover(absl::FunctionRef<void()> kill, absl::FunctionRef<bool()> put) {
  const absl::Time start = absl::Now();
  kill();
  SLIP_RETURN_IF_ERROR(Await("a put after the leader's death", put));
  return absl::ToDoubleSeconds(absl::Now() - start);
}

absl::StatusOr<double> TimeEtcdFailover(const Bench& bench) {
  EtcdCluster etcd(bench.options().directory);
  SLIP_ASSIGN_OR_RETURN(const std::string leader, etcd.Start());
  const Stubs<EtcdKv> stubs(etcd.addresses());
  EtcdKv& other = stubs.Of(etcd.addresses().front() == leader ? 1 : 0);
  etcdserverpb::PutRequest put;
  put.set_key(KeyOf(0));
  SLIP_RETURN_IF_ERROR(Call(other, &EtcdKv::Put, put).status());
  return TimeFailover([&] { etcd.Kill(leader); },
                      [&] { return Call(other, &EtcdKv::Put, put, kEtcdFailoverTimeout).ok(); });
}

bool Leads(const Daemon& daemon) {
  v1::AdminService::Stub admin(daemon.channel());
  const v1::MembersResponse response = Ask(admin, &v1::AdminService::Stub::Members);
  for (const v1::Member& member : response.members()) {
    if (member.self()) return member.member_name() == response.epoch().leader();
  }
  return false;
}

absl::Status PutAtSerial(Kv& stub) {
  v1::PutRequest put;
  put.set_key("first");
  put.set_level(v1::LEVEL_SERIAL);
  return Call(stub, &Kv::Put, put).status();
}

// Returns three members that have elected a leader, and each of which has served a serial put.
absl::StatusOr<std::unique_ptr<Cluster>> ClusterWithLeader(const Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<Cluster> cluster, bench.EmptyCluster());
  for (const std::unique_ptr<Daemon>& member : cluster->members()) {
    Kv stub(member->channel());
    SLIP_RETURN_IF_ERROR(Await("a first serial put", [&] { return PutAtSerial(stub).ok(); }));
  }
  SLIP_RETURN_IF_ERROR(cluster->AwaitRest());
  return cluster;
}

}  // namespace

absl::Status MeasureSerialCas(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(const double etcd, MeasureEtcdCas(bench));
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Cluster> cluster, ClusterWithLeader(bench));
  const Stubs<Kv> stubs(AddressesOf(*cluster));
  const auto swap = [&](size_t client, size_t count) -> absl::StatusOr<bool> {
    v1::TransactRequest request;
    request.set_level(v1::LEVEL_SERIAL);
    v1::Precondition& precondition = *request.add_preconditions();
    precondition.set_key(KeyOf(client));
    count == 0 ? precondition.set_present(false)
               : precondition.set_value(ValueOf(count - 1, kValueBytes));
    v1::Operation& put = *request.add_operations();
    put.set_kind(v1::OPERATION_KIND_PUT);
    put.set_key(precondition.key());
    put.set_value(ValueOf(count, kValueBytes));
    SLIP_RETURN_IF_ERROR(Call(stubs.Of(client), &Kv::Transact, request).status());
    return true;
  };
  SLIP_ASSIGN_OR_RETURN(const double rate,
                        Clients().Measure(bench, {.workload = "serial_cas"}, swap));
  bench.report().Add(AtLeast(1.3, "serial_cas: compare-and-set / etcd"), rate / etcd);
  return absl::OkStatus();
}

absl::Status MeasureSerialIncrement(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(const double etcd, MeasureEtcdIncrement(bench));
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Cluster> cluster, ClusterWithLeader(bench));
  const Stubs<Kv> stubs(AddressesOf(*cluster));
  const auto increment = [&](size_t client, size_t /*count*/) -> absl::StatusOr<bool> {
    v1::IncrementRequest request;
    request.set_key(kCounter);
    request.set_level(v1::LEVEL_SERIAL);
    SLIP_RETURN_IF_ERROR(Call(stubs.Of(client), &Kv::Increment, request).status());
    return true;
  };
  Clients clients;
  SLIP_ASSIGN_OR_RETURN(const double rate,
                        clients.Measure(bench, {.workload = "serial_incr"}, increment));
  v1::GetRequest get;
  get.set_key(kCounter);
  get.set_level(v1::LEVEL_SERIAL);
  SLIP_ASSIGN_OR_RETURN(const v1::GetResponse counter, Call(stubs.Of(0), &Kv::Get, get));
  SLIP_RETURN_IF_ERROR(clients.CheckCounter(counter.value()));
  bench.report().Add(AtLeast(10, "serial_incr: increments of one key / etcd"), rate / etcd);
  return absl::OkStatus();
}

absl::Status MeasureSerialFailover(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(const double etcd, TimeEtcdFailover(bench));
  bench.report().Add({.workload = "serial_failover", .system = "etcd"}, {{"seconds", etcd}});
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Cluster> cluster, ClusterWithLeader(bench));
  const size_t member_count = cluster->members().size();
  size_t leader = 0;
  SLIP_RETURN_IF_ERROR(Await("a member that leads", [&] {
    leader = (leader + 1) % member_count;
    return Leads(cluster->member(leader));
  }));
  Kv other(cluster->member((leader + 1) % member_count).channel());
  SLIP_ASSIGN_OR_RETURN(const double seconds,
                        TimeFailover([&] { cluster->member(leader).Kill(); },
                                     [&] { return PutAtSerial(other).ok(); }));
  bench.report().Add({.workload = "serial_failover"}, {{"seconds", seconds}});
  bench.report().Add(AtMost(3, "serial_failover: seconds from the kill to a write"), seconds);
  return absl::OkStatus();
}

}  // namespace slipstream::bench
