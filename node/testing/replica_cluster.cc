#include "node/testing/replica_cluster.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/types/optional.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/random.h"
#include "base/status_macros.h"
#include "gossip/contact.h"
#include "gossip/members/order.h"
#include "node/messages/peer_messages.h"
#include "node/replica/replica_types.h"
#include "node/service/quorum_read.h"
#include "node/service/serial_call.h"
#include "node/store/scope.h"
#include "storage/engine.h"
#include "storage/io/shared_thread.h"

namespace slipstream::node {
namespace {

constexpr char kDirectory[] = "data";
// So often at least the background work is done in --expired-grace.
constexpr int kStepsPerGrace = 16;

size_t PayloadBytes(const std::vector<storage::Record>& records) {
  size_t bytes = 0;
  for (const storage::Record& record : records) bytes += record.key.size() + record.value.size();
  return bytes;
}

size_t RequestBytes(const PeerRequest& request) {
  size_t bytes = ReplicaCluster::kMessageOverheadBytes;
  if (const auto* push = std::get_if<PushRecordsRequest>(&request)) {
    for (size_t index = 0; index < push->groups.size(); ++index) {
      bytes += PayloadBytes(push->groups.Unpack(index));
    }
  }
  return bytes;
}

size_t ResponseBytes(const PeerResponse& response) {
  size_t bytes = ReplicaCluster::kMessageOverheadBytes;
  if (const auto* fetched = std::get_if<FetchRecordsResponse>(&response)) {
    bytes += PayloadBytes(fetched->records);
  }
  return bytes;
}

class InstantHost final : public Host {
 public:
  InstantHost(ReplicaCluster* cluster, size_t index) : cluster_(*cluster), index_(index) {}

  absl::Time Now() override { return cluster_.NowOf(index_); }
  void RunWhenDurable(storage::Lsn, Then then) override {
    then(cluster_.at(index_).engine().Flush(storage::Engine::FlushMode::kSync).status());
  }
  void RunOnReader(Then then) override { then(absl::OkStatus()); }
  void CallPeer(PeerCall call,
                absl::AnyInvocable<void(absl::StatusOr<PeerResponse>)> on_reply) override {
    on_reply(
        cluster_.Answer(index_, ReplicaCluster::IndexOf(call.endpoint), call.request, call.scope));
  }
  void OnStreamed(uint64_t) override {}
  void OnWritten(absl::Span<const storage::Mutation>, storage::Atomicity,
                 const storage::WriteResult&) override {}
  void WakeProtocol() override {}

 private:
  ReplicaCluster& cluster_;
  const size_t index_;
};

}  // namespace

void RunTasks(Replica& replica, absl::Time now, Outbox& outbox) {
  while (!outbox.tasks.empty()) {
    for (const Task& task : std::exchange(outbox.tasks, {})) {
      task.run();
      replica.OnTaskEnded(task.call_id, now, outbox);
    }
  }
}

void HashInBackground(Replica& replica) {
  RootKeeper& roots = replica.store().roots();
  if (!roots.published().is_current) roots.Settle(RootKeeper::kSome);
}

PeerResponse WithoutMarks(PeerResponse response) {
  if (auto* const exchanged = std::get_if<ExchangeRootsResponse>(&response))
    exchanged->heartbeat = {.needs_repair = true};
  return response;
}

absl::optional<absl::StatusOr<PeerResponse>> HoldUpEpochs(size_t, size_t,
                                                          const PeerRequest& request) {
  if (!std::holds_alternative<ChooseEpochRequest>(request)) return absl::nullopt;
  return absl::UnavailableError("lost");
}

ReplicaCluster::ReplicaCluster(size_t replica_count, ReplicaOptions options)
    : request_bytes(RequestBytes), response_bytes(ResponseBytes), options_(std::move(options)) {
  storage::EnforceSharedThreads();
  for (size_t index = 0; index < replica_count; ++index) {
    options_.peers.push_back(absl::StrCat("node", index));
  }
  while (nodes_.size() < replica_count) Start(AddNode());
}

ReplicaOptions ReplicaCluster::DefaultOptions() {
  ReplicaOptions options;
  options.storage.limits.value_bytes_max = 256 << 10;
  options.storage.limits.batch_bytes_max = 512 << 10;
  options.storage.segment_bytes = 2 << 20;
  options.storage.frame_bytes_target = 64 << 10;
  options.storage.unflushed_bytes_max = 1 << 20;
  return options;
}

size_t ReplicaCluster::IndexOf(absl::string_view endpoint) {
  size_t index = 0;
  SLIP_CHECK(absl::SimpleAtoi(absl::StripPrefix(endpoint, "node"), &index));
  return index;
}

void ReplicaCluster::Kill(size_t index) {
  nodes_[index].replica.reset();
  nodes_[index].disk->Kill();
}

absl::StatusOr<gossip::ChangePlan> ReplicaCluster::Change(size_t index, gossip::Order order) {
  absl::optional<absl::StatusOr<gossip::ChangePlan>> outcome;
  at(index).ChangeMembers({.order = std::move(order),
                           .timeout = absl::Seconds(10),
                           .done = [&outcome](auto plan) { outcome = std::move(plan); }});
  while (!outcome.has_value()) Run(absl::Milliseconds(10));
  return *std::move(outcome);
}

void ReplicaCluster::Start(size_t index) { StartIn(index, ""); }

void ReplicaCluster::StartIn(size_t index, absl::string_view cluster_name) {
  StartWith(index, [cluster_name](ReplicaOptions& options) {
    options.storage.cluster_name = std::string(cluster_name);
  });
}

size_t ReplicaCluster::AddNode() {
  nodes_.push_back({.disk = std::make_unique<storage::MemoryFileSystem>(),
                    .rng = std::make_unique<base::Random>(nodes_.size() + 1)});
  return nodes_.size() - 1;
}

void ReplicaCluster::StartWith(size_t index, absl::FunctionRef<void(ReplicaOptions&)> change) {
  Node& node = nodes_[index];
  ReplicaOptions options = options_;
  options.name = absl::StrCat("name", index);
  change(options);
  auto replica = Replica::Open(node.disk.get(), kDirectory, options, node.rng.get());
  SLIP_CHECK_OK(replica.status());
  node.replica = *std::move(replica);
  node.host = std::make_unique<InstantHost>(this, index);
  node.service =
      std::make_unique<Service>(Service{.replica = node.replica.get(), .host = node.host.get()});
  node.replica->NoteListening(absl::StrCat("node", index));
}

void ReplicaCluster::Reopen(size_t index) {
  const ReplicaOptions options = at(index).options();
  SLIP_CHECK_OK(at(index).Close());
  Kill(index);
  StartWith(index, [&options](ReplicaOptions& next) { next = options; });
}

void ReplicaCluster::SwapAddresses(size_t one, size_t other) {
  SLIP_CHECK(!is_up(one) && !is_up(other));
  std::swap(nodes_[one].disk, nodes_[other].disk);
}

void ReplicaCluster::PutBack(size_t index, std::unique_ptr<storage::MemoryFileSystem> disk) {
  SLIP_CHECK(nodes_[index].replica == nullptr);
  nodes_[index].disk = std::move(disk);
}

void ReplicaCluster::SetLink(size_t from, size_t to, bool up) {
  if (up) {
    closed_.erase({from, to});
  } else {
    closed_.insert({from, to});
  }
}

void ReplicaCluster::Isolate(size_t index, bool isolated) {
  for (size_t other = 0; other < nodes_.size(); ++other) {
    if (other == index) continue;
    SetLink(index, other, !isolated);
    SetLink(other, index, !isolated);
  }
}

storage::WriteResult ReplicaCluster::Put(size_t index, absl::string_view key,
                                         absl::string_view value) {
  return Write(index, {{.kind = storage::Mutation::Kind::kPut, .key = key, .value = value}});
}

storage::WriteResult ReplicaCluster::Delete(size_t index, absl::string_view key) {
  return Write(index, {{.kind = storage::Mutation::Kind::kDelete, .key = key}});
}

storage::WriteResult ReplicaCluster::Write(size_t index,
                                           const std::vector<storage::Mutation>& mutations) {
  auto result = at(index).Write(mutations, storage::Atomicity::kAll, NowOf(index));
  SLIP_CHECK_OK(result.status());
  return *std::move(result);
}

absl::optional<std::string> ReplicaCluster::Get(size_t index, absl::string_view key) {
  auto result = at(index).Get(key, NowOf(index));
  SLIP_CHECK_OK(result.status());
  if (!result->found) return absl::nullopt;
  return std::move(result->value);
}

absl::StatusOr<storage::ReadResult> ReplicaCluster::Read(size_t index, absl::string_view key,
                                                         gossip::Level level) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<QuorumRead> read,
                        QuorumRead::Begin(at(index), {.keys = {std::string(key)}, .level = level}));
  Outbox outbox;
  absl::optional<QuorumRead::Outcome> outcome = read->Start(NowOf(index), outbox);
  for (size_t next = 0; !outcome.has_value(); ++next) {
    const PeerCall call = outbox.calls.at(next);
    const size_t to = IndexOf(call.endpoint);
    deliveries.push_back({.from = index, .to = to, .kind = call.request.index()});
    outcome = read->OnReply(call.call_id, Answer(index, to, call.request, call.scope), NowOf(index),
                            outbox);
  }
  SLIP_RETURN_IF_ERROR(outcome->status());
  return (*outcome)->front();
}

base::Digest ReplicaCluster::Root(size_t index) { return at(index).tree().Root(); }

bool ReplicaCluster::Converged() {
  for (size_t index = 1; index < nodes_.size(); ++index) {
    if (Root(index) != Root(0)) return false;
  }
  return true;
}

MemberState ReplicaCluster::Seen(size_t index, size_t other) {
  const std::vector<MemberState> members = at(index).cluster().members;
  const auto found = std::find_if(members.begin(), members.end(), [other](const MemberState& each) {
    return each.endpoint == absl::StrCat("node", other);
  });
  SLIP_CHECK(found != members.end());
  return *found;
}

void ReplicaCluster::Step() {
  bool has_more = true;
  while (has_more) {
    has_more = false;
    for (size_t index = 0; index < nodes_.size(); ++index) {
      if (nodes_[index].replica == nullptr) continue;
      if (at(index).store().must_reopen()) Reopen(index);
      SLIP_CHECK_OK(at(index).KeepMarks(now_ - absl::UnixEpoch(), NowOf(index)).status());
      if (!at(index).has_outgoing() && at(index).next_tick() > NowOf(index)) continue;
      Hash(index);
      Outbox outbox;
      at(index).Tick(NowOf(index), outbox);
      Enqueue(index, std::move(outbox));
      has_more = true;
    }
    while (!under_way_.empty()) {
      Sent sent = std::move(under_way_.front());
      under_way_.pop_front();
      Deliver(std::move(sent));
      has_more = true;
    }
    for (const auto& reply : std::exchange(replies_, {})) {
      reply();
      has_more = true;
    }
  }
}

void ReplicaCluster::Run(absl::Duration duration) {
  const absl::Time end = now_ + duration;
  Step();
  while (true) {
    absl::Time next = end;
    for (const Node& node : nodes_) {
      if (node.replica == nullptr) continue;
      next = std::min(next, node.replica->next_tick() - node.clock_offset);
      next = std::min(next, now_ + node.replica->options().expired_grace / kStepsPerGrace);
    }
    if (next >= end) break;
    now_ = next;
    Step();
  }
  now_ = end;
}

void ReplicaCluster::Deliver(Sent sent) {
  const size_t from = sent.from;
  if (nodes_[from].replica == nullptr) return;
  const size_t to = Resolve(from, sent.call.endpoint);
  deliveries.push_back({.from = from, .to = to, .kind = sent.call.request.index()});
  SLIP_CHECK_OK(at(from).engine().Flush(storage::Engine::FlushMode::kSync).status());
  if (std::holds_alternative<ForwardRequest>(sent.call.request)) {
    return DeliverForward(from, to, sent.call);
  }
  const absl::StatusOr<PeerResponse> response =
      Answer(from, to, sent.call.request, sent.call.scope);
  const WireBytes bytes{.request = request_bytes(sent.call.request),
                        .response = response.ok() ? response_bytes(*response) : 0};
  if (std::holds_alternative<ExchangeRootsRequest>(sent.call.request)) Hash(from);
  Outbox outbox;
  at(from).OnReply(sent.call.call_id, response, bytes, NowOf(from), outbox);
  Enqueue(from, std::move(outbox));
}

void ReplicaCluster::DeliverForward(size_t from, size_t to, const PeerCall& call) {
  const auto reply = [this, from, call_id = call.call_id,
                      actor = at(from).engine().actor()](absl::StatusOr<PeerResponse> response) {
    replies_.push_back([=, this] {
      if (!is_up(from) || at(from).engine().actor() != actor) return;
      Outbox outbox;
      at(from).OnReply(call_id, response, {}, NowOf(from), outbox);
      Enqueue(from, std::move(outbox));
    });
  };
  if (!Reaches(from, to)) {
    return reply(base::WithReason(absl::UnavailableError("no connection"), kReasonNotSent));
  }
  if (interceptor) {
    if (auto answer = interceptor(from, to, call.request)) return reply(*std::move(answer));
  }
  if (PeerResponse none = ForwardResponse(); observer) observer(from, to, call.request, none);
  ServeForward(service(to), std::get<ForwardRequest>(call.request), at(from).caller(),
               [this, from, to, reply](ForwardResponse response) {
                 Reaches(from, to) ? reply(std::move(response))
                                   : reply(absl::UnavailableError("the connection is lost"));
               });
}

size_t ReplicaCluster::Resolve(size_t from, const std::string& endpoint) const {
  for (const gossip::Contact& contact : nodes_[from].contacts) {
    for (size_t to = 0; to < nodes_.size() && contact.endpoint == endpoint; ++to) {
      if (is_up(to) && nodes_[to].replica->engine().node_id() == contact.admitted &&
          HasBackChannel(to, from))
        return to;
    }
  }
  return endpoint[0] == gossip::kNoAddress ? nodes_.size() : IndexOf(endpoint);
}

bool ReplicaCluster::Reaches(size_t from, size_t to) const {
  return to < nodes_.size() && is_up(to) &&
         (!closed_.contains({from, to}) || HasBackChannel(to, from));
}

absl::StatusOr<PeerResponse> ReplicaCluster::Answer(size_t from, size_t to,
                                                    const PeerRequest& request,
                                                    const absl::optional<Scope>& scope) {
  if (!Reaches(from, to)) return absl::UnavailableError("no connection");
  if (interceptor) {
    absl::optional<absl::StatusOr<PeerResponse>> answer = interceptor(from, to, request);
    if (answer.has_value()) return *std::move(answer);
  }
  storage::Lsn lsn = 0;
  PeerCaller caller = at(from).caller();
  caller.scope = scope;
  if (std::holds_alternative<ExchangeRootsRequest>(request)) Hash(to);
  absl::StatusOr<PeerResponse> response = at(to).Answer(request, NowOf(to), &lsn, caller);
  SLIP_CHECK_OK(at(to).engine().Flush(storage::Engine::FlushMode::kSync).status());
  SLIP_CHECK(lsn <= at(to).engine().durable_lsn());
  if (observer && response.ok()) observer(from, to, request, *response);
  return response;
}

bool ReplicaCluster::HasBackChannel(size_t opener, size_t to) const {
  const auto& contacts = nodes_[opener].contacts;
  return !closed_.contains({opener, to}) &&
         std::any_of(contacts.begin(), contacts.end(), [to](const gossip::Contact& contact) {
           return contact.needs_back_channel && contact.endpoint == absl::StrCat("node", to);
         });
}

void ReplicaCluster::HoldWorkers(size_t index, bool are_held) {
  nodes_[index].are_workers_held = are_held;
  Enqueue(index, {.tasks = std::exchange(nodes_[index].held_tasks, {})});
}

void ReplicaCluster::Hash(size_t index) {
  if (hashes && !nodes_[index].are_workers_held) HashInBackground(at(index));
}

void ReplicaCluster::Enqueue(size_t from, Outbox outbox) {
  if (!nodes_[from].are_workers_held) RunTasks(at(from), NowOf(from), outbox);
  for (Task& task : outbox.tasks) nodes_[from].held_tasks.push_back(std::move(task));
  if (outbox.contacts.has_value()) nodes_[from].contacts = *std::move(outbox.contacts);
  for (PeerCall& call : outbox.calls) {
    under_way_.push_back({.from = from, .call = std::move(call)});
  }
  for (auto& answer : outbox.answers) answer();
}

std::string ReplicaCluster::ClockProblem(size_t index) {
  const gossip::Fitness fitness = at(index).FitnessAt(NowOf(index));
  for (const gossip::Condition& each : fitness.conditions) {
    if (TraitsOf(each.kind).events.begin == "clock_wrong") return each.detail;
  }
  return "";
}

}  // namespace slipstream::node
