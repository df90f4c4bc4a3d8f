#include "tests/sim/serial_clients.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace slipstream::sim {
namespace {

using CallKind = linearizability::Kind;
using linearizability::Outcome;

// What a key is for, and the calls that it gets, each equally often.
struct Use {
  absl::string_view name;
  CallKind kinds[6];
  bool has_ttl = false;
};

constexpr Use kUses[] = {
    {"register",
     {CallKind::kGet, CallKind::kGet, CallKind::kPut, CallKind::kDelete, CallKind::kCompareAndSet,
      CallKind::kCompareAndSet}},
    {"counter",
     {CallKind::kGet, CallKind::kGet, CallKind::kGet, CallKind::kIncrement, CallKind::kIncrement,
      CallKind::kIncrement}},
    {"lease",
     {CallKind::kGet, CallKind::kGet, CallKind::kGet, CallKind::kGet, CallKind::kCompareAndSet,
      CallKind::kTouch},
     true},
};

constexpr absl::Duration kSerialTtlMax = absl::Seconds(2);
constexpr Use kMixedUse = {kMixedKey,
                           {CallKind::kGet, CallKind::kGet, CallKind::kGet, CallKind::kPut,
                            CallKind::kPut, CallKind::kPut}};
// One put of kMixedKey in so many is serial.
constexpr uint64_t kSerialPutPeriod = 5;
// One compare-and-set in so many deletes.
constexpr uint64_t kReleasePeriod = 5;
// After the faults a voter may have to wait until its clock has caught up with the last window.
constexpr absl::Duration kConclusionMax = absl::Seconds(30);
constexpr absl::Duration kConclusionPause = absl::Milliseconds(250);

constexpr absl::Duration kReplacementMax = absl::Seconds(10);

const Use& UseOf(size_t key_index) { return kUses[key_index % std::size(kUses)]; }

std::string KeyOf(size_t key_index) {
  return absl::StrCat("key-", UseOf(key_index).name, key_index / std::size(kUses));
}

}  // namespace

SerialClients::SerialClients(Endpoint first, const SerialConfig& config,
                             std::vector<NodeHost*> hosts, World* world, base::Random rng)
    : config_(config),
      hosts_(std::move(hosts)),
      world_(*world),
      rng_(rng),
      start_(world->scheduler.now()) {
  // The last is for Conclude.
  for (size_t index = 0; index <= config.client_count; ++index) {
    clients_.push_back(
        {.endpoint = first + index, .node = index % hosts_.size(), .carries_token = rng_.OneIn(3)});
  }
}

void SerialClients::Start() {
  for (size_t index = 0; index < config_.client_count; ++index) Continue(clients_[index]);
}

void SerialClients::Conclude(const std::vector<NodeHost*>& members) {
  std::vector<SerialRequest> requests;
  for (size_t index = 0; index < config_.key_count; ++index) {
    requests.push_back({.key = KeyOf(index), .timeout = config_.timeout_max});
  }
  requests.push_back({.key = "key-conclusion",
                      .what = {.kind = CallKind::kIncrement, .value = 1},
                      .timeout = config_.timeout_max});
  const absl::Time deadline = world_.scheduler.now() + kConclusionMax;
  Client& client = clients_.back();
  for (const NodeHost* const member : members) {
    client.node = member->index();
    for (const SerialRequest& request : requests) {
      if (Insist(client, request, deadline)) continue;
      return world_.failures.Report(
          "liveness",
          absl::StrCat("node ", client.node,
                       " serves no serial call after the faults: ", client.last_reply.error));
    }
  }
}

void SerialClients::OutlastHangingLeader() {
  const auto leader = std::find_if(hosts_.begin(), hosts_.end(),
                                   [](const NodeHost* host) { return host->term() != 0; });
  if (leader == hosts_.end()) return;
  NodeHost& witness = *hosts_[((*leader)->index() + 1) % hosts_.size()];
  Client& client = clients_.back();
  client.node = witness.index();
  (*leader)->HangDisk();
  const absl::Time deadline = world_.scheduler.now() + kReplacementMax;
  // Reads append nothing, so they do not keep the leader from answering its peers.
  for (const CallKind kind : {CallKind::kGet, CallKind::kGet, CallKind::kIncrement}) {
    SerialRequest request{
        .key = "key-conclusion", .what = {.kind = kind}, .timeout = kReplacementMax / 5};
    if (kind == CallKind::kIncrement) request.what.value = 1;
    if (Insist(client, request, deadline)) continue;
    world_.failures.Report("hanging leader",
                           absl::StrCat("it is not replaced: ", client.last_reply.error));
  }
  world_.scheduler.RunUntil(deadline, [this] { return world_.failures.first().has_value(); });
  for (const node::MemberState& member : witness.replica().cluster().members) {
    using Kind = gossip::Condition::Kind;
    const gossip::Fitness seen{member.conditions};
    if (member.endpoint != (*leader)->endpoint() || seen.Has(Kind::kDiskHangs) ||
        seen.Has(Kind::kDiskSlow))
      continue;
    world_.failures.Report("hanging leader", "its peer does not know of its disk");
  }
  (*leader)->ResumeDisk();
}

bool SerialClients::Insist(Client& client, const SerialRequest& request, absl::Time deadline) {
  Scheduler& scheduler = world_.scheduler;
  const auto has_failed = [this] { return world_.failures.first().has_value(); };
  while (scheduler.now() < deadline && !has_failed()) {
    Call(client, request);
    scheduler.RunUntil(scheduler.now() + request.timeout, [&] { return client.open_call_id == 0; });
    if (client.last_reply.outcome == Outcome::kOk) return true;
    scheduler.RunUntil(scheduler.now() + kConclusionPause, has_failed);
  }
  return false;
}

void SerialClients::Continue(Client& client) {
  if (is_stopped_) return;
  world_.scheduler.After(config_.pause_max * rng_.Fraction(), [this, &client] {
    if (is_stopped_) return;
    if (rng_.OneIn(config_.move_period)) client.node = rng_.Below(hosts_.size());
    Call(client, DrawRequest(client));
  });
}

SerialRequest SerialClients::DrawRequest(Client& client) {
  const size_t key_index = rng_.Below(config_.key_count + 1);
  const bool is_mixed = key_index == config_.key_count;
  const Use& use = is_mixed ? kMixedUse : UseOf(key_index);
  // Most are impatient, or they would sit out each fault in one call.
  const absl::Duration timeout_max = config_.timeout_max / (rng_.OneIn(3) ? 1 : 10);
  SerialRequest request{
      .key = is_mixed ? std::string(kMixedKey) : KeyOf(key_index),
      .what = {.kind = use.kinds[rng_.Below(std::size(use.kinds))]},
      .ttl = absl::Milliseconds(1) + kSerialTtlMax * rng_.Fraction() * rng_.Fraction(),
      .token = client.token,
      .timeout = timeout_max * (0.1 + 0.9 * rng_.Fraction())};
  linearizability::Request& what = request.what;
  if (what.kind == CallKind::kCompareAndSet) what.expected = client.seen[request.key];
  if (what.kind == CallKind::kIncrement) what.value = 1;
  if (what.kind == CallKind::kPut ||
      (what.kind == CallKind::kCompareAndSet && !rng_.OneIn(kReleasePeriod))) {
    what.value = static_cast<int64_t>(last_call_id_ + 1);
  }
  what.has_ttl = use.has_ttl && (what.value.has_value() || what.kind == CallKind::kTouch);
  if (is_mixed && what.kind == CallKind::kPut && !rng_.OneIn(kSerialPutPeriod)) {
    request.level = gossip::Level::kQuorum;
  }
  return request;
}

void SerialClients::Call(Client& client, SerialRequest request) {
  const SerialCall call{.id = client.open_call_id = ++last_call_id_,
                        .key = request.key,
                        .seen = {.client = absl::StrCat("c", client.endpoint, "@", client.node),
                                 .begin = NowMicroseconds(),
                                 .end = NowMicroseconds(),
                                 .request = request.what}};
  world_.Tell(&Checker::OnSerialBegun, call);
  world_.scheduler.After(request.timeout,
                         [this, &client, call] { OnReply(client, call, {.error = "no answer"}); });
  const auto send_back = [this, &client, node = client.node, call](const SerialReply& reply) {
    world_.network.Send(node, client.endpoint, Duplicates::kNever,
                        [this, &client, call, reply] { OnReply(client, call, reply); });
  };
  world_.network.Send(client.endpoint, client.node, Duplicates::kNever,
                      [this, host = hosts_[client.node], request = std::move(request), send_back] {
                        Serve(host, &world_, request, send_back);
                      });
}

void SerialClients::OnReply(Client& client, SerialCall call, const SerialReply& reply) {
  if (call.id != client.open_call_id) return;  // It has given up on that one.
  client.open_call_id = 0;
  client.last_reply = reply;
  call.seen.end = NowMicroseconds();
  call.seen.outcome = reply.outcome;
  call.seen.result = reply.result;
  call.version = reply.version;
  hosts_[client.node]->Record("serial", call.id, reply.version.hlc,
                              absl::StrCat(call.key, " ", ToString(call.seen), " ", reply.error));
  world_.Tell(&Checker::OnSerialEnded, call);
  if (client.carries_token) client.token = reply.token;
  const linearizability::Request& what = call.seen.request;
  if (reply.outcome == Outcome::kOk && what.kind != CallKind::kTouch) {
    client.seen[call.key] = what.kind == CallKind::kGet ? reply.result : what.value;
  }
  Continue(client);
}

int64_t SerialClients::NowMicroseconds() const {
  return absl::ToInt64Microseconds(world_.scheduler.now() - start_);
}

}  // namespace slipstream::sim
