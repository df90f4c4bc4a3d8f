#include "tests/sim/plain/users.h"

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"

namespace slipstream::sim::plain {
namespace {

// From a client to its node, and back. Longer than the clocks are apart.
constexpr absl::Duration kWayTime = absl::Milliseconds(2);
constexpr absl::Duration kRestStep = absl::Seconds(1);

std::string Describe(const Request& request) {
  return absl::StrCat(NameOf(request.call), " ", absl::StrJoin(request.keys, " "));
}

}  // namespace

void Users::Ask(size_t node, Request request, Judge judge) {
  const uint64_t id = ++last_call_;
  const absl::Time begin = world_.scheduler.now() + request.watch_time;
  const bool is_range = request.call >= Call::kList && request.call <= Call::kDeletePrefix;
  hosts_[node]->Record("call", id, 0, Describe(request));
  open_[id] = {.request = std::move(request),
               .visit = {.node = node, .begin = begin, .is_range = is_range},
               .judge = std::move(judge)};
  const absl::Time deadline = begin + kCallTimeout;
  world_.scheduler.At(deadline + kWayTime, [this, id] {
    End(id, {.status = absl::DeadlineExceededError("no answer")});
  });
  if (hosts_[node]->is_up())
    return hosts_[node]->Later(kWayTime, [this, id, deadline] { Deliver(id, deadline); });
  world_.scheduler.After(kWayTime,
                         [this, id] { End(id, {.status = absl::UnavailableError("it is down")}); });
}

void Users::Deliver(uint64_t id, absl::Time deadline) {
  if (!open_.contains(id)) return;
  const Request request = open_[id].request;
  NodeHost& host = *hosts_[open_[id].visit.node];
  const auto on_answer = [this, id](Answer answer) {
    world_.scheduler.After(kWayTime, [this, id, answer = std::move(answer)] {
      connections_.erase(id);
      End(id, answer);
    });
  };
  if (request.call != Call::kRedis) return ServeCall(host, world_, request, deadline, on_answer);
  connections_[id] = ServeRedis(host, world_, request.keys, deadline, on_answer);
}

void Users::End(uint64_t id, const Answer& answer) {
  if (!open_.contains(id)) return;
  const OpenCall call = std::move(open_.extract(id).mapped());
  hosts_[call.visit.node]->Record("answer", id, answer.number, answer.status.message());
  if (answer.status.ok()) {
    ++answered_count_;
  } else {
    JudgeRefusal(call, answer.status);
  }
  call.judge(call.visit, answer);
}

void Users::JudgeRefusal(const OpenCall& call, const absl::Status& status) {
  Visit visit = call.visit;
  visit.begin -= call.request.watch_time;
  refusal_ = absl::StrCat("node ", visit.node, " fails ", Describe(call.request), " after ",
                          absl::FormatDuration(world_.scheduler.now() - visit.begin), ": ",
                          status.ToString());
  const auto may_arrive = [&](const std::string& key) { return promises_.MayArrive(visit, key); };
  // A conflict with another user's write is the right answer to a transaction.
  if (absl::IsAborted(status) && std::ranges::any_of(call.request.keys, may_arrive)) return;
  if (call.request.call <= Call::kPipelinedPut && truth_.MustPut(visit))
    world_.failures.Report("put succeeds", refusal_);
  if (truth_.MustServeAlone(visit)) world_.failures.Report("reads alone", refusal_);
  if (truth_.MustServeInMajority(visit)) world_.failures.Report("majority serves", refusal_);
}

void Users::Write(size_t node, Request request, uint64_t number, Action then,
                  size_t padding_bytes) {
  if (number != 0) request.value = absl::StrCat(number, " ", rng_.Bytes(padding_bytes));
  std::vector<Promises::Write*> writes;
  for (const std::string& key : request.keys)
    writes.push_back(&promises_.Begin(key, node, {.least = number}));
  Ask(node, std::move(request), [this, writes, then](const Visit&, const Answer& answer) {
    for (Promises::Write* const write : writes) {
      if (answer.status.ok()) promises_.Acknowledge(*write);
    }
    then();
  });
}

Contents Users::ContentsOf(const Answer& answer) {
  Contents contents;
  for (const auto& [key, value] : answer.found)
    SLIP_CHECK(absl::SimpleAtoi(value.substr(0, value.find(' ')), &contents[key]));
  return contents;
}

void Users::Soon(absl::Duration pause_max, Action action) {
  After(pause_max * rng_.Fraction(), std::move(action));
}

void Users::After(absl::Duration pause, Action action) {
  world_.scheduler.After(
      pause, [this, action = std::move(action)] { rests_ ? After(kRestStep, action) : action(); });
}

size_t Users::DrawNode() {
  const Nodes struck = truth_.all() & ~truth_.unstruck();
  const Nodes wanted = struck.any() && rng_.OneIn(2) ? struck : truth_.all();
  size_t node = 0;
  do {
    node = rng_.Below(hosts_.size());
  } while (!wanted[node]);
  return node;
}

}  // namespace slipstream::sim::plain
